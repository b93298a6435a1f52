/**
 * The watches of all clients. A new one is opened at the member as the client asked for it, with the client's token, so that the
 * member decides if the client may watch. Once it has got as far as an equal watch, that one feeds both clients:
 *
 *     client a ──▶ watch "k" ──▶ member        client a ──┬─▶ watch "k" ──▶ member
 *     client b ──▶ watch "k" ──▶ member        client b ──┘
 *
 * Only clients with the same token, or without one, share a watch. So the member ends it exactly when they lose their right to it.
 *
 * After the loss of a member, each watch continues at the next member, from its own revision. quorate's client does that itself.
 */
import type { MetricRegistry } from "../../../base/etcd/metrics.js";
import { WatchResponse } from "../../../gen/etcdserver.js";
import { RpcStatus, StatusCode } from "../../../http2/rpc.js";
import type { ClusterLink } from "../../../net/api/routing/cluster-link.js";
import { cannotServe, isLoginEnded } from "../../../net/api/routing/relay.js";
import type { Translation } from "../forward.js";
import { proxyLimits } from "../limits.js";
import { decodeMessage } from "../namespace.js";
import type { ClientWatch } from "./client-watch.js";
import { MemberWatch, type WatchOwner } from "./member-watch.js";

interface WatchHubDeps {
  readonly link: ClusterLink;
  /** Undefined without a namespace. */
  readonly watches: Translation | undefined;
  readonly registry: MetricRegistry;
}

export class WatchHub implements WatchOwner {
  /** The watches at the members, by shape. */
  private readonly sources = new Map<string, Set<MemberWatch>>();

  constructor(private readonly deps: WatchHubDeps) {
    deps.registry.gauge("etcd_grpc_proxy_watchers_coalescing_total").follow(() => this.savedWatches());
  }

  /** Opens one watch at a member for `watches`: a new one alone, or equal ones that have lost their member. */
  async open(watches: readonly ClientWatch[]): Promise<void> {
    const { link } = this.deps;
    try {
      const channel = link.channel ?? (await link.connected(proxyLimits.connectWaitMs));
      const wanted = watches.filter(({ isOver }) => !isOver);
      const [first] = wanted;
      if (first === undefined) return;
      const startRevision = first.isCreated ? lowestNext(wanted) : first.request.startRevision;
      const source = new MemberWatch(wanted, startRevision, { channel, owner: this });
      this.sources.getOrInsert(source.shape, new Set()).add(source);
    } catch (error) {
      for (const { client } of watches) client.fail(error);
    }
  }

  read(bytes: Uint8Array): readonly [WatchResponse, Uint8Array] {
    const seen = this.deps.watches?.response(bytes) ?? bytes;
    return [decodeMessage(WatchResponse, seen), seen];
  }

  advanced(source: MemberWatch): void {
    if (source.paused || source.isPartial) return;
    for (const other of this.sources.get(source.shape) ?? []) {
      const mayFeed =
        other !== source &&
        other.channel === source.channel &&
        !other.paused &&
        !other.isPartial &&
        other.next > 0n &&
        other.watches.size >= source.watches.size;
      if (!mayFeed || lowestNext([...source.watches]) < other.next) continue;
      source.moveTo(other);
      return;
    }
  }

  fellBehind(watch: ClientWatch): void {
    watch.client.drained().then(
      () => this.open([watch]),
      // The client has gone.
      () => {},
    );
  }

  shared(events: number, clients: number): void {
    this.deps.registry.counter("etcd_grpc_proxy_events_coalescing_total").add(events * (clients - 1));
  }

  closed(source: MemberWatch): void {
    const equal = this.sources.get(source.shape);
    equal?.delete(source);
    if (equal?.size === 0) this.sources.delete(source.shape);
  }

  /** The watches continue at the next member, unless their right has ended. A member that ended the stream before it answered would do so again. */
  lost(source: MemberWatch, status: RpcStatus, watches: readonly ClientWatch[]): void {
    if (status.code === StatusCode.PermissionDenied) {
      for (const watch of watches) watch.client.denied(watch, status);
      return;
    }
    if (isLoginEnded(status)) {
      for (const watch of watches) watch.client.loginEnded(watch, status);
      return;
    }
    const reason =
      status.code === StatusCode.Ok
        ? new RpcStatus(StatusCode.Unavailable, "the member has ended the watch")
        : status;
    if (cannotServe(reason)) this.deps.link.leave(source.channel);
    const mayGoOn = source.next > 0n && !source.isPartial;
    const goesOn = ({ next, client }: ClientWatch): boolean => mayGoOn && next > 0n && !client.checksTimeline;
    const going = watches.filter(goesOn);
    const failing = watches.filter((watch) => !goesOn(watch));
    if (going.length > 0) void this.open(going);
    for (const { client } of failing) client.fail(reason);
  }

  private savedWatches(): number {
    let saved = 0;
    for (const equal of this.sources.values()) for (const { watches } of equal) saved += watches.size - 1;
    return saved;
  }
}

function lowestNext(watches: readonly ClientWatch[]): bigint {
  return watches.reduce((lowest, { next }) => (next < lowest ? next : lowest), watches[0]!.next);
}
