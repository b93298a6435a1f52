/**
 * Reads the archived log of the primary as it grows, from one entry on. The files may be copies that are replaced again and again,
 * so each look opens them again, and continues after the last record that was read. Objects never change, so each is read once.
 */

import type { EpochMs, Index, Revision } from "../../base/brand.js";
import { emptyBytes } from "../../base/bytes.js";
import type { LogPosition } from "../../core/timelines/role.js";
import { leavesTimeline, storeEntryKind } from "../../core/timelines/store-entries.js";
import type { FollowedEntry } from "../../gen/quorate.js";
import { lastPlaintextBackup, writerKey } from "../backups/log-order.js";
import type { Archive, SegmentObject } from "../backups/storage/archive.js";
import { type ArchiveSegment, type BackupFiles, newestFirst } from "../backups/storage/backup-files.js";
import { type Batch, type EntryId, idOf, isSameEntry } from "../backups/storage/segment-format.js";
import { isUnfinished, type SegmentPosition, type SegmentReader } from "../backups/storage/segment-reader.js";
import { type FollowedBatch, LogGone } from "./source.js";

/** How far a segment was read. */
interface ReadProgress {
  position: SegmentPosition;
  /** True once the last known entry was found in it, or just before it. */
  follows: boolean;
}

/** The clocks of the members differ by less. To restore a cluster takes longer. */
const clocksDifferMsMax = 5_000;

export class LogTail {
  private last: EntryId;
  private after: bigint;
  private revision: Revision = 0;
  private knownMs: EpochMs;
  /** True once the primary has left the timeline. It then saves a new snapshot, and only that one helps. */
  private hasEnded = false;
  /** The read progress of each segment that may have the next entry, by path. */
  private readonly readings = new Map<string, ReadProgress>();
  /** The last object that continued the log, by the name of each backup that may have the next entry. */
  private readonly cursors = new Map<string, SegmentObject>();

  constructor(
    from: LogPosition,
    private readonly archive: Archive,
  ) {
    this.last = { index: from.index, term: from.term, checksum: undefined };
    this.after = BigInt(from.index);
    this.knownMs = from.timeMs;
  }

  /** Everything was read that the primary wrote until then. */
  get timeMs(): EpochMs {
    return this.knownMs;
  }

  get lastIndex(): Index {
    return this.last.index;
  }

  /**
   * Yields the new batches. Errors: LogGone if the files do not continue after the last entry, but have another log or a later part. Copies may
   * come in any order, so the next call may find what is missing.
   */
  async *next(backups: readonly BackupFiles[]): AsyncGenerator<Batch> {
    if (this.hasEnded) throw this.gone();
    let hasGap = false;
    for (let read = ""; ;) {
      const current = this.backupsNow(backups);
      const segments = current.flatMap(lastOfEachWriter);
      const paths = segments.map(({ path }) => path);
      if (paths.join() === read) break;
      read = paths.join();
      for (const path of this.readings.keys()) if (!paths.includes(path)) this.readings.delete(path);
      for (const name of this.cursors.keys())
        if (!current.some((files) => files.name === name)) this.cursors.delete(name);
      for (const segment of segments) {
        const isRead = segment.summary !== undefined && this.readings.has(segment.path);
        if (!isRead) yield* this.readOn(segment.path, () => this.archive.openSegment(segment));
      }
      hasGap = false;
      for (const files of current) if (!(yield* this.readObjects(files))) hasGap = true;
    }
    if (hasGap) throw this.gone();
    if (!this.mayGoOn(newestFirst(backups).find(({ segments }) => segments.length > 0))) throw this.gone();
  }

  followed({ timeMs, revision, entries }: Batch): FollowedBatch {
    this.revision = revision ?? this.revision;
    const sent: FollowedEntry[] = [];
    for (const entry of entries) {
      if (storeEntryKind(entry) === "other") continue;
      const [index, term] = [BigInt(entry.index), BigInt(entry.term)];
      sent.push({ after: this.after, index, term, timeMs: 0n, data: entry.data });
      this.after = index;
    }
    if (revision !== undefined) {
      const [index, term] = [BigInt(this.last.index), BigInt(this.last.term)];
      sent.push({ after: this.after, index, term, timeMs: BigInt(timeMs), data: emptyBytes });
      this.after = index;
    }
    return { entries: sent, revision: this.revision, awaitedRevision: 0 };
  }

  /**
   * The backups that may have the next entry, with their segments up to it. That is the newest backup that begins early enough, because a restored cluster begins
   * another one. When the network between the members was broken, two of them write the same log for a moment, and then either of them continues. So
   * the last segment of each writer counts. Backups that are dated ahead may be newer or older than that one, and a rollback continues the `lastPlaintextBackup`.
   */
  private backupsNow(backups: readonly BackupFiles[]): readonly BackupFiles[] {
    const inTime = newestFirst(backups)
      .filter(({ savedMs }) => this.isSure || this.isOfKnownTime(savedMs))
      .map((files) => ({
        ...files,
        segments: files.segments.filter((segment) => this.beginsInTime(segment)),
      }))
      .filter(({ segments }) => segments.length > 0);
    const plain = lastPlaintextBackup(inTime.toReversed());
    return inTime.filter((files, at) => at === 0 || files.isDatedAhead || files === plain);
  }

