/** Routes one call. It is decided, and decided again while it certainly has had no effect. */
import { atMost } from "../../../base/async/at-most.js";
import { isNotBegun } from "../../../base/etcd/errors.js";
import type { MetricRegistry } from "../../../base/etcd/metrics.js";
import type { Clock } from "../../../core/ports/clock.js";
import type { ResponseSink } from "../../../http2/rpc.js";
import { cancelledStatus } from "../../../http2/served-call.js";
import { pause } from "../../../member/timers/pause.js";
import { refusedStatus, withdrawn } from "./clients.js";
import { isUnvouched, rejectsToken } from "./forwarded.js";
import type { CallInTransit } from "./forwarder.js";
import { handBackError } from "./hand-back.js";
import { isLongLived } from "./needs.js";
import { decide, type FailedForward, type Route, type RoutedCall, type RoutingPolicy } from "./policy.js";
import { isUnavailable, onlyResponse, type RelayedCall, wasRefused } from "./relay.js";

/** A call is admitted and then refused at most so often: by a fence, and by a switchover. */
const lateRefusalsMax = 2;
const tooSlow = refusedStatus("etcdserver: the other member is too slow");

export interface CallRouterDeps {
  /** The first one that does not serve a call decides. */
  readonly policies: readonly RoutingPolicy[];
  /** Long-lived calls. Each function looks at its call again. */
  readonly reviews: Set<() => void>;
  readonly clock: Clock;
  readonly registry: MetricRegistry;
}

export interface Plan {
  readonly route: Exclude<Route, "serve">;
  readonly policy: RoutingPolicy;
  /** This member could serve the call too. */
  readonly canServe: boolean;
}

/** How a kind of call is served and forwarded. */
interface Handlers<Result> {
  serve(): Result | PromiseLike<Result>;
  forward(plan: Plan): Promise<Result>;
  /** A second attempt does no harm, whatever became of the first. */
  readonly isRepeatable: boolean;
}

/** Ends a call with this error, in place of a plain `abort`. */
type End = (error: unknown) => void;

export class CallRouter {
  /** Policies that have chosen to serve the call after all. */
  private passed: readonly RoutingPolicy[] = [];
  private failed: FailedForward | undefined;
  private startedMs = 0;
  /** The channel of the last forward. */
  private channel: CallInTransit["channel"] | undefined;

  constructor(
    readonly routed: RoutedCall,
    private readonly deps: CallRouterDeps,
  ) {}

  /** Undefined: serve. */
  plan(): Plan | undefined {
    for (const policy of this.deps.policies) {
      const routes =
        policy.isActive && !this.passed.includes(policy) ? policy.routes(this.routed) : undefined;
      if (routes === undefined) continue;
      const route = decide(this.failed ? { ...routes, forward: false } : routes, this.routed);
      if (route !== "serve") return { route, policy, canServe: routes.serve };
    }
    return undefined;
  }

  /** Resolves with the result of the route that the call has taken in the end. */
  run<Result>(handlers: Handlers<Result>): Promise<Result> {
    return this.tryRoutes(handlers).catch((error: unknown) => Promise.reject(this.finalError(error)));
  }

  /** What the client gets for a call that has failed with `error`. */
  finalError(error: unknown): unknown {
    const active = this.deps.policies.filter(({ isActive }) => isActive);
    return active.reduce((shown, policy) => policy.finalError?.(this.routed, shown) ?? shown, error);
  }

  private async tryRoutes<Result>(handlers: Handlers<Result>): Promise<Result> {
    this.startedMs = performance.now();
    for (let lateRefusals = 0; ;) {
      if (this.routed.call.cancelled) throw cancelledStatus();
      let plan = this.plan();
      if (plan?.route === "redirect") {
        if ((await this.redirect(plan)) !== "forward") continue;
        plan = { ...plan, route: "forward" };
      }
      try {
        return await (plan === undefined ? handlers.serve() : this.forward(plan, handlers));
      } catch (error) {
        if (plan !== undefined) await this.afterFailedForward(error, plan, handlers);
        // A withdrawal follows a change of a policy or a wait, so it cannot spin.
        else if (error === withdrawn) continue;
        else if (!this.isLateRefusal(error) || ++lateRefusals > lateRefusalsMax) throw error;
      }
    }
  }

  /** True if this member has admitted the call, and then refused it without any effect. */
  isLateRefusal(error: unknown): boolean {
    if (error === withdrawn || isNotBegun(error)) return true;
    return this.deps.policies.some((policy) => policy.isLateRefusal?.(error) === true);
  }

  /** Begins the call at the target of `plan`. A policy may `end` a long-lived one. Errors: RefusedStatus. */
  async open(plan: Plan, sink: ResponseSink<Uint8Array>, end?: End): Promise<RelayedCall> {
    const { routed } = this;
    const { relayed, channel } = await plan.policy.forwarder!.open(routed, sink, this.startedMs);
    this.channel = channel;
    this.count(plan);
    if (!isLongLived(routed.method)) return relayed;
    const review = (): void => {
      const error = channel.closed ? plan.policy.forwardedInterruption?.(routed) : undefined;
      if (error !== undefined) this.interrupt(error, end);
    };
    // The caller awaits the same promise.
    this.reviewing(review, relayed.ended).catch(() => {});
    return relayed;
  }

