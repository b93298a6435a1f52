/**
 * The log after a snapshot, joined from the segments of a backup directory. Segments may overlap, because two members can write
 * for a moment. They may belong to another timeline: a cluster that was restored begins its log again. A segment is used only if
 * it has the last entry that is known so far, or begins just after it.
 */

import type { ClusterId, Index } from "../../base/brand.js";
import type { AppliedPosition } from "../../core/ports/revision-store.js";
import type { Archive } from "../../storage/backups/archive.js";
import type { BackupFiles } from "../../storage/backups/backup-files.js";
import type { LogSummary } from "../../storage/backups/object-names.js";
import { type Batch, type EntryId, idOf, isSameEntry } from "../../storage/backups/segment-format.js";
import { type SegmentReader, TruncatedSegment } from "../../storage/backups/segment-reader.js";
import { startIndexOf } from "./log-order.js";

export class LogChain {
  private last: EntryId;
  private clusterId: ClusterId | undefined;
  /** What is wrong with the files that could not be used. Undefined if the log just ends. */
  problem: string | undefined;
  /** True if only the end of the last file cannot be read. A crash leaves it like that. */
  isWhole = true;
  private isEnding = false;

  /** `start`: the last entry in the snapshot. `backups`: that of the snapshot first. A chain can be read once. */
  constructor(
    start: AppliedPosition,
    private readonly backups: readonly BackupFiles[],
    private readonly archive: Archive,
  ) {
    this.last = { ...start, checksum: undefined };
  }

  /** Of what was read so far. */
  get lastIndex(): Index {
    return this.last.index;
  }

  /** Leaves out the backups after the one that is being read. */
  endWithThisBackup(): void {
    this.isEnding = true;
  }

  /** Errors: SnapshotError, and those of the archive. */
  batches(): AsyncGenerator<Batch> {
    return this.read({ opensObjects: true });
  }

  /** The same without a key or a download: an object counts as one batch, as its name describes it. */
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
        this.isWhole &&= this.problem === undefined;
        if (summary !== undefined) {
          if (summary.last.index < this.last.index || this.endsBefore(firstIndex - 1, path)) continue;
          if (!opensObjects) yield* this.summarized(summary);
          if (!opensObjects || files.segments.includes(segment)) continue;
        }
        try {
          await using reader = await open();
          yield* this.newIn(reader, path);
        } catch (error) {
          if (!(error instanceof TruncatedSegment)) throw error;
          // The next segment often begins at this position.
          this.problem ??= error.message;
          // No crash leaves half an object.
          if (summary !== undefined && summary.last.index > this.last.index) this.isWhole = false;
        }
      }
    }
  }

  private *summarized({ last, revision, timeMs, isRough }: LogSummary): Generator<Batch> {
    if (last.index === this.last.index && !isSameEntry(last, this.last)) return;
    this.last = last;
    this.nothingIsMissing();
    if (revision > 0 || isRough)
      yield { revision: revision || undefined, timeMs, earliestMs: isRough ? 0 : undefined, entries: [] };
  }

  /** Notes a gap before the segment at `path`, which continues after the entry `previous`. */
  private endsBefore(previous: Index, path: string): boolean {
    if (previous <= this.last.index) return false;
    this.problem ??= `the log from entry ${this.last.index + 1} to ${previous} is missing before ${path}`;
    this.isWhole = false;
    return true;
  }

  private async *newIn(segment: SegmentReader, path: string): AsyncGenerator<Batch> {
    const { clusterId, previous } = segment.head;
    if (clusterId !== (this.clusterId ?? clusterId) || this.endsBefore(previous.index, path)) return;
    let follows = isSameEntry(previous, this.last);
    if (!follows && previous.index === this.last.index) return;
    if (follows) this.nothingIsMissing();
    for await (const batch of segment.batches()) {
      const known = follows ? undefined : batch.entries.find(({ index }) => index === this.last.index);
      if (known !== undefined) {
        follows = isSameEntry(idOf(known), this.last);
        if (!follows) return;
      }
      if (!follows) continue;
      this.clusterId = clusterId;
      this.nothingIsMissing();
      const entries = batch.entries.filter(({ index }) => index > this.last.index);
      const newest = entries.at(-1);
      if (newest !== undefined) this.last = idOf(newest);
      yield { ...batch, entries };
    }
  }

  private nothingIsMissing(): void {
    this.problem = undefined;
    this.isWhole = true;
  }
}