  /**
   * False while only the index and the term of the last entry are known. A restored cluster may have another entry with both, so the entry is
   * first looked for in the files of its time.
   */
  private get isSure(): boolean {
    return this.last.checksum !== undefined || this.knownMs === 0;
  }

  private isOfKnownTime(savedMs: EpochMs): boolean {
    return savedMs <= this.knownMs + clocksDifferMsMax;
  }

  /** False if the newest backup proves that the next entry is missing here, or belongs to another log. */
  private mayGoOn(newest: BackupFiles | undefined): boolean {
    if (newest === undefined || newest.segments.some((segment) => !this.beginsInTime(segment))) return false;
    const isFollowed = this.cursors.size > 0 || this.readings.values().some(({ follows }) => follows);
    // Only a restored cluster has fewer entries at a later time.
    return isFollowed || this.knownMs === 0 || this.isOfKnownTime(newest.savedMs);
  }

  private beginsInTime({ firstIndex }: ArchiveSegment): boolean {
    return firstIndex <= this.last.index + 1;
  }

  /** Returns false if an object is missing or damaged. */
  private async *readObjects(files: BackupFiles): AsyncGenerator<Batch, boolean> {
    const objects = await this.archive.objectsOf(files, this.cursors.get(files.name));
    // Of those that end with the last known entry, the newest says all.
    const known = objects.findLast(({ summary }) => summary.last.index === this.last.index);
    const wanted = objects.filter(
      (object) => object === known || object.summary.last.index > this.last.index,
    );
    for (const [object, open] of this.archive.inOrder(wanted)) {
      if (!this.beginsInTime(object)) break;
      yield* this.readOn(object.path, open);
      if (this.readings.get(object.path)?.follows) this.cursors.set(files.name, object);
      this.readings.delete(object.path);
    }
    const isWhole = wanted.every(({ summary }) => summary.last.index <= this.last.index);
    // What is missing may arrive under an earlier name, from another writer.
    if (!isWhole) this.cursors.delete(files.name);
    return isWhole;
  }

  private async *readOn(path: string, open: () => Promise<SegmentReader>): AsyncGenerator<Batch> {
    try {
      await using segment = await open();
      const reading = await this.readingOf(segment, path);
      for await (const batch of segment.batches()) {
        reading.follows ||= batch.entries.some((entry) => this.isLast(idOf(entry)));
        const news = reading.follows ? this.newIn(batch) : undefined;
        reading.position = segment.position;
        if (news !== undefined) yield news;
        if (this.hasEnded) throw this.gone();
      }
    } catch (error) {
      if (!isUnfinished(error)) throw error;
    }
  }

  /** Errors: LogGone. */
  private async readingOf(segment: SegmentReader, path: string): Promise<ReadProgress> {
    const before = this.readings.get(path);
    if (before !== undefined && (await segment.goOn(before.position))) return before;
    const reading = { position: segment.position, follows: this.isLast(segment.head.previous) };
    this.readings.set(path, reading);
    return reading;
  }

  /** Errors: LogGone if there is another entry in the place of the last known one: the primary was restored. */
  private isLast(entry: EntryId): boolean {
    if (entry.index !== this.last.index) return false;
    if (!isSameEntry(entry, this.last)) throw this.gone();
    this.last = { ...entry, checksum: entry.checksum ?? this.last.checksum };
    return true;
  }

  /** Errors: LogGone if a record is missing before this one. */
  private newIn(batch: Batch): Batch | undefined {
    const all = batch.entries.filter(({ index }) => index > this.last.index);
    if (all.length > 0 && all[0]!.index > this.last.index + 1) throw this.gone();
    const end = all.findIndex(leavesTimeline);
    this.hasEnded = end >= 0;
    const entries = this.hasEnded ? all.slice(0, end) : all;
    const revision = this.hasEnded ? undefined : batch.revision;
    const newest = entries.at(-1);
    // After a correction of the clock, new entries have an older time.
    const isLater = revision !== undefined && (newest !== undefined || batch.timeMs > this.knownMs);
    if (isLater) this.knownMs = batch.timeMs;
    if (newest !== undefined) this.last = idOf(newest);
    return newest !== undefined || isLater ? { ...batch, revision, entries } : undefined;
  }

  private gone(): LogGone {
    return new LogGone(`the backups have no entry after ${this.last.index} of the same log`);
  }
}

/** A head does not stand in for a plain file, which may have entries at the same position. */
function lastOfEachWriter({ segments }: BackupFiles): ArchiveSegment[] {
  return [...new Map(segments.map((one) => [writerKey(one), one])).values()];
}
