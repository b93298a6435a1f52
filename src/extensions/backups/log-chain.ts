/**
 * The log after a snapshot, joined from the segments of a backup directory. Segments may overlap, because two members can write
 * for a moment. They may belong to another timeline: a cluster that was restored begins its log again. A segment is used only if
 * it has the last entry that is known so far, or begins just after it.
 *
 * The chain ends at the first entry that it cannot read. It is whole unless something shows that the log went on: a later segment, or damage.
 * It cannot see that its last segments are missing; `lostEnd` in log-end.ts can.
 */

import type { ClusterId, Index } from "../../base/brand.js";
import type { AppliedPosition } from "../../core/ports/revision-store.js";
import { startIndexOf } from "./log-order.js";
import type { Archive } from "./storage/archive.js";
import type { ArchiveSegment, BackupFiles } from "./storage/backup-files.js";
import { BackupKeyError } from "./storage/encryption/key-error.js";
import type { LogSummary } from "./storage/object-names.js";
import { type Batch, type EntryId, fileHeadBytes, idOf, isSameEntry } from "./storage/segment-format.js";
import { isUnreadable, type SegmentReader, TruncatedSegment } from "./storage/segment-reader.js";

export class LogChain {
  private last: EntryId;
  private clusterId: ClusterId | undefined;
  /** What is wrong with the files that could not be used. Undefined if the log just ends. */
  problem: string | undefined;
  /** True if the log just ends, or has a torn end. */
  isWhole = true;
  /** The files show that the log had this entry. */
  private shownIndex: Index = 0;
  private isEnding = false;

  /** `start`: the last entry in the snapshot. `backups`: that of the snapshot first. A chain can be read once. */
  constructor(
    start: AppliedPosition,
    private readonly backups: readonly BackupFiles[],
    private readonly archive: Archive,
  ) {
    this.last = { ...start, checksum: undefined };
  }

  /** The index of the last entry read so far. */
  get lastIndex(): Index {
    return this.last.index;
  }

  /** Leaves out the backups after the one that is being read. */
  endWithThisBackup(): void {
    this.isEnding = true;
  }

  /** Errors: those of an archive that is unavailable. */
  batches(): AsyncGenerator<Batch> {
    return this.read({ opensObjects: true });
  }

  /** Works like `batches`, but without a key or a download: an object counts as one batch, as its name describes it. */
  outline(): AsyncGenerator<Pick<Batch, "revision" | "timeMs" | "earliestMs">> {
    return this.read({ opensObjects: false });
  }

  private async *read({ opensObjects }: { readonly opensObjects: boolean }): AsyncGenerator<Batch> {
    for (const files of this.backups) {
      if (this.isEnding) return;
      // After a gap, the logs of all later snapshots would be listed in vain.
      const first = files.snapshot && files.segments[0];
      if (first && this.endsBefore(startIndexOf(files)!, first.path)) continue;
      for (const [segment, open] of this.archive.inOrder(await this.archive.logOf(files))) {
        const { path, firstIndex, summary } = segment;
        if (summary !== undefined) {
          if (summary.last.index < this.last.index || this.endsBefore(firstIndex - 1, path)) continue;
          if (!opensObjects) yield* this.summarized(summary);
          if (!opensObjects || files.segments.includes(segment)) continue;
        }
        try {
          await using reader = await open();
          yield* this.newIn(reader, path);
        } catch (error) {
          await this.noteFailure(segment, error);
        }
      }
    }
  }

  /** The next segment may still continue the log. Throws an error that does not concern this segment alone. */
  private async noteFailure(segment: ArchiveSegment, error: unknown): Promise<void> {
    const { path, firstIndex, summary } = segment;
    const isTruncated = error instanceof TruncatedSegment;
    if (!isTruncated && !(error instanceof BackupKeyError) && !isUnreadable(error)) throw error;
    if (this.endsBefore(firstIndex - 1, path)) return;
    const damage = isTruncated ? await this.archive.damageOf(segment, error) : { last: summary?.last };
    // Some errors of a disk or a bucket name no file.
    const problem = error.message.includes(path) ? error.message : `${path}: ${error.message}`;
    // A file appears with its head, so the next one has lost what it had. Only a crash of a release up to 0.7 can leave the same.
    const isEmptied =
      isTruncated && firstIndex > this.last.index && (error.rest?.at ?? Infinity) <= fileHeadBytes;
    if (damage === undefined && !isEmptied) this.problem ??= problem;
    else if (damage?.last === undefined) this.noteLoss(problem, this.last.index);
    else if (damage.last.index > this.last.index) this.noteLoss(problem, damage.last.index);
  }

  private noteLoss(problem: string, shownIndex: Index): void {
    this.problem ??= problem;
    this.isWhole = false;
    this.shownIndex = Math.max(this.shownIndex, shownIndex);
  }

  private *summarized({ last, revision, timeMs, isRough }: LogSummary): Generator<Batch> {
    if (last.index === this.last.index && !isSameEntry(last, this.last)) return;
    this.last = last;
    this.noteContinued();
    if (revision > 0 || isRough)
      yield { revision: revision || undefined, timeMs, earliestMs: isRough ? 0 : undefined, entries: [] };
  }

  /** Notes a gap before the segment at `path`, which continues after the entry `previous`. */
  private endsBefore(previous: Index, path: string): boolean {
    if (previous <= this.last.index) return false;
    this.noteLoss(
      `the log from entry ${this.last.index + 1} to ${previous} is missing before ${path}`,
      previous,
    );
    return true;
  }

  private async *newIn(segment: SegmentReader, path: string): AsyncGenerator<Batch> {
    const { clusterId, previous } = segment.head;
    if (clusterId !== (this.clusterId ?? clusterId) || this.endsBefore(previous.index, path)) return;
    let follows = isSameEntry(previous, this.last);
    if (!follows && previous.index === this.last.index) return;
    if (follows) this.noteContinued();
    for await (const batch of segment.batches()) {
      const known = follows ? undefined : batch.entries.find(({ index }) => index === this.last.index);
      if (known !== undefined) {
        follows = isSameEntry(idOf(known), this.last);
        if (!follows) return;
      }
      if (!follows) continue;
      this.clusterId = clusterId;
      const entries = batch.entries.filter(({ index }) => index > this.last.index);
      if (entries.length > 0) {
        if (this.endsBefore(entries[0]!.index - 1, `a record of ${path}`)) return;
        this.last = idOf(entries.at(-1)!);
      }
      this.noteContinued();
      yield { ...batch, entries };
    }
  }

  private noteContinued(): void {
    if (this.last.index < this.shownIndex) return;
    this.problem = undefined;
    this.isWhole = true;
  }
}
