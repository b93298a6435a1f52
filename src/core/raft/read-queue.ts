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
 *
 * The same holds for what a response reports about the follower's disk: it counts for reads 1 and 2, but not for 3.
 */
import type { Index, MemberId } from "../../base/brand.js";
import { emptyBytes } from "../../base/bytes.js";
import { limits } from "../../base/limits.js";
import type { ReadIndexMessage } from "./message.js";
import { type JointVoters, jointCommittedIndex } from "./quorum.js";

export interface PendingRead {
  readonly request: ReadIndexMessage;
  readonly position: number;
  index: Index;
}

/** A member's response to the heartbeat with the highest position. */
interface Acknowledgement {
  readonly position: number;
  readonly durable: Index | undefined;
}

export class ReadQueue {
  private acknowledged = new Map<MemberId, Acknowledgement>();
  private unconfirmed: PendingRead[] = [];
  /** Reads that were answered with an index above the commit index, which a later response may lower. */
  private answered: PendingRead[] = [];
  private lastPosition = 0;
  /** Reads that arrived before the leader's first commit of its term; until then its commit index may be outdated. */
  private postponed: ReadIndexMessage[] = [];

  /** Drops all reads, as at the start of a term. The requesters must repeat them. */
  reset(): void {
    this.acknowledged = new Map();
    this.unconfirmed = [];
    this.answered = [];
    this.lastPosition = 0;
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
    this.unconfirmed.push(this.number(request, index));
    return true;
  }

  /** Gives a read that has just arrived its position. */
  number(request: ReadIndexMessage, index: Index): PendingRead {
    return { request, index, position: ++this.lastPosition };
  }

  /** Keeps the read until its index is committed. If there are too many, it stays with the answer that it has. */
  noteAnswered(read: PendingRead, committed: Index): void {
    if (read.index > committed && this.answeredAbove(committed).length < limits.pendingReadsMax)
      this.answered.push(read);
  }

  /** Returns the answered reads that still wait for a commit, and forgets the others. */
  answeredAbove(committed: Index): readonly PendingRead[] {
    if (this.answered.length > 0) this.answered = this.answered.filter(({ index }) => index > committed);
    return this.answered;
  }

  /** What member `id` has reported about its disk after `read` began, if anything. */
  durableAt(id: MemberId, { request, position }: PendingRead): Index | undefined {
    if (id === request.from) return request.durable;
    const last = this.acknowledged.get(id);
    return last !== undefined && last.position >= position ? last.durable : undefined;
  }

  /** Context for a heartbeat whose responses confirm all reads that wait now; empty when no read waits. */
  heartbeatContext(): Uint8Array {
    if (this.unconfirmed.length === 0 && this.answered.length === 0) return emptyBytes;
    const context = new Uint8Array(8);
    const view = new DataView(context.buffer);
    const position = this.lastPosition;
    view.setUint32(0, position >>> 0, true);
    view.setUint32(4, Math.floor(position / 0x1_0000_0000), true);
    return context;
  }

  /** Records that `from` responded to the heartbeat with `context`. Unknown contexts are ignored. */
  acknowledge(from: MemberId, context: Uint8Array, durable?: Index): void {
    if (context.length !== 8) return;
    const view = new DataView(context.buffer, context.byteOffset, 8);
    const position = view.getUint32(0, true) + view.getUint32(4, true) * 0x1_0000_0000;
    if (position > this.lastPosition || position <= (this.acknowledged.get(from)?.position ?? 0)) return;
    this.acknowledged.set(from, { position, durable });
  }

  /** Removes and returns the reads that a quorum of `config` has confirmed, in the order of their arrival. */
  takeConfirmed(config: JointVoters): readonly PendingRead[] {
    const position = jointCommittedIndex(config, (id) => this.acknowledged.get(id)?.position);
    if (!Number.isFinite(position)) return [];
    const count = this.unconfirmed.findIndex((read) => read.position > position);
    return this.unconfirmed.splice(0, count < 0 ? this.unconfirmed.length : count);
  }
}
