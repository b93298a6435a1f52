/**
 * Where calls wait while a member has more work than it can do. They start in a fair order (loop/fair-queue.ts), and are refused if they
 * would miss their deadlines. Without overload, a call passes through and leaves no state. So does the call of a client that has used
 * nothing lately.
 */
import { assert } from "../../base/assert.js";
import { clientOf, hostOf } from "../../loop/client.js";
import { FairQueue, type Flow, type Link } from "../../loop/fair-queue.js";
import type { Caller } from "../auth/caller.js";
import { admissionFigures } from "./figures.js";
import { type Deadline, type RefusalSeries, verdictOf } from "./verdict.js";

export interface QueuedCall<Call> extends Deadline {
  readonly caller: Caller;
  /** True if its call has no effect at all, so that it can be refused in any of its steps. */
  readonly onlyReads?: true;
  /** Undefined while it is in no queue. Only the queue writes it. */
  link: Link<Call> | undefined;
}

/** What the calls wait for. */
export interface Capacity<Call> {
  /** "light": only the call of a light client may still start. `isUrgent`: it has waited for long, and no call is being refused. */
  room(call: Call, isUrgent: boolean): "any" | "light" | "none";
  /** How long a call takes once it has started. */
  readonly takesMs: number;
  /** Returns its cost. */
  start(call: Call, nowMs: number): number;
}

interface QueueEvents<Call> {
  /** The call is not in the queue, and has had no effect. */
  refused(call: Call): void;
  /** A call has left the queue after this time, to start or as refused. */
  waited(durationMs: number): void;
}

export class AdmissionQueue<Call extends QueuedCall<Call>> {
  private readonly queue = new FairQueue<Call>();
  private readonly misses = new Map<unknown, RefusalSeries>();
  /** The cost of the last call that had to wait. */
  private lastCost = 0;
  private passes = 0;

  /** Without `admissionControl`, all calls wait in one line, and none is refused. */
  constructor(
    private readonly options: { readonly admissionControl: boolean },
    private readonly capacity: Capacity<Call>,
    private readonly events: QueueEvents<Call>,
  ) {}

  get size(): number {
    return this.queue.size;
  }

  /** True if `advance` has nothing to do. */
  get isIdle(): boolean {
    return this.queue.flows.size === 0;
  }

  add(call: Call, nowMs: number): void {
    assert(call.link === undefined, "a call is in one queue at most");
    const room = this.capacity.room(call, false);
    if (this.size === 0 && room === "any") {
      this.passes = 0;
      this.capacity.start(call, nowMs);
      return;
    }
    const client = this.options.admissionControl ? clientOf(call.caller.call, call.caller.way) : undefined;
    const flow = this.queue.flows.get(client);
    if (
      flow !== undefined &&
      // A JSON call learns of no refusal before its timeout, so it keeps its chance until it is first.
      call.caller.way !== "json" &&
      this.misses.has(client) &&
      this.refuses(call, flow, nowMs, flow.count * flow.paceMs)
    ) {
      this.events.refused(call);
      return;
    }
    if (flow !== undefined || room === "none" || this.passes >= admissionFigures.passesMax) {
      call.link = this.queue.append(flow ?? this.open(client, call, this.lastCost), call);
      return;
    }
    this.passes++;
    this.run(call, this.open(client, call, 0), nowMs);
  }

  /** Does nothing for a call that does not wait. */
  remove(call: Call): void {
    if (call.link === undefined) return;
    this.queue.remove(call.link);
    call.link = undefined;
  }

  /** Starts the calls for which there is room now. */
  advance(nowMs: number): void {
    const { capacity, events, queue } = this;
    for (let link = queue.next(); link !== undefined; link = queue.next()) {
      const { item: call, flow } = link;
      if (capacity.room(call, this.isUrgent(call, nowMs)) !== "any") return;
      flow.paceMs = (nowMs - call.startedMs) / (1 + flow.starts - link.starts);
      queue.take(link);
      call.link = undefined;
      this.passes = 0;
      events.waited(nowMs - call.startedMs);
      if (this.refuses(call, flow, nowMs, 0)) events.refused(call);
      else this.lastCost = this.run(call, flow, nowMs);
    }
  }

  tick(nowMs: number): void {
    for (const [client, { untilMs }] of this.misses) if (untilMs <= nowMs) this.misses.delete(client);
  }

  /** The number of calls that the client of `caller` has waiting. */
  countOf(caller: Caller): number {
    return this.queue.flows.get(clientOf(caller.call, caller.way))?.count ?? 0;
  }

  /** The oldest call of the client that has the most waiting. */
  get busiest(): Call | undefined {
    let most: Flow<Call> | undefined;
    for (const flow of this.queue.flows.values()) if (flow.count > (most?.count ?? 0)) most = flow;
    return most?.first?.item;
  }

  private isUrgent({ startedMs, untilMs }: Call, nowMs: number): boolean {
    return this.misses.size === 0 && nowMs - startedMs > admissionFigures.urgentPart * (untilMs - startedMs);
  }

  private refuses(call: Call, flow: Flow<Call>, nowMs: number, waitMs: number): boolean {
    // Another call may have had an effect in an earlier step.
    if (!this.options.admissionControl || !(call.onlyReads || call.caller.oneStepCall)) return false;
    const verdict = verdictOf(call, this.misses.get(flow.client), {
      nowMs,
      waitMs,
      takesMs: this.capacity.takesMs,
    });
    if (verdict.kind === "refuse") this.misses.set(flow.client, verdict.misses);
    return verdict.kind === "refuse";
  }

  private run(call: Call, flow: Flow<Call>, nowMs: number): number {
    const cost = this.capacity.start(call, nowMs);
    const misses = this.misses.get(flow.client);
    const isThrottled = misses !== undefined && nowMs < misses.throttledUntilMs;
    this.queue.charge(flow, (isThrottled ? admissionFigures.refusedCostFactor : 1) * cost);
    return cost;
  }

  private open(client: unknown, { caller }: Call, cost: number): Flow<Call> {
    return this.queue.open(client, hostOf(caller.call), cost);
  }
}
