/**
 * Linearizable reads (Raft thesis section 6.4). A read waits until a quorum has confirmed the leader after the read
 * arrived, then until this member has applied everything that was committed at that time.
 *
 *   waiting ──begin──▶ asking ──confirm(index)──▶ confirmed ──applied ≥ index──▶ ready
 *
 * One ReadIndex request is under way at a time and serves all reads that waited when it was asked; later reads share the next
 * one. A repeated ReadIndex request has a new context, because an answer to the first attempt may come from a leader that was
 * deposed since (etcd-io/etcd #20418).
 */
import type { Index, MemberId, Term } from "../../base/brand.js";
import { equalBytes } from "../../base/bytes.js";
import { ProtoWriter } from "../../base/protowire.js";
import type { AppliedPosition } from "../ports/revision-store.js";
import type { ReadTicket } from "./events.js";

interface ReadIndexRequest {
  readonly context: Uint8Array;
  readonly tickets: readonly ReadTicket[];
  ticksWaited: number;
}

export class ReadTable {
  private waiting: ReadTicket[] = [];
  private asking: ReadIndexRequest | undefined;
  private confirmed: {
    readonly context: Uint8Array;
    index: Index;
    readonly term: Term;
    readonly tickets: readonly ReadTicket[];
  }[] = [];
  private attempt = 0;
  /** ReadIndex requests that were asked again, because no answer came. */
  repeated = 0;

  /** `retryTicks`: ticks after which a ReadIndex request is repeated. `incarnation`: another number at each start. */
  constructor(
    private readonly options: {
      readonly id: MemberId;
      readonly incarnation: number;
      readonly retryTicks: number;
    },
  ) {}

  add(ticket: ReadTicket): void {
    this.waiting.push(ticket);
  }

  /** Forgets reads whose callers gave up. While there is no leader, they would gather without limit. */
  abandon(tickets: readonly ReadTicket[]): void {
    if (tickets.length === 0) return;
    const gone = new Set(tickets);
    const restOf = (some: readonly ReadTicket[]): ReadTicket[] => some.filter((ticket) => !gone.has(ticket));
    this.waiting = restOf(this.waiting);
    if (this.asking !== undefined) this.asking = { ...this.asking, tickets: restOf(this.asking.tickets) };
    this.confirmed = this.confirmed
      .map((group) => ({ ...group, tickets: restOf(group.tickets) }))
      .filter((group) => group.tickets.length > 0);
  }

  /** True where reads wait and no ReadIndex request is under way. */
  get canBegin(): boolean {
    return this.asking === undefined && this.waiting.length > 0;
  }

  /** Begins a ReadIndex request for all reads that wait now, and returns its context. */
  begin(): Uint8Array {
    const context = this.freshContext();
    this.asking = { context, tickets: this.waiting, ticksWaited: 0 };
    this.waiting = [];
    return context;
  }

  /** The ReadIndex request may be lost: its reads wait for the next one. */
  forgetQuestion(): void {
    if (this.asking === undefined) return;
    this.waiting = this.asking.tickets.concat(this.waiting);
    this.asking = undefined;
  }

  tick(): void {
    if (this.asking === undefined || ++this.asking.ticksWaited < this.options.retryTicks) return;
    this.repeated++;
    this.forgetQuestion();
  }

  /** The leader of `term` has answered a ReadIndex request. It may answer again with a lower index (raft/leader-reads.ts). */
  confirm(context: Uint8Array, index: Index, term: Term): void {
    if (this.asking !== undefined && equalBytes(this.asking.context, context)) {
      this.confirmed.push({ context: this.asking.context, index, term, tickets: this.asking.tickets });
      this.asking = undefined;
      return;
    }
    const group = this.confirmed.find((each) => equalBytes(each.context, context));
    if (group !== undefined) group.index = Math.min(group.index, index);
  }

  /**
   * Moves reads whose index is applied to `ready`. An announced index (raft/early-commit.ts) can be lost with its leader, and the log may
   * never get so long again. So an entry of a later term releases a read too: all that the old leader committed stands before it.
   */
  release(applied: AppliedPosition, ready: ReadTicket[]): void {
    if (this.confirmed.length === 0) return;
    const still: typeof this.confirmed = [];
    for (const group of this.confirmed) {
      if (group.index <= applied.index || group.term < applied.term)
        for (const ticket of group.tickets) ready.push(ticket);
      else still.push(group);
    }
    this.confirmed = still;
  }

  private freshContext(): Uint8Array {
    this.attempt++;
    const writer = new ProtoWriter(32);
    writer.bigField(1, this.options.id).int64Field(2, this.options.incarnation).int64Field(3, this.attempt);
    return writer.finish();
  }
}
