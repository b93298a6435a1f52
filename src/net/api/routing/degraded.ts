/**
 * The routing policy of a degraded member. While it reaches a healthy member, it forwards calls. While it is cut off, it redirects what a
 * client repeats by itself. Everything else waits, as in etcd. A new member redirects in the same way until it has caught up.
 *
 * No open stream moves. If its client reopens streams, it is ended once the fault has lasted, and another member takes calls: the
 * new one is forwarded, or goes to another endpoint. Only such clients have their streams forwarded, because these must end again when this member has recovered.
 *
 * A member that is cut off cannot know whether the others are any better off, or whether a client knows them. So a call that keeps coming
 * back waits here between its attempts, and ends as it would have ended without redirects.
 */
import { isStoreError, StoreError, storeError } from "../../../base/etcd/errors.js";
import type { Clock } from "../../../core/ports/clock.js";
import type { Gate, Health } from "../../../member/contract.js";
import { wantsLeader } from "../leader-loss.js";
import {
  followsRedirects,
  isGoClient,
  isKeepAlive,
  isLogin,
  noConnection,
  reopensStreams,
  repeatsUnaryCalls,
  resumeWatches,
  wantsRedirects,
  withdrawn,
} from "./clients.js";
import type { Forwarder } from "./forwarder.js";
import { isLongLived } from "./needs.js";
import type { RoutedCall, Routes, RoutingPolicy } from "./policy.js";
import { isUntraceable, Retries } from "./retries.js";
import { Waits } from "./waits.js";

export interface DegradedDeps {
  readonly health: Health;
  readonly gate: Pick<Gate, "admits">;
  /** True if this member refuses calls for a reason of its own, which its clients must read. */
  readonly refusesCalls: () => boolean;
  /** True until a new member is in its own member list, and one that awaits its promotion has caught up. Call `joined` afterwards. */
  readonly isJoining?: () => boolean;
  readonly clock: Clock;
  /** Its endpoints are member ids in decimal. */
  readonly forwarder: Forwarder;
}

export class DegradedPolicy implements RoutingPolicy {
  readonly reason = "degraded";
  readonly forwarder: Forwarder;
  isActive = false;
  private isDegraded = false;
  /** True if this member has been unable to serve for `stalledMs`. A shorter fault touches no watch. */
  private isStalled = false;
  private stopTimer: (() => void) | undefined;
  private readonly retries: Retries;
  /** Calls whose clients seem to have no other endpoint. */
  private readonly returned = new WeakSet<RoutedCall>();
  private readonly waits: Waits;
  private listener: (() => void) | undefined;
  private readonly stopListening: () => void;

  constructor(
    private readonly options: { readonly requestTimeoutMs: number },
    private readonly deps: DegradedDeps,
  ) {
    this.forwarder = deps.forwarder;
    this.retries = new Retries(deps.clock);
    this.waits = new Waits(deps.clock);
    this.stopListening = deps.health.onChange(() => this.update());
    this.update();
  }

  routes(routed: RoutedCall): Routes | undefined {
    const { need } = routed;
    if (!this.isActive || need === "member" || need === "copy" || this.deps.refusesCalls()) return undefined;
    const isJoining = this.deps.isJoining?.() === true;
    if (!this.isDegraded && !isJoining) return undefined;
    // A redirect leaves a new member the CPU time to catch up, and spreads the calls over all others.
    const triesRedirect =
      isJoining && followsRedirects(routed) && !isKeepAlive(routed) && !this.returned.has(routed);
    return {
      serve: true,
      forward: !triesRedirect && this.mayForward(routed) && this.forwarder.isReachable(),
      // A member that only lags still answers, late.
      redirect: (isJoining || this.deps.health.degradation === "cutOff") && followsRedirects(routed),
    };
  }

