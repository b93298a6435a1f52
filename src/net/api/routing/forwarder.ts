/** The members to which this one forwards calls. It connects when the first call needs that. */

import { atMost } from "../../../base/async/at-most.js";
import { emptyBytes } from "../../../base/bytes.js";
import { clientHas } from "../../../base/etcd/known-clients.js";
import type { CallMetadata, GrpcChannel } from "../../../http2/client/client.js";
import type { CallContext, ResponseSink } from "../../../http2/rpc.js";
import { cancelledStatus } from "../../../http2/served-call.js";
import { scaledWaitMs, type Timers } from "../../../member/settings.js";
import { pause } from "../../../member/timers/pause.js";
import { tokenOf } from "../auth/identification.js";
import { refusedStatus } from "./clients.js";
import { ClusterLink, type ClusterLinkDeps } from "./cluster-link.js";
import { forwardedMetadata, forwardedPath, greetingPath, rejectsToken } from "./forwarded.js";
import { isLongLived } from "./needs.js";
import { cannotServe, isLate, RelayedCall } from "./relay.js";

/** A call waits so long for a connection to its target, ms, before `scaledWaitMs`. After a failure, the next attempt waits as long. */
const connectMs = 1_000;
/** The same for the first answer on that connection. Either member may be short of CPU time, and the target may verify this one's key. */
const greetingMs = 3 * connectMs;

interface ForwarderOptions {
  readonly timers: Timers;
  /** --client-cert-auth */
  readonly byCertificate: boolean;
  /** How long calls wait while the targets refuse them, ms. */
  readonly patienceMs: number;
}

interface ForwarderDeps extends ClusterLinkDeps {
  /** How this member introduces itself at an endpoint. */
  readonly introduction: (endpoint: string) => CallMetadata;
  /** Undefined: only the target judges tokens. */
  readonly tokens?: {
    /** True if the call has a token that is valid at this member. That counts as a use. */
    use(call: CallContext): boolean;
    /** Resolves when this member has applied all that was committed until now. */
    catchUp(): Promise<void>;
  };
}

type ForwardedMethod = Parameters<typeof isLongLived>[0] & { readonly path: string };

/** A call on its way to a target. */
export interface CallInTransit {
  readonly relayed: RelayedCall;
  /** Closed when its member is no target any more. */
  readonly channel: GrpcChannel;
}

export class Forwarder {
  /** Undefined while there is no target. */
  private link: ClusterLink | undefined;
  private readonly endpoints = new WeakMap<GrpcChannel, string>();
  /** When the targets began to refuse calls, and when they last did; undefined after a success. */
  private refusals: { readonly firstMs: number; lastMs: number } | undefined;

  constructor(
    private readonly options: ForwarderOptions,
    private readonly deps: ForwarderDeps,
  ) {}

  /** A watch, or a call that already waits here, leaves only after so long, because it then depends on two members. A short fault is over sooner. */
  get stalledMs(): number {
    const { heartbeatMs, electionTicks } = this.options.timers;
    return 2 * heartbeatMs * electionTicks;
  }

  /** The best first. Calls that are under way stay where they are. */
  setEndpoints(endpoints: readonly string[]): void {
    if (endpoints.length === 0) {
      this.link?.drain();
      this.link = undefined;
    } else if (this.link === undefined) {
      const options = { first: 0, reconnectPauseMs: scaledWaitMs(connectMs, this.options.timers) };
      const connect = (endpoint: string) => this.connect(endpoint);
      this.link = new ClusterLink(endpoints, options, { ...this.deps, connect });
    } else this.link.setEndpoints(endpoints);
  }

  /** False if there is no target, or none took the last connection. Another attempt then begins. */
  isReachable(): boolean {
    return this.link?.mayConnect() ?? false;
  }

  /** True if a target has taken a connection, and so accepts forwarded calls of this member. */
  get isConnected(): boolean {
    return this.link?.channel !== undefined;
  }

  /** Rejects with RefusedStatus if no target is reached in time. */
  async connected(): Promise<GrpcChannel> {
    const channel =
      this.link?.channel ?? (await this.link?.reached(scaledWaitMs(connectMs, this.options.timers)));
    if (channel === undefined) throw refusedStatus("etcdserver: no member takes forwarded calls");
    return channel;
  }

