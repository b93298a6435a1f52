/**
 * The routing policy of a degraded member. While it reaches a healthy member, it forwards calls, but no stream that stays open. While it
 * is cut off, it redirects what a client repeats by itself. Everything else waits, as in etcd.
 *
 * A member that is cut off cannot know whether the others are any better off, or whether a client knows them. So a call that keeps coming
 * back waits here between its attempts, and ends as it would have ended without redirects.
 */
import { storeError } from "../../../base/etcd/errors.js";
import type { Clock } from "../../../core/ports/clock.js";
import type { Health } from "../../../member/contract.js";
import { wantsLeader } from "../leader-loss.js";
import {
  followsRedirects,
  isKeepAlive,
  noConnection,
  repeatsUnaryCalls,
  wantsRedirects,
  withdrawn,
} from "./clients.js";
import type { Forwarder } from "./forwarder.js";
import { isLongLived, type RoutedCall, type Routes, type RoutingPolicy } from "./policy.js";
import { Retries } from "./retries.js";
import { Waits } from "./waits.js";

export interface DegradedDeps {
  readonly health: Health;
  /** True if this member refuses calls for a reason of its own, which its clients must read. */
  readonly refusesCalls: () => boolean;
  readonly clock: Clock;
  /** Its endpoints are member ids in decimal. */
  readonly forwarder: Forwarder;
}

export class DegradedPolicy implements RoutingPolicy {
  readonly reason = "degraded";
  readonly forwarder: Forwarder;
  isActive = false;
  private readonly retries: Retries;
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
    const { method, need } = routed;
    if (!this.isActive || need === "member" || need === "copy" || this.deps.refusesCalls()) return undefined;
    const staysOpen = method.kind !== "unary" && isLongLived(method);
    return {
      serve: true,
      forward: !staysOpen && this.forwarder.isReachable(),
      // A member that only lags still answers, late.
      redirect: this.deps.health.degradation === "cutOff" && followsRedirects(routed),
    };
  }

  async redirect(routed: RoutedCall): Promise<"serve" | "again"> {
    if (wantsRedirects(routed.call)) throw noConnection;
    const attempts = this.retries.note(routed);
    if (!attempts.keepsComingBack) throw noConnection;
    // It has asked not to wait.
    if (wantsLeader(routed.call)) return "serve";
    const { requestTimeoutMs } = this.options;
    if (attempts.ageMs >= requestTimeoutMs) {
      attempts.restart();
      throw storeError("Timeout");
    }
    // The waits grow: a call that was mistaken for a retry loses little, and a retry reaches the timeout within a few dozen attempts.
    const holdMs = Math.min(attempts.ageMs / 2, requestTimeoutMs / 10);
    await attempts.hold(this.waits.atMost(holdMs), this.deps.clock);
    const routes = this.routes(routed);
    if (routes?.redirect === true && !routes.forward) throw noConnection;
    return "again";
  }

  /** Only keep-alives end: a new stream needs nothing of the old one, and their leases would expire here. */
  interruption(routed: RoutedCall): unknown {
    const ends = isKeepAlive(routed) && this.routes(routed)?.redirect === true;
    return ends ? noConnection : undefined;
  }

  onChange(listener: () => void): void {
    this.listener = listener;
  }

  close(): void {
    this.stopListening();
    this.isActive = false;
    this.forwarder.close();
    this.waits.release();
  }

  private update(): void {
    const { health } = this.deps;
    const begins = !health.canServe && !this.isActive;
    this.isActive = !health.canServe;
    this.forwarder.setEndpoints(this.isActive ? health.healthyPeers.map(String) : []);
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
