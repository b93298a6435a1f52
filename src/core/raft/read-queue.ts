/**
 * Linearizable reads that wait for confirmation on the leader. Raft thesis, section 6.4.
 *
 * Each read stores `RaftState.commitBound` at its arrival. It may be answered once a quorum has confirmed, after the arrival,
 * that this member is still the leader. Each heartbeat carries the position of the last waiting read as its context.
 * Positions are never reused within a term, and responses from other terms are ignored. So the response to an older
 * heartbeat cannot confirm a newer read.
 *
 * Example: reads 1 and 2 wait, and a heartbeat with context 2 is sent. Read 3 arrives, and a second heartbeat carries
 * context 3. Responses with context 2 from a quorum confirm reads 1 and 2, but not 3.
 */
import type { Index, MemberId } from "../../base/brand.js";
import { emptyBytes } from "../../base/bytes.js";
import { limits } from "../../base/limits.js";
import type { ReadIndexMessage } from "./message.js";
import { type JointVoters, jointCommittedIndex } from "./quorum.js";

export interface PendingRead {
  readonly request: ReadIndexMessage;
  readonly index: Index;
}

export class ReadQueue {
  private acknowledged = new Map<MemberId, number>();
  private unconfirmed: PendingRead[] = [];
  private confirmedPosition = 0;
  /** Reads that arrived before the leader's first commit of its term; until then its commit index may be outdated. */
  private postponed: ReadIndexMessage[] = [];

  /** Drops all reads, as at the start of a term. The requesters must repeat them. */
  reset(): void {
    this.acknowledged = new Map();
    this.unconfirmed = [];
    this.confirmedPosition = 0;
    this.postponed = [];
  }

  /** Returns false and drops the read when too many wait already. The requester must repeat it. */
  postpone(request: ReadIndexMessage): boolean {
    if (this.postponed.length >= limits.pendingReadsMax) return false;
    this.postponed.push(request);
    return true;
  }

  takePostponed(): readonly ReadIndexMessage[] {
    if (this.postponed.length === 0) return [];
    const taken = this.postponed;
    this.postponed = [];
    return taken;
  }

  /** Returns false and drops the read when too many wait already. The requester must repeat it. */
  add(request: ReadIndexMessage, index: Index): boolean {
    if (this.unconfirmed.length >= limits.pendingReadsMax) return false;
    this.unconfirmed.push({ request, index });
    return true;
  }

  /** Context for a heartbeat whose responses confirm all reads that wait now; empty when no read waits. */
  heartbeatContext(): Uint8Array {
    if (this.unconfirmed.length === 0) return emptyBytes;
    const context = new Uint8Array(8);
    const view = new DataView(context.buffer);
    const position = this.confirmedPosition + this.unconfirmed.length;
    view.setUint32(0, position >>> 0, true);
    view.setUint32(4, Math.floor(position / 0x1_0000_0000), true);
    return context;
  }

  /** Records that `from` responded to the heartbeat with `context`. Unknown contexts are ignored. */
  acknowledge(from: MemberId, context: Uint8Array): void {
    if (context.length !== 8) return;
    const view = new DataView(context.buffer, context.byteOffset, 8);
    const position = view.getUint32(0, true) + view.getUint32(4, true) * 0x1_0000_0000;
    if (position > this.confirmedPosition + this.unconfirmed.length) return;
    this.acknowledged.set(from, Math.max(this.acknowledged.get(from) ?? 0, position));
  }

  /** Removes and returns the reads that a quorum of `config` has confirmed, in the order of their arrival. */
  takeConfirmed(config: JointVoters): readonly PendingRead[] {
    const position = jointCommittedIndex(config, (id) => this.acknowledged.get(id));
    if (!Number.isFinite(position) || position <= this.confirmedPosition) return [];
    const confirmed = this.unconfirmed.splice(0, position - this.confirmedPosition);
    this.confirmedPosition = position;
    return confirmed;
  }
}
