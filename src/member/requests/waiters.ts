/**
 * Requests that wait for an answer, each until its own deadline. Tickets are consecutive numbers, so a ring finds a waiter by its slot.
 * A Map would be slower here. It replaces its table again and again, and V8 keeps the old tables until a full collection, with all waiters
 * in them. So each small collection would copy waiters that nobody needs: four times as much, and a tenth of the time of a put.
 */
import { assert } from "../../base/assert.js";
import { Later } from "../../base/async/later.js";
import { tooManyRequests } from "../../base/etcd/errors.js";
import { limits } from "../../base/limits.js";

/** Names a waiter: the first is 1. */
export type WaitTicket = number;

export class Waiter<Value> extends Later<Value> {
  constructor(
    /** When it came, on the monotonic clock. */
    readonly startedMs: number,
    /** When it is given up, on the same clock. */
    readonly untilMs: number,
  ) {
    super();
  }
}

/** The ring doubles as often as needed: up to the requests that come while its oldest waits, or the bound. */
const ringSizeMin = 256;

export class WaitTable<Value, Item extends Waiter<Value> = Waiter<Value>> {
  /** The waiter with ticket t is at slot t modulo the size, from `first` to before `next`. */
  private ring: (Item | undefined)[] = new Array(ringSizeMin).fill(undefined);
  /** Waiters from before `first`, oldest first: a patient one can outlast a full ring of others. */
  private readonly overtaken = new Map<WaitTicket, Item>();
  private first: WaitTicket = 1;
  private next: WaitTicket = 1;
  private waiting = 0;
  /** No waiter is due before this time. Answered waiters are not taken out of it, so it may be too early. */
  private earliestMs = Number.POSITIVE_INFINITY;

  /** `stalledMs`: when a waiter is given up before its deadline, unless there is progress until then. */
  constructor(private readonly stalledMs: (item: Item) => number = () => Number.POSITIVE_INFINITY) {}

  get size(): number {
    return this.waiting;
  }

  /** The ticket that `add` will give next. */
  get nextTicket(): WaitTicket {
    return this.next;
  }

  /** Takes the next ticket. Errors: RequestTooManyRequests at the bound on memory. */
  add(item: Item): void {
    if (this.waiting >= limits.waitingRequestsMax) throw tooManyRequests;
    if (this.next - this.first >= limits.waitPlacesMax) {
      this.overtaken.set(this.first, this.get(this.first)!);
      this.clearSlot(this.first);
    }
    if (this.next - this.first === this.ring.length) this.resize(this.ring.length * 2);
    const slot = this.next++ % this.ring.length;
    this.waiting++;
    this.ring[slot] = item;
    this.earliestMs = Math.min(this.earliestMs, this.dueMs(item));
  }

  /** The waiter that came first. */
  get oldest(): Item | undefined {
    return this.get(this.overtaken.keys().next().value ?? this.first);
  }

  /** Returns undefined if no waiter has `ticket` any more. */
  get(ticket: WaitTicket): Item | undefined {
    if (ticket < this.first) return this.overtaken.get(ticket);
    return ticket < this.next ? this.ring[ticket % this.ring.length] : undefined;
  }

  /** The waiters that pass `test`, the oldest first. */
  filter(test: (item: Item) => boolean): Item[] {
    const items: Item[] = [];
    this.forEach((item) => {
      if (test(item)) items.push(item);
    });
    return items;
  }

  /** Returns the waiter that had `ticket`; undefined where none has it any more. */
  resolve(ticket: WaitTicket, value: Value): Item | undefined {
    const waiter = this.take(ticket);
    waiter?.resolve(value);
    return waiter;
  }

  /** Returns the waiter that had `ticket`; undefined where none has it any more. */
  reject(ticket: WaitTicket, error: unknown): Item | undefined {
    const waiter = this.take(ticket);
    waiter?.reject(error);
    return waiter;
  }

  /** Rejects all that are late or stalled, with `errorFor` each, and returns their tickets. */
  expire(nowMs: number, errorFor: (waiting: Item) => unknown): readonly WaitTicket[] {
    if (nowMs < this.earliestMs) return [];
    const expired: WaitTicket[] = [];
    this.earliestMs = Number.POSITIVE_INFINITY;
    this.forEach((item, ticket) => {
      const dueMs = this.dueMs(item);
      if (dueMs <= nowMs) {
        expired.push(ticket);
        this.reject(ticket, errorFor(item));
      } else if (dueMs < this.earliestMs) this.earliestMs = dueMs;
    });
    return expired;
  }

  rejectAll(error: unknown): void {
    while (this.waiting > 0) this.forEach((_item, ticket) => void this.reject(ticket, error));
  }

  private dueMs(item: Item): number {
    return Math.min(item.untilMs, this.stalledMs(item));
  }

  /** Oldest first. `visit` may add and remove waiters. */
  private forEach(visit: (item: Item, ticket: WaitTicket) => void): void {
    const { first, next } = this;
    for (const [ticket, item] of this.overtaken) if (ticket < first) visit(item, ticket);
    for (let ticket = first; ticket < next; ticket++) {
      const item = this.get(ticket);
      if (item !== undefined) visit(item, ticket);
    }
  }

  private take(ticket: WaitTicket): Item | undefined {
    const waiter = this.get(ticket);
    if (waiter === undefined) return undefined;
    this.waiting--;
    if (ticket < this.first) this.overtaken.delete(ticket);
    else this.clearSlot(ticket);
    return waiter;
  }

  private clearSlot(ticket: WaitTicket): void {
    const { ring } = this;
    ring[ticket % ring.length] = undefined;
    if (ticket !== this.first) return;
    while (this.first < this.next && ring[this.first % ring.length] === undefined) this.first++;
    if (this.waiting === 0 && ring.length > ringSizeMin * 64) this.resize(ringSizeMin);
  }

  private resize(size: number): void {
    const resized: (Item | undefined)[] = new Array(size).fill(undefined);
    assert(this.next - this.first <= size, "every waiter has a place");
    for (let ticket = this.first; ticket < this.next; ticket++) {
      resized[ticket % size] = this.ring[ticket % this.ring.length];
    }
    this.ring = resized;
  }
}
