/** One call that meets a detour: it is decided, and decided again while it certainly has had no effect. */
import { atMost } from "../../../base/at-most.js";
import { isNotBegun } from "../../../base/etcd/errors.js";
import type { MetricRegistry } from "../../../base/etcd/metrics.js";
import type { Clock } from "../../../core/ports/clock.js";
import { RefusedStatus, type ResponseSink } from "../../../http2/rpc.js";
import { cancelledStatus } from "../../../http2/served-call.js";
import { pause } from "../../../member/pause.js";
import { refused } from "./clients.js";
import { decide, type Route } from "./decide.js";
import type { Detour, RoutedCall } from "./detour.js";
import { isUnvouched } from "./forwarded.js";
import { isUnavailable } from "./relay.js";
import type { Forwarding } from "./target.js";

/** Between two attempts at a target that refuses, ms. In a switchover it is the primary a few of them later. */
const refusedPauseMs = 20;
/** A call is let in and then refused at most so often: by a switchover, and by a degradation. */
const lateRefusalsMax = 2;

export interface JourneyDeps {
  /** The first one that does not serve a call decides. */
  readonly detours: readonly Detour[];
  /** Calls that last. Each function looks at its call again. */
  readonly reviews: Set<() => void>;
  readonly clock: Clock;
  readonly registry: MetricRegistry;
}

export interface Plan {
  readonly route: Exclude<Route, "serve">;
  readonly detour: Detour;
  /** This member could serve the call too. */
  readonly isTolerated: boolean;
}

/** How a kind of call is served and forwarded. */
export interface Ways<Result> {
  serve(): Result | PromiseLike<Result>;
  forward(plan: Plan): Promise<Result>;
  /** A second attempt does no harm, whatever became of the first. */
  readonly isRepeatable: boolean;
}

export class Journey {
  /** Detours that have chosen to serve the call after all. */
  private passed: readonly Detour[] = [];
  private mayForward = true;
  /** Why the target has handed the call back. */
  private objection: string | undefined;
  private startedMs: number | undefined;

  constructor(
    readonly routed: RoutedCall,
    private readonly deps: JourneyDeps,
  ) {}

  /** Undefined: serve. */
  plan(): Plan | undefined {
    const { routed } = this;
    for (const detour of this.deps.detours) {
      const found = detour.isActive && !this.passed.includes(detour) ? detour.obstacle(routed) : undefined;
      if (found === undefined) continue;
      const route = decide(this.mayForward ? found : { ...found, canForward: false }, {
        need: routed.need,
        isForwarded: routed.isForwarded,
        // A call is planned before it begins, and again only after a failure without effect. Streams change nothing twice.
        mayHaveEffect: false,
        followsRedirects: detour.followsRedirects(routed),
      });
      if (route !== "serve") return { route, detour, isTolerated: found.tolerates.includes(routed.need) };
    }
    return undefined;
  }

  /** Resolves with the result of the way that the call has taken in the end. */
  async run<Result>(ways: Ways<Result>): Promise<Result> {
    this.startedMs = performance.now();
    for (let lateRefusals = 0; ; ) {
      if (this.routed.call.cancelled) throw cancelledStatus();
      const plan = this.plan();
      if (plan?.route === "redirect") {
        await this.redirect(plan);
        continue;
      }
      try {
        return await (plan === undefined ? ways.serve() : this.forward(plan, ways));
      } catch (error) {
        if (plan !== undefined) await this.afterFailedForward(error, plan, ways);
        else if (!this.isLateRefusal(error) || ++lateRefusals > lateRefusalsMax) throw error;
      }
    }
  }

  /** After a late refusal of a request whose bytes are gone. Rejects with the redirect, or else with `error`. */
  async redirectOr(error: unknown): Promise<never> {
    this.mayForward = false;
    const plan = this.plan();
    if (plan !== undefined) await this.redirect(plan);
    throw error;
  }

  /** True if this member has let the call in, and then refused it without any effect. */
  isLateRefusal(error: unknown): boolean {
    const { call, isForwarded } = this.routed;
    // A gRPC client gets such a call back, and repeats it by itself.
    if (isNotBegun(error)) return call.way === "json" && !isForwarded;
    return this.deps.detours.some((detour) => detour.isLateRefusal?.(error) === true);
  }

  /** Begins the call at the target of `plan`. Errors: RefusedStatus. */
  async open(plan: Plan, sink: ResponseSink<Uint8Array>): Promise<Forwarding> {
    const forwarding = await plan.detour.target!.open(this.routed, sink, this.startedMs ?? performance.now());
    this.count(plan);
    return forwarding;
  }

  /** Calls `review` after each change of a detour, until `work` has ended. */
  async reviewing<Result>(review: () => void, work: Result | PromiseLike<Result>): Promise<Result> {
    this.deps.reviews.add(review);
    try {
      return await work;
    } finally {
      this.deps.reviews.delete(review);
    }
  }

  /** The error that ends a call which lasts and is served here; undefined: it stays. */
  interruption(): unknown {
    for (const detour of this.deps.detours) {
      const error = detour.isActive ? detour.interruption(this.routed) : undefined;
      if (error !== undefined) return error;
    }
    return undefined;
  }

  /** Ends a forwarded call that lasts, if its member is no target any more and the detour wants that. */
  recall({ detour }: Plan, { channel }: Forwarding): void {
    const error = channel.closed ? detour.recall?.(this.routed) : undefined;
    if (error !== undefined) this.routed.call.abort(error);
  }

  private async redirect(plan: Plan): Promise<void> {
    this.count(plan);
    // The forwarding member knows the client, and may know another target.
    if (this.routed.isForwarded) throw refused("etcdserver: this member cannot serve a forwarded call");
    if ((await plan.detour.redirect(this.routed, this.objection)) === "serve")
      this.passed = [...this.passed, plan.detour];
  }

  private async forward<Result>(plan: Plan, ways: Ways<Result>): Promise<Result> {
    const answer = ways.forward(plan);
    const { toleratedMsMax } = plan.detour;
    if (toleratedMsMax === undefined || !plan.isTolerated || !ways.isRepeatable) return answer;
    await atMost(toleratedMsMax, answer, this.deps.clock);
    return Promise.race([answer, Promise.reject(refused("etcdserver: the other member is too slow"))]);
  }

  /** Throws `error` if the call may have had an effect. Otherwise prepares the next decision. */
  private async afterFailedForward(error: unknown, plan: Plan, ways: Ways<unknown>): Promise<void> {
    if (isUnvouched(error)) {
      this.objection = error.message.replace("etcdserver: ", "");
      if (plan.isTolerated) this.passed = [...this.passed, plan.detour];
      else this.mayForward = false;
      return;
    }
    const isRefused = error instanceof RefusedStatus;
    if (!isRefused && !(ways.isRepeatable && isUnavailable(error))) throw error;
    if (!plan.isTolerated && plan.detour.target!.isWorthWaiting())
      await pause(this.deps.clock, refusedPauseMs);
    else this.mayForward = false;
  }

  private count({ detour, route }: Plan): void {
    this.deps.registry.counter("quorate_routed_calls_total", detour.reason, route).add();
  }
}