  async redirect(routed: RoutedCall): Promise<"serve" | "again"> {
    if (wantsRedirects(routed.call)) throw noConnection;
    const { requestTimeoutMs } = this.options;
    // So the 100 attempts of clientv3 outlast a timeout. A longer wait would be felt by all the calls that another member serves.
    const mayWait = !isKeepAlive(routed) && !wantsLeader(routed.call);
    if (mayWait && isUntraceable(routed.call)) await this.waits.atMost(requestTimeoutMs / 100);
    const attempts = this.retries.note(routed);
    if (!attempts.keepsComingBack) throw noConnection;
    // Only once: a call whose forwarding has failed comes here again, and must wait.
    const isNew = !this.returned.has(routed);
    this.returned.add(routed);
    if (isNew && this.deps.isJoining?.() && this.routes(routed)?.forward) return "again";
    // It has asked not to wait.
    if (wantsLeader(routed.call)) return "serve";
    const { ageMs } = attempts;
    // The waits grow: a call that was mistaken for a retry loses little, and the 100 attempts of clientv3 last for 60 timeouts.
    // Without a deadline, a loop of equal calls ages like one call.
    const longMs = isLogin(routed) || routed.call.timeoutMs !== undefined ? ageMs : 0;
    const holdMs = Math.min(ageMs / 2, Math.max(longMs, requestTimeoutMs) / 10, requestTimeoutMs);
    await attempts.hold(this.waits.atMost(holdMs), this.deps.clock);
    const routes = this.routes(routed);
    if (routes?.redirect !== true || routes.forward) return "again";
    throw attempts.timesOut(ageMs + holdMs, requestTimeoutMs) ? storeError("Timeout") : noConnection;
  }

  interruption(routed: RoutedCall): unknown {
    const { method, call, isForwarded } = routed;
    const routes = method.kind === "bidi" ? this.routes(routed) : undefined;
    if (routes === undefined) return undefined;
    // A mere hope of a target is not enough: the login before the new stream would time out here.
    const hasTarget = this.isStalled && this.forwarder.isConnected && reopensStreams(call);
    // A member that is cut off renews no lease, so keep-alives leave it at once.
    if (isKeepAlive(routed)) return routes.redirect || hasTarget ? noConnection : undefined;
    // Without a target, a watch stays: here it catches up from the log, and elsewhere its position may be compacted by now.
    return hasTarget || (isForwarded && this.isStalled) ? resumeWatches : undefined;
  }

  /** Replaces the errors after which clientv3 closes its watches. */
  finalError(routed: RoutedCall, error: unknown): unknown {
    if (!isGoClient(routed.call)) return error;
    // The cluster has a leader, which has admitted this member and may not have reached it yet.
    if (isStoreError(error, "NoLeader") && this.deps.isJoining?.() === true) return noConnection;
    // That of a target is a status.
    const text = error instanceof StoreError ? error.shown[1] : String(error);
    // It logs in before it reopens a stream.
    return text.includes("etcdserver: request timed out") && isLogin(routed) ? noConnection : error;
  }

  /** At the target, a stream would depend on two members, and its token would expire while its client uses it here. */
  forwardedInterruption(routed: RoutedCall): unknown {
    if (routed.method.kind !== "bidi" || !reopensStreams(routed.call)) return undefined;
    return isKeepAlive(routed) ? noConnection : resumeWatches;
  }

  onChange(listener: () => void): void {
    this.listener = listener;
  }

  joined(): void {
    if (this.isActive && !this.isDegraded) this.update();
  }

  close(): void {
    this.stopListening();
    this.isActive = false;
    this.stopTimer?.();
    this.forwarder.close();
    this.waits.release();
  }

  private mayForward(routed: RoutedCall): boolean {
    const { method, call } = routed;
    if (method.kind !== "bidi") return method.kind === "unary" || !isLongLived(method);
    // A keep-alive that waits for its login or at the gate here would lose its lease.
    if (isKeepAlive(routed))
      return reopensStreams(call) || this.forwarder.lacksLogin(call) || !this.deps.gate.admits("current");
    return this.isStalled && reopensStreams(call);
  }

  /** The timer repeats, because a target may be found later. */
  private timeStall(): void {
    this.isStalled = false;
    this.stopTimer?.();
    this.stopTimer = undefined;
    if (!this.isDegraded) return;
    this.stopTimer = this.deps.clock.every(this.forwarder.stalledMs, () => {
      this.isStalled = true;
      const review = () => this.listener?.();
      this.forwarder.connected().then(review, review);
    });
  }

  private update(): void {
    const { health } = this.deps;
    const begins = !health.canServe && !this.isDegraded;
    this.isDegraded = !health.canServe;
    this.isActive = this.isDegraded || this.deps.isJoining?.() === true;
    if (begins || !this.isDegraded) this.timeStall();
    this.forwarder.setEndpoints(this.isDegraded ? health.healthyPeers.map(String) : []);
    this.listener?.();
    this.waits.release();
    // Waiting calls get a new decision: their clients send them again, and for the JSON API the router does.
    if (begins)
      health.withdraw(
        ({ oneStepCall: call }) => call !== undefined && (call.way === "json" || repeatsUnaryCalls(call)),
        withdrawn,
      );
  }
}
