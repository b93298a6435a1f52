/** Decides what a member compacts by itself (--auto-compaction-mode, --auto-compaction-retention). */
import type { Revision } from "../../base/brand.js";
import type { Gaps } from "../mvcc/gaps.js";

/** The store's revision at a time. */
export interface RevisionSample {
  readonly revision: Revision;
  readonly gaps: Gaps;
  /** The time on the monotonic clock. */
  readonly nowMs: number;
}

export interface Retention {
  /** Time between two calls of `look`, and before the first. */
  readonly lookIntervalMs: number;
  /**
   * Returns the revision to compact to now, if any; again at the next look until `compacted` was called for it. Followers
   * call it too, so that they know the history when they lead.
   */
  look(sight: RevisionSample): Revision | undefined;
  /** `revision`, which `look` returned, is compacted; another member may have done it. */
  compacted(revision: Revision, nowMs: number): void;
}

/**
 * Keeps the history of a period (--auto-compaction-mode periodic), as etcd does. It notes the revision ten times in
 * each period, or in each hour where the period is longer, and compacts to the oldest note.
 *
 * Example, 10 hours to keep: a note every 6 minutes. After 10 hours it compacts to the revision at the start, and from
 * then on once an hour. With 10 minutes to keep: a note every minute, a compaction every 10.
 */
const compactIntervalMsMax = 3_600_000;
const looksPerCompaction = 10;

export class KeepPeriod implements Retention {
  readonly lookIntervalMs: number;
  private readonly compactIntervalMs: number;
  /** One revision for each look, oldest first: those of one period. */
  private readonly notes: Revision[];
  private readonly notesMax: number;
  private last: Revision = 0;
  /** When the next compaction is due; the first one after a whole period. */
  private nextMs: number;

  constructor(periodMs: number, start: Omit<RevisionSample, "gaps">) {
    this.compactIntervalMs = Math.min(periodMs, compactIntervalMsMax);
    this.lookIntervalMs = this.compactIntervalMs / looksPerCompaction;
    this.notesMax = 1 + Math.floor((looksPerCompaction * periodMs) / this.compactIntervalMs);
    this.notes = [start.revision];
    this.nextMs = start.nowMs + periodMs;
  }

  look({ revision, nowMs }: Omit<RevisionSample, "gaps">): Revision | undefined {
    const oldest = this.notes[0]!;
    this.notes.push(revision);
    if (this.notes.length > this.notesMax) this.notes.shift();
    // A timer that fires a little early must not delay the compaction by a whole interval.
    const isTime = nowMs + this.lookIntervalMs / 2 >= this.nextMs;
    return isTime && oldest !== this.last ? oldest : undefined;
  }

  compacted(revision: Revision, nowMs: number): void {
    this.last = revision;
    this.nextMs = nowMs + this.compactIntervalMs;
  }
}

/**
 * Keeps a number of revisions (--auto-compaction-mode revision); those that a failover skipped do not count.
 * Looks every five minutes, as etcd does.
 */
export class KeepRevisions implements Retention {
  readonly lookIntervalMs = 300_000;
  private last: Revision = 0;

  constructor(private readonly revisions: number) {}

  look({ revision, gaps }: RevisionSample): Revision | undefined {
    const due = gaps.writesBack(revision, this.revisions);
    return due <= 0 || due === this.last ? undefined : due;
  }

  compacted(revision: Revision): void {
    this.last = revision;
  }
}
