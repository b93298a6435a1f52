/**
 * Writes the log to the backup directory while this member saves the backups. Each turn with a write only notes the time. The
 * entries are read later from the log in memory, where they stay for a while (core/member/log-compaction.ts). So no request ever
 * waits for this disk. If it is too slow, the log no longer has the next entry, and the archive needs a new snapshot.
 */

import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { atMost } from "../../base/at-most.js";
import type { ClusterId, EpochMs, Index, MemberId, Revision } from "../../base/brand.js";
import type { Clock } from "../../core/ports/clock.js";
import type { Entry } from "../../core/raft/types.js";
import type { BackupDisk, GrowingFile } from "../../storage/backups/backup-disk.js";
import { segmentName } from "../../storage/backups/backup-files.js";
import {
  type EntryId,
  encodeBatch,
  encodeFileHead,
  encodeHead,
  idOf,
  type SegmentHead,
} from "../../storage/backups/segment-format.js";
import { archiveLimits } from "./limits.js";

export interface ArchivedLog {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly applied: Index;
  /** After the entry `applied`. */
  readonly revision: Revision;
  /** Resolves when everything is applied that was committed before this call. Rejects without a quorum. */
  catchUp(): Promise<void>;
  /** Undefined for an entry that is not applied, or after which the log in memory has a gap. */
  idOf(index: Index): EntryId | undefined;
  /** See MemberCore.appliedEntries. */
  appliedEntries(after: Index, last: Index, bytesMax: number): readonly Entry[] | undefined;
}

export interface LogArchiverDeps {
  readonly log: ArchivedLog;
  readonly disk: BackupDisk;
  readonly clock: Pick<Clock, "nowMs" | "monotonicMs" | "every" | "after">;
  /** The archive has stopped. It can begin again. */
  readonly failed: (error: unknown) => void;
}

/** What each segment says about its cluster. */
type Label = Pick<SegmentHead, "branchPoint" | "origin">;

interface TimePoint {
  readonly index: Index;
  readonly revision: Revision;
  readonly timeMs: EpochMs;
  /** The same time on the monotonic clock. */
  readonly notedMs: number;
  /** Set if a quorum has confirmed that nothing was written between the time point before and this one. */
  readonly isQuiet?: true;
}

interface OpenSegment {
  readonly file: GrowingFile;
  sizeBytes: number;
}

interface Chunk {
  readonly bytes: readonly Uint8Array[];
  /** The newest entry after this write. */
  readonly last: EntryId;
  readonly timePointCount: number;
}

const writeMs = 100;
/** Without requests, the archive says about this often that nothing was written. It syncs its file as often. */
const idleMs = 10_000;
/** Longest delay of a compaction of the Raft log. */
const compactionDelayMsMax = 5_000;

export class LogArchiver {
  /** The backup that the log follows, and the newest entry that is written. Undefined while this member does not archive. */
  private position: { readonly backup: string; label: Label; last: EntryId } | undefined;
  private segment: OpenSegment | undefined;
  private work: Promise<void> = Promise.resolve();
  /** Times that are not written yet. A member that does not archive notes them too, because it may have to continue. */
  private readonly timePoints: TimePoint[] = [];
  /** The first of them, which are being written. */
  private timePointsTaken = 0;
  private noted: TimePoint;
  private confirming = false;
  private syncedMs = Number.NEGATIVE_INFINITY;
  private readonly stopWrites: () => void;

  constructor(
    private readonly directory: string,
    private readonly deps: LogArchiverDeps,
  ) {
    this.noted = this.timePointNow();
    this.timePoints.push(this.noted);
    this.stopWrites = deps.clock.every(writeMs, () => this.writeSoon());
  }

  get isActive(): boolean {
    return this.position !== undefined;
  }

  /** The backup that the log goes to. */
  get backup(): string | undefined {
    return this.position?.backup;
  }

