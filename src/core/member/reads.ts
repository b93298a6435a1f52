/**
 * Linearizable reads (Raft thesis section 6.4). A read waits until a quorum has confirmed the leader after the read
 * arrived, then until this member has applied everything that was committed at that time.
 *
 *   waiting ──begin──▶ asking ──confirm(index)──▶ confirmed ──applied ≥ index──▶ ready
 *
 * A ReadIndex request serves all reads that waited when it was sent; later reads share the next one, which is sent when the answer
 * has come or is overdue. An overdue answer still counts, or no read would finish over a long round trip. Each request has its own
 * context, because its answer says nothing about reads that arrived after it was sent (etcd-io/etcd #20418).
 *
 * Example: read 1 is sent in request A. A is overdue, and read 2 is sent in B. The answer to A confirms read 1, that to B both.
 */
import { assert } from "../../base/assert.js";
import type { Index, MemberId, Term } from "../../base/brand.js";
import { equalBytes } from "../../base/bytes.js";
import { ProtoWriter } from "../../base/protobuf/protowire.js";
import type { AppliedPosition } from "../ports/revision-store.js";
import type { ReadTicket } from "./events.js";

/** Requests whose answers still count: those of four election timeouts. No leader lasts with such a round trip. */
export const readIndexRequestsMax = 8;

interface ReadIndexRequest {
  readonly context: Uint8Array;
  /** The reads that arrived between the request before and this one. */
  tickets: readonly ReadTicket[];
}

export class ReadTable {
  private waiting: ReadTicket[] = [];
  /** The requests without an answer, oldest first. The first one has reads. */
  private readonly asking: ReadIndexRequest[] = [];
  /** Age of the newest of them. */
  private ticksWaited = 0;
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
    for (const request of this.asking) request.tickets = restOf(request.tickets);
    this.dropUnneeded();
    this.confirmed = this.confirmed
      .map((group) => ({ ...group, tickets: restOf(group.tickets) }))
      .filter((group) => group.tickets.length > 0);
  }

  /** True if reads wait, and no ReadIndex request is under way or the newest is overdue. */
  get canBegin(): boolean {
    return this.asking.length === 0 ? this.waiting.length > 0 : this.ticksWaited >= this.options.retryTicks;
  }

  /** Begins a ReadIndex request for all reads that wait now, and returns its context. */
  begin(): Uint8Array {
    assert(this.canBegin, "a ReadIndex request follows another one only if that is overdue");
    const { asking } = this;
    if (asking.length > 0) this.repeated++;
    const context = this.freshContext();
    asking.push({ context, tickets: this.waiting });
    this.waiting = [];
    this.ticksWaited = 0;
    if (asking.length > readIndexRequestsMax) {
      const { tickets } = asking.shift()!;
      asking[0]!.tickets = tickets.concat(asking[0]!.tickets);
    }
    return context;
  }

  /** The leader has changed, so no answer will come: all reads wait for the next request. */
  forgetRequests(): void {
    this.waiting = this.asking
      .splice(0)
      .flatMap(({ tickets }) => tickets)
      .concat(this.waiting);
  }

  tick(): void {
    if (this.asking.length > 0) this.ticksWaited++;
  }

  /**
   * The leader of `term` has answered a ReadIndex request. That confirms the reads of all earlier requests too. It may answer again with a
   * lower index (raft/leader-reads.ts).
   */
  confirm(context: Uint8Array, index: Index, term: Term): void {
    for (const group of this.confirmed)
      if (equalBytes(group.context, context)) group.index = Math.min(group.index, index);
    const at = this.asking.findIndex((request) => equalBytes(request.context, context));
    const answered = this.asking.splice(0, at + 1);
    for (const { tickets } of answered)
      this.confirmed.push({ context: answered[at]!.context, index, term, tickets });
    this.dropUnneeded();
  }

  get hasConfirmed(): boolean {
    return this.confirmed.length > 0;
  }

  /**
   * Moves reads whose index is applied to `ready`. An announced index (raft/early-commit.ts) can be lost with its leader, and the log may
   * never get so long again. So an entry of a later term releases a read too: all that the old leader committed stands before it.
   */
  release(applied: AppliedPosition, ready: ReadTicket[]): void {
    const still: typeof this.confirmed = [];
    for (const group of this.confirmed) {
      if (group.index <= applied.index || group.term < applied.term)
        for (const ticket of group.tickets) ready.push(ticket);
      else still.push(group);
    }
    this.confirmed = still;
  }

  /** New reads must not wait for the answer to a request that serves nobody. */
  private dropUnneeded(): void {
    while (this.asking[0]?.tickets.length === 0) this.asking.shift();
  }

  private freshContext(): Uint8Array {
    this.attempt++;
    const writer = new ProtoWriter(32);
    writer.bigField(1, this.options.id).int64Field(2, this.options.incarnation).int64Field(3, this.attempt);
    return writer.finish();
  }
}
