/**
 * What a member may do with its log, whose entries are in `memory`: replace, commit and apply them. Invariant: applied ≤ applying ≤
 * committed ≤ lastIndex.
 */
import { assert } from "../../base/assert.js";
import type { Index, Term } from "../../base/brand.js";
import type { MemoryLog } from "./log-store.js";
import { type Entry, EntryType, type Snapshot } from "./types.js";

/** Identifies an entry: two different entries never have the same term and index. */
export interface EntryId {
  readonly term: Term;
  readonly index: Index;
}

/** Consecutive entries of an append message. `prev` is the entry before the first of them. */
interface LogSlice {
  readonly prev: EntryId;
  readonly entries: readonly Entry[];
}

export class RaftLog {
  committed: Index;
  /**
   * A quorum has the entries up to here, so no leader will ever replace them. Above `committed` only while a leader holds the
   * next entry back (`RaftConfig.mayCommit`).
   */
  decided: Index = 0;
  /** Entries up to this index were handed out to be applied. */
  applying: Index;
  applied: Index;
  private applyingBytes = 0;
  /** True while the size limit allows no more entries to be handed out; `appliedTo` ends it. */
  private applyingPaused = false;

  constructor(
    readonly memory: MemoryLog,
    private readonly applyingBytesMax: number,
    private readonly shares: { readonly unsyncedBytesMax: number },
  ) {
    this.committed = memory.firstIndex() - 1;
    this.applying = this.committed;
    this.applied = this.committed;
  }

  firstIndex(): Index {
    return this.memory.firstIndex();
  }

  lastIndex(): Index {
    return this.memory.lastIndex();
  }

  last(): EntryId {
    const index = this.lastIndex();
    const term = this.term(index);
    assert(term !== undefined, "the term of the last entry is known");
    return { term, index };
  }

  /** The term at `index`; undefined if the entry was compacted or does not exist yet. */
  term(index: Index): Term | undefined {
    return this.memory.term(index);
  }

  /** The entry at an index from firstIndex to lastIndex. */
  entry(index: Index): Entry {
    return this.memory.entry(index);
  }

  /** True if a log that ends with `candidate` is at least as up to date as this one. Raft thesis, section 3.6.1. */
  isUpToDate(candidate: EntryId): boolean {
    const last = this.last();
    return candidate.term > last.term || (candidate.term === last.term && candidate.index >= last.index);
  }

  matches(id: EntryId): boolean {
    return this.term(id.index) === id.term;
  }

  /**
   * Appends a leader's entries if this log contains `prev`. They replace entries that conflict. Then commits up to
   * `commit`, but not past the last of these entries. Returns the last index that matches the leader's log, or
   * undefined if this log does not contain `prev`.
   */
  tryAppend({ prev, entries }: LogSlice, commit: Index): Index | undefined {
    if (!this.matches(prev)) return undefined;
    const lastNew = prev.index + entries.length;
    const conflict = this.findConflict(entries);
    if (conflict < entries.length) {
      assert(entries[conflict]!.index > this.committed, "a committed entry is never replaced");
      this.memory.add(entries, conflict);
    }
    this.commitTo(Math.min(commit, lastNew));
    return lastNew;
  }

  /** Position of the first of `entries` that the log does not contain; `entries.length` if it contains all. */
  private findConflict(entries: readonly Entry[]): number {
    let at = 0;
    while (at < entries.length && this.matches(entries[at]!)) at++;
    return at;
  }

  /** Appends entries that this member created as leader. */
  append(entries: readonly Entry[]): void {
    assert(entries[0]?.index === this.lastIndex() + 1, "a leader appends only at the end of its log");
    this.memory.add(entries);
  }

  /**
   * The best guess for the last index where this log agrees with another log, of which only the entry `id` is known.
   * It is the largest index up to `id.index` whose term is at most `id.term`. If the search first reaches an index
   * whose term is unknown here, it returns that index with term 0.
   */
  findConflictByTerm(id: EntryId): EntryId {
    for (let { index } = id; index > 0; index--) {
      const term = this.term(index);
      if (term === undefined) return { term: 0, index };
      if (term <= id.term) return { term, index };
    }
    return { term: 0, index: 0 };
  }

  /**
   * Entries from `low` on, up to `bytesMax` bytes but at least one if there is any. Undefined if `low` was compacted.
   */
  entriesFrom(low: Index, bytesMax: number): readonly Entry[] | undefined {
    if (low > this.lastIndex()) return [];
    return low < this.firstIndex() ? undefined : this.memory.entries(low, this.lastIndex() + 1, bytesMax);
  }