  /** Forwards a call with a single request. Errors: those of `open`, and the status of the target. */
  async send(plan: Plan, sink: ResponseSink<Uint8Array>): Promise<void> {
    return (await this.open(plan, sink)).only(this.routed.request);
  }

  /** See queued-calls.ts. Once the target may have begun the call, only its answer counts: it removes the key if the call fails. */
  async waitOrForward<Response>(
    wait: Promise<Response>,
    decode: (bytes: Uint8Array) => Response,
  ): Promise<Response> {
    const plan = await this.planIfStalled(wait);
    if (plan === undefined) return wait;
    try {
      return decode(await onlyResponse((sink) => this.send(plan, sink)));
    } catch (error) {
      if (!wasNotAdmitted(error)) throw error;
      return wait;
    }
  }

  /** Returns `work`, the handler of the call at this member. A policy may `end` a long-lived call meanwhile. */
  interruptible<Result>(work: Result | PromiseLike<Result>, end?: End): Result | PromiseLike<Result> {
    const { routed, deps } = this;
    if (!isLongLived(routed.method)) return work;
    return this.reviewing(() => {
      for (const policy of deps.policies) {
        const error = policy.isActive ? policy.interruption?.(routed) : undefined;
        if (error !== undefined) return this.interrupt(error, end);
      }
    }, work);
  }

  private interrupt(error: unknown, end: End | undefined): void {
    if (end === undefined) this.routed.call.abort(error);
    else end(error);
  }

  /** Resolves with a plan to forward once there has been one for `stalledMs`, or with undefined when `wait` has resolved. */
  private async planIfStalled(wait: Promise<unknown>): Promise<Plan | undefined> {
    let cancel: (() => void) | undefined;
    let review = (): void => {};
    const stalled = new Promise<Plan>((resolve) => {
      review = () => {
        const plan = this.plan();
        if (plan?.route === "forward" && plan.canServe) {
          cancel ??= this.deps.clock.after(plan.policy.forwarder!.stalledMs, () => resolve(plan));
        } else {
          cancel?.();
          cancel = undefined;
        }
      };
    });
    review();
    try {
      return await this.reviewing(review, Promise.race([wait.then(() => undefined), stalled]));
    } finally {
      cancel?.();
    }
  }

  /** Calls `review` after each change of a policy, until `work` has ended. */
  private async reviewing<Result>(review: () => void, work: Result | PromiseLike<Result>): Promise<Result> {
    this.deps.reviews.add(review);
    try {
      return await work;
    } finally {
      this.deps.reviews.delete(review);
    }
  }

  private async redirect(plan: Plan): ReturnType<RoutingPolicy["redirect"]> {
    this.count(plan);
    // The forwarding member knows the client, and may know another target.
    if (this.routed.isForwarded) throw handBackError();
    const next = await plan.policy.redirect(this.routed, this.failed);
    if (next === "serve") this.passed = [...this.passed, plan.policy];
    return next;
  }

  private async forward<Result>(plan: Plan, handlers: Handlers<Result>): Promise<Result> {
    const answer = handlers.forward(plan);
    const { forwardMsMax } = plan.policy;
    if (forwardMsMax === undefined || !plan.canServe || !handlers.isRepeatable) return answer;
    await atMost(forwardMsMax, answer, this.deps.clock);
    return Promise.race([answer, Promise.reject(tooSlow)]);
  }

  /** Throws `error` if the call may have had an effect. Otherwise prepares the next decision. */
  private async afterFailedForward(error: unknown, plan: Plan, handlers: Handlers<unknown>): Promise<void> {
    const forwarder = plan.policy.forwarder!;
    if (error === tooSlow && this.channel !== undefined) forwarder.leave(this.channel);
    const objection = isUnvouched(error) ? error.message.replace("etcdserver: ", "") : undefined;
    if (objection === undefined && !(await forwarder.lacksToken(error, this.routed.call))) {
      if (!this.maySendAgain(error, handlers)) throw error;
      const pauseMs = plan.canServe ? undefined : forwarder.retryPauseMs();
      if (pauseMs !== undefined) return pause(this.deps.clock, pauseMs);
    }
    this.failed = { objection };
  }

  /** A write that was lost with its connection may have been applied. */
  private maySendAgain(error: unknown, { isRepeatable }: Handlers<unknown>): boolean {
    return wasRefused(error) || (isRepeatable && isUnavailable(error));
  }

  private count({ policy, route }: Plan): void {
    this.deps.registry.counter("quorate_routed_calls_total", policy.reason, route).add();
  }
}

function wasNotAdmitted(error: unknown): boolean {
  return wasRefused(error) || isUnvouched(error) || rejectsToken(error);
}
