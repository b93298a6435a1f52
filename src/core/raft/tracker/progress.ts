/**
 * What a leader knows about one member's log, and whether it may send to that member now.
 *
 * - probe: the leader does not know yet where the logs agree. It sends one append message per heartbeat until a response
 *   shows it.
 * - replicate: the logs agree up to `match`. The leader sends messages without waiting for responses, as far as the
 *   window allows.
 * - snapshot: the leader no longer has the entries that the member needs. It sends nothing until the member has a
 *   snapshot.
 *
 * Entries between `match` and `next` (both exclusive) are in flight. Invariant: match < next.
 *
 * A member whose disk is stalled acknowledges nothing, but says in its heartbeat responses what it has `received`. That ends a probe
 * and frees the window for more messages, so the member keeps up in memory.
 */
import { assert } from "../../../base/assert.js";
import type { Index } from "../../../base/brand.js";

export type ProgressState = "probe" | "replicate" | "snapshot";

export class Progress {
  match: Index = 0;
  /** The last `HeartbeatResponse.received` of the member; 0 before. A crash of the member can take it back. */
  private received: Index = 0;
  state: ProgressState = "probe";
  /** Index of the snapshot that was sent; 0 in all states but snapshot. */
  pendingSnapshot: Index = 0;
  /** The member responded since the last quorum check. Always true for the leader itself. */
  recentActive = false;
  /** The same for the time before that check. */
  private wasActive = false;
  /** The next append message must wait for the response to a heartbeat. */
  appendPaused = false;
  readonly inflights: Inflights;
  /** The highest commit index that was sent. It is lowered when the message may have been lost. */
  private sentCommit: Index = 0;
  /** The highest index that was announced to this member (early-commit.ts). */
  sentAnnounced: Index = 0;
  /** False if the member's last acknowledgement shows that it does not understand announcements. */
  commitsEarly = true;
  /** The commit index at the last tick, and the ticks since the member last responded while it had that much on disk. */
  private readonly pace = { dueIndex: 0, lateTicks: 0 };

  constructor(
    public next: Index,
    public isLearner: boolean,
    private readonly limits: InflightLimits,
  ) {
    this.inflights = new Inflights(limits);
  }

  /** True while no append message may be sent. A response from the member ends the pause. */
  get paused(): boolean {
    return this.state === "snapshot" || this.appendPaused;
  }

  /** True if the member responded since the quorum check before the last one. It is still true just after a check. */
  get isActive(): boolean {
    return this.recentActive || this.wasActive;
  }

  /**
   * True for a voter that keeps up. One that lags or is silent gains nothing by an announcement, and reads would wait for it. After one
   * tick, the response to that tick's heartbeat is still on its way.
   */
  get getsAnnouncements(): boolean {
    return this.state === "replicate" && !this.isLearner && this.pace.lateTicks <= 1;
  }

  noteTick(committed: Index): void {
    this.pace.dueIndex = committed;
    this.pace.lateTicks++;
  }

  /** The member has responded. Call it after `acknowledge`. */
  noteResponse(): void {
    this.recentActive = true;
    if (this.match >= this.pace.dueIndex) this.pace.lateTicks = 0;
  }

  /** The quorum was checked. The next check counts only later responses. */
  noteQuorumCheck(): void {
    this.wasActive = this.recentActive;
    this.recentActive = false;
  }

  /**
   * A copy for a configuration that is still being checked. The copy shares the window of in-flight messages, so only
   * one of the two may be used afterwards.
   */
  copy(): Progress {
    const copied = new Progress(this.next, this.isLearner, this.limits);
    Object.assign(copied, this);
    return copied;
  }

  becomeProbe(): void {
    // The member may already have the snapshot, so start to probe after it.
    const base = this.state === "snapshot" ? Math.max(this.match, this.pendingSnapshot) : this.match;
    this.enter("probe");
    this.next = Math.max(base, this.received) + 1;
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
  }

  becomeReplicate(): void {
    this.enter("replicate");
    this.next = Math.max(this.match, this.received) + 1;
  }

  noteReceived(index: Index): void {
    this.received = index;
    if (index <= this.match) return;
    if (this.state === "probe") this.becomeReplicate();
    else this.inflights.noteReceived(index);
  }

  becomeSnapshot(index: Index): void {
    this.enter("snapshot");
    this.pendingSnapshot = index;
    this.next = index + 1;
    this.sentCommit = index;
  }

