/** Sends to one peer on the route that `PeerRoute` has chosen (core/health/peer-route.ts), and makes its probes. */
import type { MemberId } from "../../base/brand.js";
import { direct, PeerRoute, type Route, type RouteTimers } from "../../core/health/peer-route.js";
import type { AnswerOf, PeerRpc, RequestOf } from "../../core/ports/peer-rpcs.js";
import type { PeerState } from "../../core/ports/peer-transport.js";
import type { StoreSnapshot } from "../../core/ports/revision-store.js";
import type { Message, SnapshotMessage } from "../../core/raft/message.js";
import { Padding } from "../../gen/peer.js";
import { RpcStatus, StatusCode } from "../../http2/rpc.js";
import { echoPath, type PeerCall, type PeerChannel } from "./lane.js";
import type { Carrier, LinkDeps } from "./link.js";
import { introductionMetadata, type LaneName } from "./metadata.js";
import type { RelayChannels } from "./relay-service.js";
import { RelayedLink, throughRelay } from "./relayed-link.js";

const caller = "transport/peer";
/** A large probe exceeds a jumbo frame of 9,000 bytes. */
const largeProbeBytes = 10_000;
const paddings = {
  small: new Uint8Array(0),
  large: Padding.encode({ padding: new Uint8Array(largeProbeBytes) }).finish(),
};

export interface Relays extends RelayChannels {
  readonly timers: RouteTimers;
  /** The members that can relay to `peer` now. */
  relaysTo(peer: MemberId): readonly MemberId[];
  /** The peer's `PeerLink.distanceMs`; 0 until that is known. */
  distanceMs(peer: MemberId): number;
}

interface RoutedLinkDeps
  extends Pick<LinkDeps, "peer" | "introduction" | "clock" | "logger" | "metrics" | "meet" | "pool"> {
  readonly relaying: Relays;
  readonly direct: () => Carrier;
  /** True if the direct link carries entries. */
  readonly carriesEntries: () => boolean;
  readonly unreachable: () => void;
  readonly gone: () => void;
}

export class RoutedLink implements Carrier {
  readonly route: PeerRoute;
  private relayed: RelayedLink | undefined;
  /** The time since which the peer has been reachable on one route or another. Valid while messages are relayed. */
  private reachedMs = 0;
  /** Each fails an RPC that is in flight on the current route. */
  private readonly rpcs = new Set<(error: Error) => void>();
  /** The peer's calls through relays. */
  private readonly calls = new Set<PeerCall>();
  /** The members of `PeerState.relayedTo`, once for each call. */
  private readonly relayedTo: MemberId[] = [];
  private isClosed = false;

  constructor(private readonly deps: RoutedLinkDeps & { readonly activeMs: () => number }) {
    const { relaying, peer } = deps;
    this.route = new PeerRoute(relaying.timers, {
      relays: () => (this.isClosed ? [] : relaying.relaysTo(peer)),
      isConnected: () => this.channels(direct) !== undefined,
      distanceMs: (route) => relaying.distanceMs(route === direct ? peer : route),
      probe: (route, size, done) =>
        void this.probe(route, paddings[size]).then((isAnswered) => this.isClosed || done(isAnswered)),
      changed: (route) => this.change(route),
      gone: deps.gone,
    });
  }

  /** True while the peer has a call through a relay. */
  get isCalled(): boolean {
    return this.calls.size > 0;
  }

  get carriesEntries(): boolean {
    return this.relayed?.carriesEntries ?? this.deps.carriesEntries();
  }

  /** Completes the state of the direct link. */
  state(own: PeerState): PeerState {
    const { relayed, route } = this;
    const isStalled = route.isStalled || undefined;
    const relayedTo = this.relayedTo.length > 0 ? [...new Set(this.relayedTo)] : undefined;
    if (relayed === undefined) return { ...own, isStalled, relayedTo };
    return {
      ...own,
      isUncallable: undefined,
      isActive: true,
      isStalled,
      relayedTo,
      relay: relayed.relay,
      activeMs: this.deps.clock.monotonicMs() - this.reachedMs,
      problem: own.problem ?? { reason: "messages on the direct link got no answer", isRefusal: false },
      program: "quorate",
    };
  }