  commitTo(index: Index): void {
    if (index <= this.committed) return;
    assert(
      index <= this.lastIndex(),
      "a committed entry is in the log; if not, the log was damaged, truncated or lost",
    );
    this.committed = index;
  }

  /** Commits at a follower what the leader may not know to be committed yet (early-commit.ts). */
  commitEarly(index: Index): void {
    assert(index <= this.memory.durableIndex, "a follower counts its own copy only when it is durable");
    this.commitTo(index);
  }

  /**
   * Commits up to the last but one membership change. A leader appends a change only when the one before is committed, but a torn write can
   * keep both and lose the commit index. docs/internals/raft.md explains why elections rely on this.
   */
  commitEarlierConfChanges(): void {
    let earlier: Index = 0;
    for (let index = this.committed + 1; index <= this.lastIndex(); index++) {
      if (this.entry(index).type === EntryType.Normal) continue;
      this.commitTo(earlier);
      earlier = index;
    }
  }

  /** Notes that a quorum has the entries up to `index`, as far as they are in this log. */
  decideTo(index: Index): void {
    this.decided = Math.max(this.decided, Math.min(index, this.lastIndex()));
  }

  /**
   * A quorum has the entries up to `id`. Commits them if the entry there has that term (Raft thesis, section 3.6.2), up to the
   * first of this term that `mayCommit` refuses. Returns true if the followers should hear of it.
   */
  tryCommit(id: EntryId, mayCommit: ((entry: Entry) => boolean) | undefined): boolean {
    if (id.index <= this.committed || !this.matches(id)) return false;
    const before = Math.max(this.committed, this.decided);
    this.decideTo(id.index);
    let last = id.index;
    if (mayCommit !== undefined) {
      for (last = this.committed; last < id.index; last++) {
        const entry = this.entry(last + 1);
        if (entry.term === id.term && !mayCommit(entry)) break;
      }
    }
    const isNews = last > this.committed || id.index > before;
    this.commitTo(last);
    return isNews;
  }

  /** Notes that the store has applied everything up to `index`. `bytes` is the size of the entries handed out for it. */
  appliedTo(index: Index, bytes: number): void {
    assert(
      index >= this.applied && index <= this.committed,
      "the applied index only increases, up to the commit index",
    );
    this.applied = index;
    this.memory.noteApplied(index);
    this.applying = Math.max(this.applying, index);
    this.applyingBytes = Math.max(0, this.applyingBytes - bytes);
    this.applyingPaused = this.applyingBytes >= this.applyingBytesMax;
  }

  /** Notes that entries up to `index`, `bytes` in total, were handed out to be applied. */
  acceptApplying(index: Index, bytes: number): void {
    assert(index <= this.committed, "only committed entries are applied");
    this.applying = index;
    this.applyingBytes += bytes;
    // If entries remain, the size limit cut this page, and the next entry would exceed it.
    this.applyingPaused = this.applyingBytes >= this.applyingBytesMax || index < this.lastApplicableIndex();
  }

  hasNextCommitted(): boolean {
    // Apply nothing until the snapshot is installed.
    if (this.applyingPaused || this.memory.installing !== undefined) return false;
    return this.applying < this.lastApplicableIndex();
  }

  /** The next page of committed entries to apply. */
  nextCommitted(): readonly Entry[] {
    if (!this.hasNextCommitted()) return [];
    const high = this.lastApplicableIndex() + 1;
    return this.memory.entries(this.applying + 1, high, this.applyingBytesMax - this.applyingBytes);
  }

  /** A committed entry is durable on a quorum, so it need not be durable here. Only the bound on memory makes it wait. */
  private lastApplicableIndex(): Index {
    return this.mayOutrunDisk ? this.committed : Math.min(this.committed, this.memory.durableIndex);
  }

  private get mayOutrunDisk(): boolean {
    return this.memory.unsyncedBytes <= this.shares.unsyncedBytesMax;
  }

  /** The value of `HeartbeatResponse.received` at a follower in `term`. */
  receivedIn(term: Term): Index | undefined {
    if (this.memory.unsyncedBytes === 0 || !this.mayOutrunDisk || this.memory.installing !== undefined)
      return undefined;
    // An entry of this term came from its leader, so the log matches the leader's up to there.
    const last = this.last();
    return last.term === term ? last.index : this.committed;
  }

  /** Replaces the whole log by `snapshot`. */
  restore(snapshot: Snapshot): void {
    this.committed = snapshot.metadata.index;
    this.memory.restore(snapshot);
  }
}