  private enter(state: ProgressState): void {
    this.appendPaused = false;
    this.pendingSnapshot = 0;
    this.sentAnnounced = 0;
    this.state = state;
    this.inflights.reset();
  }

  /** Notes that one message with `count` entries from `next` on and `bytes` of data was sent. */
  sentEntries(count: number, bytes: number): void {
    assert(this.state !== "snapshot", "no entries are sent while a snapshot is pending");
    assert(this.match < this.next, "only entries that the member has not acknowledged are in flight");
    if (this.state === "probe") {
      if (count > 0) this.appendPaused = true;
      return;
    }
    if (count > 0) {
      this.next += count;
      this.inflights.add(this.next - 1, bytes);
    }
    // After a message that fills the window, or one sent while it is full, wait for a response.
    this.appendPaused = this.inflights.full;
  }

  /** True if sending `commit` could advance the member's commit index, because it has entries above `sentCommit`. */
  canAdvanceCommit(commit: Index): boolean {
    return commit > this.sentCommit && this.sentCommit < this.next - 1;
  }

  sentCommitIndex(commit: Index): void {
    this.sentCommit = commit;
  }

  /** Notes that the member has everything up to `index`. Returns false if this was known before. */
  acknowledge(index: Index): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.appendPaused = false;
    return true;
  }

  /**
   * Handles the rejection of an append message whose entries followed index `rejected`. The logs agree at most up to
   * `hint`. Returns false if the response is outdated, because messages can be duplicated and reordered.
   */
  retreat(rejected: Index, hint: Index): boolean {
    if (this.state === "replicate") {
      if (rejected <= this.match) return false;
      this.received = Math.min(this.received, hint);
      this.next = this.match + 1;
    } else {
      // Only one probe is in flight at a time, so a current rejection is about the entry before `next`.
      if (this.next - 1 !== rejected) return false;
      this.received = Math.min(this.received, hint);
      this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1);
      this.appendPaused = false;
    }
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
    return true;
  }
}

export interface InflightLimits {
  readonly messagesMax: number;
  readonly unreceivedBytesMax?: number | undefined;
  /** Infinity for no limit. */
  readonly shares: { readonly inflightBytesMax: number };
}

/**
 * The window of append messages that were sent to a follower but not acknowledged yet. The limit on messages is strict. The limits on
 * bytes are soft: the last message may exceed them.
 *
 * Example with at most 3 messages: after add 5, add 9 and add 12 the window is full. An acknowledgement of 9 frees the
 * first two. A message that the follower has received and not yet synced counts only toward `inflightBytesMax`.
 */
class Inflights {
  /** The last index and the size of each message in flight, in ascending order. */
  private sent: { readonly index: Index; readonly bytes: number }[] = [];
  private usedBytes = 0;
  /** How many of the first messages the follower has received. */
  private receivedCount = 0;
  private unreceivedBytes = 0;

  constructor(private readonly limits: InflightLimits) {}

  get count(): number {
    return this.sent.length;
  }

  get bytes(): number {
    return this.usedBytes;
  }

  get full(): boolean {
    return (
      this.sent.length - this.receivedCount >= this.limits.messagesMax ||
      this.unreceivedBytes >= (this.limits.unreceivedBytesMax ?? Number.POSITIVE_INFINITY) ||
      this.usedBytes >= this.limits.shares.inflightBytesMax
    );
  }

  /** Adds a sent message with entries up to `index` and `bytes` of data. Call it with ascending indexes. */
  add(index: Index, bytes: number): void {
    assert(!this.full, "no message is added to a full window");
    this.sent.push({ index, bytes });
    this.usedBytes += bytes;
    this.unreceivedBytes += bytes;
  }

  /** Removes the messages up to `index`, because their entries were acknowledged. */
  freeUpTo(index: Index): void {
    const { sent } = this;
    this.noteReceived(index);
    let count = 0;
    while (count < sent.length && sent[count]!.index <= index) this.usedBytes -= sent[count++]!.bytes;
    this.receivedCount -= count;
    sent.copyWithin(0, count);
    sent.length -= count;
  }

  /** The follower has the entries up to `index` in memory. */
  noteReceived(index: Index): void {
    const { sent } = this;
    while (this.receivedCount < sent.length && sent[this.receivedCount]!.index <= index)
      this.unreceivedBytes -= sent[this.receivedCount++]!.bytes;
  }

  reset(): void {
    this.sent = [];
    this.usedBytes = 0;
    this.receivedCount = 0;
    this.unreceivedBytes = 0;
  }
}
