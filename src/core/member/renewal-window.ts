/**
 * Lets a leader whose quorum is far away renew leases without a round trip. There, a confirmation is too old on arrival to show that nobody
 * else leads (leader-leases.ts). But it still shows that nobody else has led for long, and that is enough.
 *
 * Claim: a quorum has responded to a request that this leader sent at time A. A keep-alive arrives at K ≤ A + W, and W is below the time E
 * that any member adds to each lease when it becomes the leader. Then no later leader ends the lease before K + TTL.
 *
 * 1. A later leader needs a vote from that quorum, so it is elected after A. No timer is part of this argument, so it also holds for a
 *    leadership transfer, an early election, and voters that restart.
 * 2. It finds no checkpoint from before the renewal: this leader has applied all entries of earlier terms, and a renewal waits until each
 *    checkpoint, even a proposed one, is taken back by a committed entry. So it counts to at least A + E + TTL ≥ K + TTL. A checkpoint from
 *    after the renewal, by any leader, is rounded up and counted from a later moment, so it gives no earlier deadline.
 * 3. It never moves that deadline back (lease-countdowns.ts). etcd does: a renewal there drops E, and a lease with two
 *    senders, one at each leader, would end early. So each member states its E when a link opens, the lowest one counts, and E is 0 for a
 *    member that states none or has no link.
 * 4. This leader renews no lease that has run out by its own clock, so it has proposed no expiry that the next one could commit.
 *
 * The window does not show that this leader's state is current. So it never answers that a lease is gone. A client's revocation in the own
 * log closes it until that is applied, and a leadership transfer closes it for the term. Only a revocation at a successor of which this
 * leader knows nothing can precede a renewal, by less than W. The holder loses no promise by that: a revocation can come at any time.
 *
 * Caveat: a member that is restarted with a lower E during a silent partition counts with its old one until its link times out.
 */
import type { Index } from "../../base/brand.js";
import { ownRequest } from "../apply/own-requests.js";
import { RequestField, requestFieldOf } from "../apply/raft-request.js";
import type { RaftNode } from "../raft/node.js";
import { type Entry, EntryType } from "../raft/types.js";

/** W as a share of E. A clock that is 15 % slow may measure W, and one that is 15 % fast E: 0.85 / 1.15, rounded down. */
const windowShare = 0.7;
/** The context of a ReadIndex request: a zero, with which none of reads.ts begins, and the time when it was sent. */
const contextBytes = 9;

export class RenewalWindow {
  /** W; 0 while the window is not used. */
  private lengthMs = 0;
  /** A. One of an earlier term stays valid. */
  private confirmedMs = Number.NEGATIVE_INFINITY;
  /** The last tick at which this member did not lead. */
  private followedMs = Number.NEGATIVE_INFINITY;
  /** See `LeaderLeases.isSure`. The host may have been suspended before `sinceMs`. */
  private clock = { originMs: Number.NaN, sinceMs: 0 };
  private scannedIndex: Index = 0;
  /** The last entry up to `scannedIndex` that may end a lease. */
  private revokeIndex: Index = 0;

  constructor(private readonly deps: { readonly raft: RaftNode; readonly applied: () => Index }) {}

  /** `extensionMs` is E. 0 closes the window, and stops its requests. */
  resize(extensionMs: number): void {
    this.lengthMs = windowShare * extensionMs;
  }

  noteClock(nowMs: number, originMs: number): void {
    if (originMs !== this.clock.originMs) this.clock = { originMs, sinceMs: nowMs };
  }

  /** Asks at each tick, and not through the ReadTable, where the reads of clients would wait for the answer. */
  tick(nowMs: number): void {
    const { raft } = this.deps;
    if (raft.state.role !== "leader") this.followedMs = nowMs;
    else if (this.lengthMs > 0) {
      const context = new Uint8Array(contextBytes);
      new DataView(context.buffer).setFloat64(1, nowMs);
      raft.readIndex(context);
    }
  }

  /** Takes the answer to any ReadIndex request. */
  confirm(context: Uint8Array): void {
    if (context.length !== contextBytes || context[0] !== 0) return;
    const askedMs = new DataView(context.buffer, context.byteOffset).getFloat64(1);
    this.confirmedMs = Math.max(this.confirmedMs, askedMs);
  }

  /** This leader has applied the first entry of its term. A quorum has accepted that entry, which is a confirmation too. */
  beginTerm(): void {
    this.confirmedMs = Math.max(this.confirmedMs, this.followedMs);
    this.scannedIndex = 0;
    this.revokeIndex = 0;
  }

  /** True if a keep-alive that arrived at `arrivedMs` may renew an existing lease now. Only for a leader, after `beginTerm`. */
  covers(arrivedMs: number): boolean {
    const { lengthMs, confirmedMs } = this;
    if (lengthMs === 0 || arrivedMs > confirmedMs + lengthMs) return false;
    return confirmedMs >= this.clock.sinceMs && !this.hasRevokeAhead();
  }

  /** True if a follower may have applied a revocation, and answered its client, before this leader. */
  private hasRevokeAhead(): boolean {
    const { log, commitBound } = this.deps.raft.state;
    const applied = this.deps.applied();
    for (let index = Math.max(this.scannedIndex, applied) + 1; index <= commitBound; index++) {
      if (mayEndLease(log.entry(index))) this.revokeIndex = index;
      this.scannedIndex = index;
    }
    return this.revokeIndex > applied;
  }
}

/** Requests that etcd lacks can replace the store, or carry the revocations of another cluster. */
function mayEndLease({ type, data }: Entry): boolean {
  if (type !== EntryType.Normal) return false;
  const field = requestFieldOf(data);
  return field === RequestField.LeaseRevoke || ownRequest(field) !== undefined;
}