  /** The newest entry that is written; 0 while this member does not archive. */
  get archivedIndex(): Index {
    return this.position?.last.index ?? 0;
  }

  /** How long the oldest entries have waited for the disk. */
  get behindMs(): number {
    const [oldest] = this.timePoints;
    return oldest === undefined || !this.isActive ? 0 : this.deps.clock.monotonicMs() - oldest.notedMs;
  }

  /** See ports/backups.ts. */
  applied(): void {
    this.noted = this.timePointNow();
    const { timePoints, noted } = this;
    const isFull = timePoints.length >= archiveLimits.timePointsMax;
    const mayJoin = timePoints.length > this.timePointsTaken;
    // While the disk is slow, the newest time points are joined.
    if (mayJoin && (isFull || timePoints.at(-1)!.timeMs === noted.timeMs)) timePoints.pop();
    timePoints.push(noted);
  }

  /**
   * Continues after the entry `last`, in a new file of `backup`. What was applied before this call also goes to the old file.
   * Never rejects.
   */
  begin(backup: string, last: EntryId, label: Label): Promise<void> {
    const now = this.timePointNow();
    return this.enqueue(async () => {
      const repeats = this.isActive;
      await this.writeTimePoints(now.index);
      await this.closeSegment();
      this.position = { backup, last, label };
      // A restarted member finds its position by this file, even if nothing is written until then.
      await this.openSegment();
      if (repeats) this.timePoints.unshift(now);
      await this.writeTimePoints();
    });
  }

  /** Continues in a new file if the label has changed: the timeline has got its id, or the cluster a member. Never rejects. */
  async relabel(label: Label): Promise<void> {
    const { position } = this;
    if (position === undefined || isDeepStrictEqual(position.label, label)) return;
    await this.enqueue(async () => {
      if (this.position !== position) return;
      await this.writeTimePoints();
      await this.closeSegment();
      position.label = label;
      await this.openSegment();
    });
  }

  /** Another member has archived the log up to `index`. */
  leaveTo(index: Index): void {
    if (this.isActive) void this.end();
    const needed = this.timePoints.findIndex((timePoint) => timePoint.index > index);
    if (!this.isActive) this.timePoints.splice(0, needed < 0 ? this.timePoints.length : needed);
  }

  /** Writes what is applied now, and ends. Never rejects. */
  async stop(): Promise<void> {
    this.stopWrites();
    if (this.deps.log.applied > this.noted.index) this.applied();
    await this.end();
  }

  /** See ports/backups.ts. */
  async beforeLogCompaction(index: Index): Promise<void> {
    if (this.position === undefined || this.position.last.index >= index) return;
    if (this.noted.index < index) this.applied();
    const written = this.enqueue(() => this.writeTimePoints());
    await atMost(compactionDelayMsMax, written, this.deps.clock);
  }

  private end(): Promise<void> {
    return this.enqueue(async () => {
      await this.writeTimePoints();
      this.position = undefined;
      await this.closeSegment();
    });
  }

  private writeSoon(): void {
    if (!this.isActive) return;
    const { log, clock } = this.deps;
    // A new leader's first entry has no answer.
    if (log.applied > this.noted.index) this.applied();
    else if (clock.monotonicMs() - this.noted.notedMs >= idleMs && !this.confirming) void this.noteSilence();
    if (this.timePoints.length > 0 && this.timePointsTaken === 0)
      void this.enqueue(() => this.writeTimePoints());
  }

  /** Notes that nothing was written until now. A member that is cut off from the others cannot know that. */
  private async noteSilence(): Promise<void> {
    const now = this.timePointNow();
    this.confirming = true;
    try {
      await this.deps.log.catchUp();
      if (this.deps.log.applied > now.index) return;
      this.noted = now;
      this.timePoints.push({ ...now, isQuiet: true });
    } catch {
      // The next look asks again.
    } finally {
      this.confirming = false;
    }
  }

