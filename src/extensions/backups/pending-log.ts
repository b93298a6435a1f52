/**
 * The part of the log that is not archived yet. A turn with a write only notes its time here. The entries are read later from the log in
 * memory, and encoded in small steps. Their times stay until they are stored, so after a failed write the same batches can be made again.
 */

import type { EpochMs, Index, Revision } from "../../base/brand.js";
import type { HashResult } from "../../core/mvcc/compaction-hash.js";
import type { Entry } from "../../core/raft/types.js";
import type { LagCause } from "./lag-cause.js";
import { archiveLimits } from "./limits.js";
import { AdvisedFailure } from "./problem.js";
import type { LogChunk } from "./storage/archive-writer.js";
import { type EntryId, encodeBatch, idOf } from "./storage/segment-format.js";

export interface TimePoint {
  readonly index: Index;
  readonly revision: Revision;
  readonly timeMs: EpochMs;
  /** `timeMs` on the monotonic clock. */
  readonly notedMs: number;
  /** The entries after `previousIndex` were committed at `earliestMs` or later. */
  readonly previousIndex: Index;
  readonly earliestMs: EpochMs;
  /** Set if a quorum has confirmed that nothing was written between the time point before and this one. */
  readonly isQuiet?: true;
  /** The hash of the keys at the previous time point, or earlier. */
  readonly hash?: HashResult | undefined;
}

export interface AppliedEntries {
  /** See MemberCore.appliedEntries. */
  appliedEntries(after: Index, last: Index, bytesMax: number): readonly Entry[] | undefined;
}

export class PendingLog {
  /** The chunk that is encoded already, if any. */
  chunk: LogChunk | undefined;
  private readonly timePoints: TimePoint[] = [];
  /** The first of them, which `chunk` covers. */
  private encodedCount = 0;

  constructor(
    private readonly log: AppliedEntries,
    private readonly lagCause: Pick<LagCause, "explain">,
  ) {}

  get oldest(): TimePoint | undefined {
    return this.timePoints[0];
  }

  add(timePoint: TimePoint): void {
    const { timePoints } = this;
    const newest = timePoints.length > this.encodedCount ? timePoints.at(-1) : undefined;
    // While the archive is slow, the newest time points are joined.
    const isFull = timePoints.length >= archiveLimits.timePointsMax;
    const mayJoin = newest !== undefined && newest.hash === undefined && timePoint.hash === undefined;
    if (mayJoin && (isFull || newest.timeMs === timePoint.timeMs)) {
      const { previousIndex, earliestMs } = newest;
      timePoints[timePoints.length - 1] = { ...timePoint, previousIndex, earliestMs };
    } else timePoints.push(timePoint);
  }

  /** Prepends a time point, for entries that are stored a second time. */
  addOldest(timePoint: TimePoint): void {
    this.rewind();
    this.timePoints.unshift(timePoint);
  }

  /** Another member has archived the log up to `index`. */
  dropTo(index: Index): void {
    this.rewind();
    const needed = this.timePoints.findIndex((timePoint) => timePoint.index > index);
    this.timePoints.splice(0, needed < 0 ? this.timePoints.length : needed);
  }

  /** `chunk` is stored. */
  dropEncoded(): void {
    this.timePoints.splice(0, this.encodedCount);
    this.rewind();
  }

  /** Forgets `chunk`. */
  rewind(): void {
    this.chunk = undefined;
    this.encodedCount = 0;
  }

  hasMore(lastIndex: Index): boolean {
    const next = this.timePoints[this.encodedCount];
    return next !== undefined && next.index <= lastIndex;
  }

  /** Adds a step to `chunk`, with time points up to `lastIndex`. `stored`: the newest archived entry. Fails if the log has dropped an entry. */
  encodeMore(stored: EntryId, lastIndex: Index, stepBytes: number = archiveLimits.chunkBytes): void {
    const before = this.chunk ?? { batches: [], last: stored, revision: 0, timeMs: 0, sizeBytes: 0 };
    const batches: Uint8Array[] = [];
    let complete: Pick<TimePoint, "revision" | "timeMs"> = before;
    let newest: Entry | undefined;
    let isRough = this.chunk?.isRough ?? false;
    let after = before.last.index;
    for (let freeBytes = stepBytes; freeBytes > 0 && this.hasMore(lastIndex);) {
      const timePoint = this.timePoints[this.encodedCount]!;
      const { index, revision, timeMs, isQuiet, hash } = timePoint;
      const earliestMs = index > after ? roughSince(timePoint, after) : undefined;
      isRough ||= earliestMs !== undefined;
      const entries = index > after ? this.entriesAfter(after, index, freeBytes) : [];
      newest = entries.at(-1) ?? newest;
      after = newest?.index ?? after;
      const isComplete = after >= index;
      if (entries.length > 0 || (isQuiet && after === index)) {
        batches.push(
          encodeBatch({ timeMs, earliestMs, revision: isComplete ? revision : undefined, entries, hash }),
        );
        freeBytes -= batches.at(-1)!.length;
        if (isComplete) complete = { revision, timeMs };
      }
      if (!isComplete) break;
      this.encodedCount++;
    }
    if (batches.length === 0) return;
    const bytes = Buffer.concat(batches);
    this.chunk = {
      ...complete,
      isRough,
      batches: [...before.batches, bytes],
      last: newest === undefined ? before.last : idOf(newest),
      sizeBytes: before.sizeBytes + bytes.length,
    };
  }

  private entriesAfter(after: Index, last: Index, bytesMax: number): readonly Entry[] {
    const entries = this.log.appliedEntries(after, last, bytesMax);
    if (entries !== undefined) return entries;
    // The archive is too slow, or this member has received a snapshot.
    const { text, advice } = this.lagCause.explain(
      `the log after entry ${after} was dropped before it was archived`,
    );
    throw new AdvisedFailure(text, advice);
  }
}

/** `Batch.earliestMs` for the entries from `after` up to this time point. */
function roughSince({ previousIndex, earliestMs, timeMs }: TimePoint, after: Index): EpochMs | undefined {
  // Their own time points were dropped, or were those of an earlier process.
  if (after < previousIndex) return 0;
  return timeMs - earliestMs > archiveLimits.timeErrorMsMax ? earliestMs : undefined;
}