  /** The peer has made a call for messages through `relay`. Call the result when that call has ended. */
  attach(relay: MemberId, call: PeerCall): () => void {
    this.calls.add(call);
    this.route.follow(relay);
    return () => this.calls.delete(call);
  }

  /** Implements `RelayLinks.noteRelaying` for the messages of this peer. */
  noteRelaying(to: MemberId): () => void {
    this.relayedTo.push(to);
    return () => this.relayedTo.splice(this.relayedTo.indexOf(to), 1);
  }

  send(message: Message): void {
    this.route.sent(message);
    this.carrier.send(message);
  }

  deliver(message: SnapshotMessage, snapshot: StoreSnapshot): Promise<void> {
    return this.carrier.deliver(message, snapshot);
  }

  /** Rejects also when its route turns out to be broken, so that the caller can repeat it on the next one. */
  ask<Name extends PeerRpc>(rpc: Name, request: RequestOf<Name>, timeoutMs: number): Promise<AnswerOf<Name>> {
    this.route.asked();
    return new Promise((resolve, reject) => {
      this.rpcs.add(reject);
      this.carrier
        .ask(rpc, request, timeoutMs)
        .then((answer) => {
          this.route.answered();
          resolve(answer);
        }, reject)
        .finally(() => this.rpcs.delete(reject));
    });
  }

  close(): void {
    this.isClosed = true;
    this.relayed?.close();
    for (const call of this.calls) call.dismiss();
  }

  private get carrier(): Carrier {
    return this.relayed ?? this.deps.direct();
  }

  private channels(route: Route): Readonly<Record<LaneName, PeerChannel>> | undefined {
    const { relaying, peer } = this.deps;
    const next = route === direct ? peer : route;
    const [short, long] = [relaying.relayChannel(next, "short"), relaying.relayChannel(next, "long")];
    if (short === undefined || long === undefined) return undefined;
    return route === direct
      ? { short, long }
      : { short: throughRelay(short, "short"), long: throughRelay(long, "long") };
  }

  /** Heartbeats must not get stuck behind the padding, so only the connection for entries carries it. */
  private async probe(route: Route, padding: Uint8Array): Promise<boolean> {
    const { relaying, introduction } = this.deps;
    const channels = this.channels(route);
    if (channels === undefined) return false;
    const timeoutMs = relaying.timers.heartbeatMs * relaying.timers.electionTicks;
    const options = { timeoutMs, metadata: introductionMetadata(introduction) };
    return Promise.all([
      channels.short.unary(echoPath, paddings.small, options),
      channels.long.unary(echoPath, padding, options),
    ]).then(
      () => true,
      () => false,
    );
  }

  private change(route: Route): void {
    const { peer, clock, logger, metrics, unreachable, activeMs } = this.deps;
    if (this.relayed === undefined) this.reachedMs = clock.monotonicMs() - activeMs();
    this.relayed?.close();
    this.relayed = undefined;
    metrics.relayed(peer).set(route === direct ? 0 : 1);
    // Raft sends again what the old route has lost.
    unreachable();
    const fields = { "remote-peer-id": peer.toString(16) };
    if (route === direct) {
      logger.info(caller, "stopped relaying messages to peer", fields);
      return;
    }
    logger.warn(caller, "the direct link to peer is broken; relaying messages through another member", {
      ...fields,
      "relay-id": route.toString(16),
    });
    for (const fail of this.rpcs)
      fail(new RpcStatus(StatusCode.Unavailable, "the link to the peer is broken"));
    const channels = this.channels(route);
    const broke = (): void => this.route.broke(route);
    if (channels === undefined) broke();
    else this.relayed = new RelayedLink(route, { ...this.deps, channels, broke });
  }
}
