/**
 * The order in which waiting work is served (self-clocked fair queueing). Hosts get equal shares of the cost, the clients of a host divide
 * its share (client.ts), and the items of one client keep their order.
 *
 * Example: A and B have many items waiting, which cost 5 and 1. So B starts five for each of A. C has used nothing lately, and its item
 * is among the next. Its second one waits until the others have had as much.
 */
import { assert } from "../base/assert.js";
import { MinHeap } from "../base/collections/min-heap.js";
import { clientOf, hostOf, type Origin } from "./client.js";

export interface Link<Item> {
  readonly item: Item;
  readonly flow: Flow<Item>;
  /** `flow.starts` at its arrival. */
  readonly starts: number;
  before: Link<Item> | undefined;
  after: Link<Item> | undefined;
}

/** The items of one client. An empty flow stays until it is first, so that it is not taken for a light one. */
export interface Flow<Item> {
  readonly client: unknown;
  readonly host: string;
  /** The cost that each host may have had before this client is served again. */
  rank: number;
  queuePosition: number;
  first: Link<Item> | undefined;
  last: Link<Item> | undefined;
  count: number;
  starts: number;
  /** The time between two starts, for an owner that predicts waits. */
  paceMs: number;
}

export class FairQueue<Item> {
  size = 0;
  /** The flow of each client. */
  readonly flows = new Map<unknown, Flow<Item>>();
  private readonly flowsOfHost = new Map<string, number>();
  private readonly order = new MinHeap<Flow<Item>>();
  private servedRank = 0;

  /** `cost`: as of `open`. */
  push(origin: Origin | undefined, item: Item, cost = 1): void {
    const client = clientOf(origin);
    this.append(this.flows.get(client) ?? this.open(client, hostOf(origin), cost), item);
  }

  /** Takes the next item, where each costs 1. */
  shift(): Item | undefined {
    const link = this.next();
    if (link === undefined) return undefined;
    this.take(link);
    this.charge(link.flow, 1);
    // Without a rival, no client has a debt.
    if (this.size === 0) this.next();
    return link.item;
  }

  /** The first item of a new client waits as if that had just started one of this `cost`. */
  open(client: unknown, host: string, cost: number): Flow<Item> {
    const siblings = 1 + (this.flowsOfHost.get(host) ?? 0);
    this.flowsOfHost.set(host, siblings);
    const flow: Flow<Item> = {
      client,
      host,
      rank: this.servedRank + cost * siblings,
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

  append(flow: Flow<Item>, item: Item): Link<Item> {
    const link = { item, flow, starts: flow.starts, before: flow.last, after: undefined };
    if (flow.last === undefined) flow.first = link;
    else flow.last.after = link;
    flow.last = link;
    flow.count++;
    this.size++;
    return link;
  }

  /** The item to serve next. Forgets the empty flows before it. */
  next(): Link<Item> | undefined {
    for (let flow = this.order.first; flow !== undefined; flow = this.order.first) {
      if (flow.first !== undefined) return flow.first;
      this.reach(flow);
      this.close(flow);
    }
    assert(this.size === 0, "each waiting item has a flow");
    return undefined;
  }

  /** Removes the result of `next`, to serve it. */
  take(link: Link<Item>): void {
    this.reach(link.flow);
    this.remove(link);
  }

  remove(link: Link<Item>): void {
    const { flow, before, after } = link;
    if (before === undefined) flow.first = after;
    else before.after = after;
    if (after === undefined) flow.last = before;
    else after.before = before;
    // An old link must not keep young ones alive.
    link.after = undefined;
    flow.count--;
    this.size--;
  }

  /** An item of `flow` has started. */
  charge(flow: Flow<Item>, cost: number): void {
    this.order.remove(flow);
    flow.starts++;
    flow.rank += cost * this.flowsOfHost.get(flow.host)!;
    this.order.add(flow);
  }

  private reach({ rank }: Flow<Item>): void {
    assert(rank >= this.servedRank, "flows are served in the order of their ranks");
    this.servedRank = rank;
  }

  private close(flow: Flow<Item>): void {
    this.order.remove(flow);
    this.flows.delete(flow.client);
    const siblings = this.flowsOfHost.get(flow.host)! - 1;
    if (siblings === 0) this.flowsOfHost.delete(flow.host);
    else this.flowsOfHost.set(flow.host, siblings);
  }
}
