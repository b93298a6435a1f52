/**
 * The detour of a degraded member. While it reaches a healthy member, it forwards. While it is cut off, it redirects the clients that
 * repeat a call by themselves, and the calls of all others wait. One that only lags, and may not speak for its clients, serves them.
 *
 * A member that is cut off cannot know whether the others are any better off, or whether a client knows them. So a call that keeps coming
 * back waits here between its attempts, and ends as it would have ended without redirects.
 */
import { storeError } from "../../../base/etcd/errors.js";
import type { Clock } from "../../../core/ports/clock.js";
import { RpcStatus, StatusCode } from "../../../http2/rpc.js";
import type { Health } from "../../../member/contract.js";
import { wantsLeader } from "../leader-loss.js";
import { isGoClient, noConnection, refused, repeatsRefused, wantsRedirects } from "./clients.js";
import { degradedObstacle, type Obstacle } from "./decide.js";
import type { Detour, RoutedCall } from "./detour.js";
import { type Attempts, Retries } from "./retries.js";
import type { ForwardTarget } from "./target.js";
import { Waits } from "./waits.js";

const text = "etcdserver: this member is degraded; use another endpoint";
/** Clients open a stream again after this code alone. */
const reopen = new RpcStatus(StatusCode.Unavailable, text);

/** A call that has a healthy endpoint comes here so often in a row less than once in 10,000 times, also while others share the turns. */
const quickAttemptsMax = 8;
/** Each later attempt waits so long, ms. The 100 attempts of clientv3 then outlast the request timeout, also with seven endpoints. */
const holdMs = 500;
/** The wait of a stream before it is ended again, ms. clientv3 does not pause before each new one. */
const streamHoldMs = 100;
/** Streams that ask for a leader are not told of its loss for so many election timeouts (leader-loss.ts). */
const leaderGraceElections = 3;
/** A watch that has come back is sent away again after so many election timeouts: it may just have had bad luck. */
const reviewElections = 2;

export interface DegradedDeps {
  readonly health: Health;
  /** True if this member refuses calls for a reason of its own, which its clients must read. */
  readonly refusesCalls: () => boolean;
  readonly clock: Clock;
  /** Its endpoints are member ids in decimal. */
  readonly target: ForwardTarget;
}

export class DegradedDetour implements Detour {
  readonly reason = "degraded";
  readonly target: ForwardTarget;
  private readonly retries: Retries;
  private readonly listeners: (() => void)[] = [];
  private readonly waits: Waits;
  /** Undefined while this member serves. */
  private outage: { readonly sinceMs: number; readonly stopReviews: () => void } | undefined;
  private readonly stopListening: () => void;

  constructor(
    private readonly options: { readonly electionMs: number; readonly requestTimeoutMs: number },
    private readonly deps: DegradedDeps,
  ) {
    this.target = deps.target;
    this.retries = new Retries(deps.clock);
    this.waits = new Waits(deps.clock);
    this.stopListening = deps.health.onChange(() => this.update());
    this.update();
  }

  get isActive(): boolean {
    return this.outage !== undefined;
  }

  obstacle(): Obstacle | undefined {
    if (!this.isActive || this.deps.refusesCalls() || this.servesItself) return undefined;
    return degradedObstacle(this.target.isReachable());
  }

  followsRedirects({ call }: RoutedCall): boolean {
    return isGoClient(call) || wantsRedirects(call);
  }

  async redirect(routed: RoutedCall): Promise<"serve" | "again"> {
    if (wantsRedirects(routed.call)) throw refused(text);
    const attempts = this.retries.note(routed);
    return routed.method.kind === "unary"
      ? this.redirectUnary(routed, attempts)
      : this.redirectStream(routed, attempts);
  }

  interruption(routed: RoutedCall): unknown {
    return this.servesItself ? undefined : this.recall(routed);
  }

  /** Only streams end, and only those whose client resumes them where they were. */
  recall(routed: RoutedCall): unknown {
    return routed.method.kind === "bidi" && this.followsRedirects(routed) ? reopen : undefined;
  }

  onChange(listener: () => void): void {
    this.listeners.push(listener);
  }

  close(): void {
    this.stopListening();
    this.outage?.stopReviews();
    this.outage = undefined;
    this.target.close();
    this.waits.release();
  }

  private async redirectUnary({ call }: RoutedCall, attempts: Attempts): Promise<"serve" | "again"> {
    // One attempt at a time, and the next without a pause: the last one was answered elsewhere, and this is a new call.
    if (attempts.isImmediate && attempts.wasHeldAlone) attempts.restart();
    if (attempts.count <= quickAttemptsMax) throw noConnection;
    if (wantsLeader(call)) return "serve";
    const { clock } = this.deps;
    if (clock.monotonicMs() - attempts.firstMs >= this.options.requestTimeoutMs) {
      attempts.restart();
      throw storeError("Timeout");
    }
    await attempts.hold(this.waits.atMost(holdMs), clock);
    if (this.isCutOff) throw noConnection;
    return "again";
  }

  /** clientv3 does not repeat the call of a stream, but gRPC does, once, after it was refused. */
  private async redirectStream({ method, call }: RoutedCall, attempts: Attempts): Promise<"serve" | "again"> {
    attempts.wasRefused = !attempts.wasRefused;
    if (attempts.wasRefused) throw refused(text);
    const outageMs = this.deps.clock.monotonicMs() - (this.outage?.sinceMs ?? 0);
    const isTooEarly = wantsLeader(call) && outageMs < leaderGraceElections * this.options.electionMs;
    if (method.kind !== "bidi" || !isTooEarly) return "serve";
    // Here it would get NoLeader at once, sooner than if it had never been sent away.
    await this.waits.atMost(streamHoldMs);
    if (this.isCutOff) throw reopen;
    return "again";
  }

  /** A member that lags still answers, late. One that is cut off does not, so its clients are better off with a redirect. */
  private get servesItself(): boolean {
    return this.target.isDistrusted && this.deps.health.degradation !== "cutOff";
  }

  private get isCutOff(): boolean {
    return this.obstacle()?.canForward === false;
  }

  private update(): void {
    const { health, clock } = this.deps;
    const begins = !health.canServe && this.outage === undefined;
    if (begins) {
      const stopReviews = clock.every(reviewElections * this.options.electionMs, () => this.notify());
      this.outage = { sinceMs: clock.monotonicMs(), stopReviews };
    } else if (health.canServe) {
      this.outage?.stopReviews();
      this.outage = undefined;
    }
    this.target.setEndpoints(health.canServe ? [] : health.healthyPeers.map(String));
    this.notify();
    this.waits.release();
    // Their clients send them again, so they get a new decision. The gateway has no such client, and the router does it for them.
    if (begins)
      health.withdraw(
        ({ oneStepCall: call }) => call !== undefined && (call.way === "json" || repeatsRefused(call)),
      );
  }

  private notify(): void {
    for (const listener of this.listeners) listener();
  }
}
