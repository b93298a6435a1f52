/** The routing policy of a degraded or joining member. It gathers the inputs of `decideDegraded`, and carries out the decision. */

import { isStoreError, StoreError, storeError } from "../../../base/etcd/errors.js";
import { clientHas } from "../../../base/etcd/known-clients.js";
import type { Clock } from "../../../core/ports/clock.js";
import { noConnection } from "../../../http2/rpc.js";
import type { Gate, Health } from "../../../member/contract.js";
import { isKeepAlive, isLogin, resumeWatches, withdrawn } from "./clients.js";
import { type Decision, decideDegraded, type Situation } from "./degraded-decision.js";
import type { Forwarder } from "./forwarder.js";
import type { FailedForward, RoutedCall, RoutingPolicy } from "./policy.js";
import { Retries } from "./retries.js";
import { WaitingCalls } from "./waits.js";

interface DegradedDeps {
  readonly health: Health;
  readonly gate: Pick<Gate, "admits" | "onChange">;
  /** True if this member refuses calls for a reason of its own, which its clients must read. */
  readonly refusesCalls: () => boolean;
  /** True until a new member is in its own member list, and one that awaits its promotion has caught up. Its gate then opens. */
  readonly isJoining?: () => boolean;
  readonly clock: Clock;
  /** Its endpoints are member ids in decimal. */
  readonly forwarder: Forwarder;
}

export class DegradedPolicy implements RoutingPolicy {
  readonly reason = "degraded";
  readonly forwarder: Forwarder;
  isActive = false;
  /** Set while this member cannot serve. */
  private fault: { isStalled: boolean; readonly stopTimer: () => void } | undefined;
  private readonly retries: Retries;
  private readonly waits: WaitingCalls;
  private listener: (() => void) | undefined;
  private readonly stopListening: () => void;

  constructor(
    private readonly options: { readonly requestTimeoutMs: number },
    private readonly deps: DegradedDeps,
  ) {
    this.forwarder = deps.forwarder;
    this.retries = new Retries(deps.clock);
    this.waits = new WaitingCalls(deps.clock);
    this.stopListening = deps.health.onChange(() => this.update());
    deps.gate.onChange(() => {
      // Only a joining member is active without a fault.
      if (this.isActive && this.fault === undefined) this.update();
    });
    this.update();
  }

  routes(routed: RoutedCall, retriedMs = 0, failed?: FailedForward): Decision | undefined {
    const { forwarder, state } = this;
    if (state === undefined || routed.need === "member" || routed.need === "copy") return undefined;
    const hasTarget = failed === undefined && forwarder.isReachable();
    return decideDegraded(routed, {
      state,
      isStalled: this.fault?.isStalled === true,
      target: !hasTarget ? "none" : forwarder.isConnected ? "connected" : "known",
      risksLease:
        isKeepAlive(routed) && (forwarder.lacksLogin(routed.call) || !this.deps.gate.admits("current")),
      retriedMs,
      requestTimeoutMs: this.options.requestTimeoutMs,
    });
  }

  async redirect(routed: RoutedCall, failed?: FailedForward): Promise<"serve" | "forward" | "again"> {
    const attempts = this.retries.note(routed);
    const { ageMs } = attempts;
    const first = this.routes(routed, ageMs, failed);
    if (first?.forward) return "forward";
    if (!first?.redirect) return "serve";
    if (first.holdMs === 0) throw noConnection;
    await attempts.hold(this.waits.atMost(first.holdMs), this.deps.clock);
    const second = this.routes(routed, ageMs, failed);
    if (second?.forward) return "forward";
    if (!second?.redirect) return "again";
    const timesOut = attempts.timesOut(ageMs + first.holdMs, this.options.requestTimeoutMs);
    throw timesOut ? storeError("Timeout") : noConnection;
  }

  interruption(routed: RoutedCall): unknown {
    return this.routes(routed)?.endsStream ? streamEnd(routed) : undefined;
  }

  /** Replaces the errors after which clientv3 closes its watches. */
  finalError(routed: RoutedCall, error: unknown): unknown {
    if (!clientHas(routed.call, "closesWatchesOnError")) return error;
    // The cluster has a leader, which has admitted this member and may not have reached it yet.
    if (isStoreError(error, "NoLeader") && this.deps.isJoining?.() === true) return noConnection;
    // That of a target is a status.
    const text = error instanceof StoreError ? error.shown[1] : String(error);
    return text.includes("etcdserver: request timed out") && isLogin(routed) ? noConnection : error;
  }

  /** At the target, a stream would depend on two members, and its token would expire while its client uses it here. */
  forwardedInterruption(routed: RoutedCall): unknown {
    const mayEnd = routed.method.kind === "bidi" && clientHas(routed.call, "reopensStreams");
    return mayEnd ? streamEnd(routed) : undefined;
  }

  onChange(listener: () => void): void {
    this.listener = listener;
  }

  close(): void {
    this.stopListening();
    this.isActive = false;
    this.endFault();
    this.forwarder.close();
    this.waits.release();
  }

  private get state(): Situation["state"] | undefined {
    const { health, refusesCalls, isJoining } = this.deps;
    if (!this.isActive || refusesCalls()) return undefined;
    if (isJoining?.()) return "joining";
    if (health.canServe) return undefined;
    return health.degradation === "cutOff" ? "cutOff" : "lagging";
  }

  /** The timer repeats, because a target may be found later. */
  private beginFault(): void {
    const review = () => this.listener?.();
    const stopTimer = this.deps.clock.every(this.forwarder.stalledMs, () => {
      fault.isStalled = true;
      this.forwarder.connected().then(review, review);
    });
    const fault = { isStalled: false, stopTimer };
    this.fault = fault;
  }

  private endFault(): void {
    this.fault?.stopTimer();
    this.fault = undefined;
  }

  private update(): void {
    const { health } = this.deps;
    const begins = !health.canServe && this.fault === undefined;
    if (begins) this.beginFault();
    if (health.canServe) this.endFault();
    this.isActive = !health.canServe || this.deps.isJoining?.() === true;
    this.forwarder.setEndpoints(health.canServe ? [] : health.healthyPeers.map(String));
    this.listener?.();
    this.waits.release();
    // Waiting calls get a new decision: their clients send them again, and for the JSON API the router does.
    if (begins)
      health.withdraw(
        ({ oneStepCall: call }) =>
          call !== undefined && (call.way === "json" || clientHas(call, "repeatsCalls")),
        withdrawn,
      );
  }
}

function streamEnd(routed: RoutedCall): Error {
  return isKeepAlive(routed) ? noConnection : resumeWatches;
}
