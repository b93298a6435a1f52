/**
 * Where calls wait while a member has more work than it can do. Clients get equal shares of the cost (self-clocked fair queueing), and the calls of
 * one client keep their order. The clients of one host share its part, so more connections gain nothing.
 * Without overload, a call passes through and leaves no state.
 *
 * Example: A and B have many calls waiting, which cost 5 and 1. So B starts five for each of A. C has used nothing lately, and its call
 * starts at once. Its next one waits until the others have had as much.
 */
import { assert } from "../../base/assert.js";
import { MinHeap } from "../../base/collections/min-heap.js";
import { type Caller, clientOf, hostOf } from "../auth/caller.js";
import { admissionFigures } from "./figures.js";
import { type Deadline, type Misses, verdictOf } from "./verdict.js";

export interface QueuedCall<Call> extends Deadline {
  readonly caller: Caller;
  /** Undefined while it is in no queue. Only the queue writes it. */
  link: Link<Call> | undefined;
}

export interface Link<Call> {
  readonly call: Call;
  readonly flow: Flow<Call>;
  /** `flow.starts` at its arrival. */
  readonly starts: number;
  before: Link<Call> | undefined;
  after: Link<Call> | undefined;
}

/** The calls of one client. An empty flow stays until it is first, so that it is not taken for a light one. */
interface Flow<Call> {
  readonly client: unknown;
  readonly host: string;
  /** The cost that each client may have had before this one's next turn. */
  rank: number;
  queuePosition: number;
  first: Link<Call> | undefined;
  last: Link<Call> | undefined;
  count: number;
  starts: number;
  /** The time between two starts, over the wait of the last call. */
  paceMs: number;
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

export interface QueueEvents<Call> {
  /** The call is not in the queue, and has had no effect. */
  refused(call: Call): void;
  /** A call has left the queue after this time, to start or as refused. */
  waited(durationMs: number): void;
}

export class AdmissionQueue<Call extends QueuedCall<Call>> {
  size = 0;
  private readonly flows = new Map<unknown, Flow<Call>>();
  private readonly flowsOfHost = new Map<string, number>();
  private readonly misses = new Map<unknown, Misses>();
  private readonly order = new MinHeap<Flow<Call>>();
  /** The rank and the cost of the last turn. */
  private readonly last = { rank: 0, cost: 0 };
  private passes = 0;

  /** Without `admissionControl`, all calls wait in one line, and none is refused. */
  constructor(
    private readonly options: { readonly admissionControl: boolean },
    private readonly capacity: Capacity<Call>,
    private readonly events: QueueEvents<Call>,
  ) {}

  /** True if `advance` has nothing to do. */
  get isIdle(): boolean {
    return this.flows.size === 0;
  }

  add(call: Call, nowMs: number): void {
    assert(call.link === undefined, "a call is in one queue at most");
    const room = this.capacity.room(call, false);
    if (this.size === 0 && room === "any") {
      this.capacity.start(call, nowMs);
      return;
    }
    const client = this.options.admissionControl ? clientOf(call.caller) : undefined;
    const flow = this.flows.get(client);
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
      this.append(call, flow ?? this.open(client, call, this.last.cost));
      return;
    }
    this.passes++;
    this.run(call, this.open(client, call, 0), nowMs);
  }

  /** Does nothing for a call that does not wait. */
  remove(call: Call): void {
    if (call.link === undefined) return;
    const { flow, before, after } = call.link;
    if (before === undefined) flow.first = after;
    else before.after = after;
    if (after === undefined) flow.last = before;
    else after.before = before;
    // An old link must not keep young ones alive.
    call.link.after = undefined;
    call.link = undefined;
    flow.count--;
    this.size--;
  }

  /** Starts the calls for which there is room now. */
  advance(nowMs: number): void {
    const { capacity, events, last } = this;
    for (let flow = this.order.first; flow !== undefined; flow = this.order.first) {
      const call = flow.first?.call;
      if (call !== undefined && capacity.room(call, this.isUrgent(call, nowMs)) !== "any") return;
      assert(flow.rank >= last.rank, "flows are served in the order of their ranks");
      last.rank = flow.rank;
      if (call === undefined) {
        this.close(flow);
        continue;
      }
      flow.paceMs = (nowMs - call.startedMs) / (1 + flow.starts - call.link!.starts);
      this.remove(call);
      this.passes = 0;
      events.waited(nowMs - call.startedMs);
      if (this.refuses(call, flow, nowMs, 0)) events.refused(call);
      else last.cost = this.run(call, flow, nowMs);
    }
    assert(this.size === 0, "each waiting call has a flow");
    this.passes = 0;
  }

  tick(nowMs: number): void {
    for (const [client, { untilMs }] of this.misses) if (untilMs <= nowMs) this.misses.delete(client);
  }

  /** The number of calls that the client of `caller` has waiting. */
  countOf(caller: Caller): number {
    return this.flows.get(clientOf(caller))?.count ?? 0;
  }

  /** The oldest call of the client that has the most waiting. */
  get busiest(): Call | undefined {
    let most: Flow<Call> | undefined;
    for (const flow of this.flows.values()) if (flow.count > (most?.count ?? 0)) most = flow;
    return most?.first?.call;
  }

  private isUrgent({ startedMs, untilMs }: Call, nowMs: number): boolean {
    return this.misses.size === 0 && nowMs - startedMs > admissionFigures.urgentPart * (untilMs - startedMs);
  }

  private refuses(call: Call, flow: Flow<Call>, nowMs: number, waitMs: number): boolean {
    // Another call may have had an effect in an earlier step.
    if (!this.options.admissionControl || call.caller.oneStepCall === undefined) return false;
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
    this.order.remove(flow);
    flow.starts++;
    const factor = this.misses.has(flow.client) ? admissionFigures.refusedCostFactor : 1;
    flow.rank += factor * cost * this.flowsOfHost.get(flow.host)!;
    this.order.add(flow);
    return cost;
  }

  private open(client: unknown, { caller }: Call, cost: number): Flow<Call> {
    const host = hostOf(caller.call);
    const siblings = 1 + (this.flowsOfHost.get(host) ?? 0);
    this.flowsOfHost.set(host, siblings);
    const flow: Flow<Call> = {
      client,
      host,
      rank: this.last.rank + cost * siblings,
      queuePosition: -1,
      first: undefined,
      last: undefined,
      count: 0,
      starts: 0,
      paceMs: 0,
    };
    this.flows.set(client, flow);
    this.order.add(flow);
    return flow;
  }

  private close(flow: Flow<Call>): void {
    this.order.remove(flow);
    this.flows.delete(flow.client);
    const siblings = this.flowsOfHost.get(flow.host)! - 1;
    if (siblings === 0) this.flowsOfHost.delete(flow.host);
    else this.flowsOfHost.set(flow.host, siblings);
  }

  private append(call: Call, flow: Flow<Call>): void {
    call.link = { call, flow, starts: flow.starts, before: flow.last, after: undefined };
    if (flow.last === undefined) flow.first = call.link;
    else flow.last.after = call.link;
    flow.last = call.link;
    flow.count++;
    this.size++;
  }
}