  /** Begins the call at a target. `startedMs`: as of `metadataOf`. Errors: those of `connected`. */
  async open(
    { method, call }: { readonly method: ForwardedMethod; readonly call: CallContext },
    sink: ResponseSink<Uint8Array>,
    startedMs: number,
  ): Promise<CallInTransit> {
    const channel = await this.connected();
    if (call.cancelled) throw cancelledStatus();
    // The token must still be valid here when this member serves again.
    this.deps.tokens?.use(call);
    const metadata = {
      ...forwardedMetadata(call, startedMs, this.options.byCertificate),
      ...this.deps.introduction(this.endpoints.get(channel)!),
    };
    const relayed = new RelayedCall(channel, { path: forwardedPath(method.path), metadata, call, sink });
    const sentMs = this.deps.clock.monotonicMs();
    relayed.ended.then(
      () => {
        this.refusals = undefined;
      },
      (error: unknown) => {
        const isUnanswered = !isLongLived(method) && isLate(call, startedMs) && this.isLongAgo(sentMs);
        if (isUnanswered || cannotServe(error)) this.leave(channel);
      },
    );
    return { relayed, channel };
  }

  /** New calls go to the next target, unless they have left that of `channel` already. */
  leave(channel: GrpcChannel): void {
    this.link?.leave(channel);
  }

  /** Makes a call of this member's own, which is harmless to repeat, at the first target that serves it. Errors: RpcStatus. */
  async read(path: string, request: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    const { clock } = this.deps;
    const startedMs = performance.now();
    for (;;) {
      const channel = await this.connected();
      const leftMs = Math.max(1, timeoutMs - (performance.now() - startedMs));
      try {
        return await channel.unary(path, request, { timeoutMs: leftMs, metadata: {} });
      } catch (error) {
        const isOver = isLate({ timeoutMs }, startedMs);
        if (isOver || cannotServe(error)) this.leave(channel);
        const pauseMs = cannotServe(error) && !isOver ? this.retryPauseMs() : undefined;
        if (pauseMs === undefined) throw error;
        await pause(clock, pauseMs);
      }
    }
  }

  /** True if the call has a token that is not valid here. This member may have yet to apply its login. */
  lacksLogin(call: CallContext): boolean {
    return tokenOf(call) !== undefined && this.deps.tokens?.use(call) === false;
  }

  /**
   * True if the target has rejected a token that is valid here: each member expires a simple token by its own last use of it. But the
   * target may also know of a new password, so this member must catch up before it trusts its own judgement.
   */
  async lacksToken(error: unknown, call: CallContext): Promise<boolean> {
    const { tokens } = this.deps;
    if (!rejectsToken(error) || tokens?.use(call) !== true) return false;
    let isValid = false;
    const judged = tokens.catchUp().then(
      () => (isValid = tokens.use(call)),
      () => false,
    );
    // The rejection must reach the client before its deadline, so that it logs in again.
    const waitMs = clientHas(call, "logsInAgain") ? this.stalledMs / 4 : call.timeoutMs && call.timeoutMs / 2;
    await (waitMs === undefined ? judged : atMost(waitMs, judged, this.deps.clock));
    return isValid;
  }

  /** Notes that a call was refused. Returns the pause before another attempt; undefined if it is not worth one. */
  retryPauseMs(): number | undefined {
    const { patienceMs, timers } = this.options;
    const nowMs = this.deps.clock.monotonicMs();
    if (this.refusals === undefined || nowMs - this.refusals.lastMs > patienceMs)
      this.refusals = { firstMs: nowMs, lastMs: nowMs };
    this.refusals.lastMs = nowMs;
    // In a switchover, the target is the primary within a few heartbeat intervals.
    return nowMs - this.refusals.firstMs < patienceMs ? timers.heartbeatMs / 5 : undefined;
  }

  close(): void {
    this.link?.close();
    this.link = undefined;
  }

  /** An election timeout. A call with a shorter deadline can miss it at any target. */
  private isLongAgo(sentMs: number): boolean {
    return this.deps.clock.monotonicMs() - sentMs >= this.stalledMs / 2;
  }

  private async connect(endpoint: string): Promise<GrpcChannel> {
    const channel = await this.deps.connect(endpoint);
    try {
      const timeoutMs = scaledWaitMs(greetingMs, this.options.timers);
      const asking = { timeoutMs, metadata: this.deps.introduction(endpoint) };
      await channel.unary(forwardedPath(greetingPath), emptyBytes, asking);
    } catch (error) {
      channel.close();
      throw error;
    }
    this.endpoints.set(channel, endpoint);
    return channel;
  }
}