  private timePointNow(): TimePoint {
    const { log, clock } = this.deps;
    return {
      index: log.applied,
      revision: log.revision,
      timeMs: clock.nowMs(),
      notedMs: clock.monotonicMs(),
    };
  }

  /** Tasks run one after the other. A failure ends the archive. */
  private enqueue(task: () => Promise<void>): Promise<void> {
    this.work = this.work.then(task).catch(async (error: unknown) => {
      this.position = undefined;
      await this.closeSegment().catch(() => {});
      this.deps.failed(error);
    });
    return this.work;
  }

  /** Writes the time points up to `last` with the entries before them. Later time points wait for the next write: few writes cost less. */
  private async writeTimePoints(last = this.noted.index): Promise<void> {
    while (this.position !== undefined && this.timePoints.length > 0 && this.timePoints[0]!.index <= last) {
      const { position } = this;
      const chunk = this.nextChunk(position.last, last);
      this.timePointsTaken = chunk.timePointCount;
      try {
        await this.write(chunk.bytes);
        position.last = chunk.last;
        this.timePoints.splice(0, chunk.timePointCount);
      } finally {
        this.timePointsTaken = 0;
      }
    }
  }

  private nextChunk(from: EntryId, lastIndex: Index): Chunk {
    const bytes: Uint8Array[] = [];
    let newest: Entry | undefined;
    let after = from.index;
    let freeBytes: number = archiveLimits.chunkBytes;
    let timePointCount = 0;
    for (const { index, revision, timeMs, isQuiet } of this.timePoints) {
      if (freeBytes <= 0 || index > lastIndex) break;
      const entries = index > after ? this.entriesAfter(after, index, freeBytes) : [];
      newest = entries.at(-1) ?? newest;
      after = newest?.index ?? after;
      const isComplete = after >= index;
      if (entries.length > 0 || (isQuiet && after === index)) {
        const batch = encodeBatch({ timeMs, revision: isComplete ? revision : undefined, entries });
        bytes.push(batch);
        freeBytes -= batch.length;
      }
      if (!isComplete) break;
      timePointCount++;
    }
    return { bytes, last: newest === undefined ? from : idOf(newest), timePointCount };
  }

  private entriesAfter(after: Index, last: Index, bytesMax: number): readonly Entry[] {
    const entries = this.deps.log.appliedEntries(after, last, bytesMax);
    if (entries !== undefined) return entries;
    // The disk is too slow, or this member has received a snapshot.
    throw new Error(`the log after entry ${after} was dropped before it was archived`);
  }

  private async write(batches: readonly Uint8Array[]): Promise<void> {
    if (batches.length === 0) return;
    if (this.segment !== undefined && this.segment.sizeBytes >= archiveLimits.segmentBytes)
      await this.closeSegment();
    this.segment ??= await this.openSegment();
    const { file } = this.segment;
    const bytes = Buffer.concat(batches);
    await file.writeFile(bytes);
    this.segment.sizeBytes += bytes.length;
    const nowMs = this.deps.clock.monotonicMs();
    if (nowMs - this.syncedMs < idleMs) return;
    await file.datasync();
    this.syncedMs = nowMs;
  }

  private async openSegment(): Promise<OpenSegment> {
    const { backup, last, label } = this.position!;
    const { clusterId, memberId } = this.deps.log;
    const path = join(this.directory, segmentName(backup, last.index + 1, memberId));
    const file = await this.deps.disk.create(path);
    this.segment = { file, sizeBytes: 0 };
    const head = encodeHead({ clusterId, previous: last, ...label });
    await file.writeFile(Buffer.concat([encodeFileHead(), head]));
    return this.segment;
  }

  private async closeSegment(): Promise<void> {
    const { segment } = this;
    this.segment = undefined;
    if (segment === undefined) return;
    try {
      await segment.file.datasync();
    } finally {
      await segment.file.close();
    }
  }
}
