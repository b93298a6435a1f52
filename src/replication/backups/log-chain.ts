/**
 * The log after a snapshot, joined from the segments of a backup directory. Segments may overlap, because two members can write
 * for a moment. They may belong to another timeline: a cluster that was restored begins its log again. A segment is used only if
 * it has the last entry that is known so far, or begins just after it.
 */

import type { ClusterId } from "../../base/brand.js";
import type { BackupDisk } from "../../storage/backups/backup-disk.js";
import type { ArchiveSegment } from "../../storage/backups/backup-files.js";
import { type Batch, type EntryId, idOf, isSameEntry } from "../../storage/backups/segment-format.js";
import { SegmentReader, TruncatedSegment } from "../../storage/backups/segment-reader.js";

export class LogChain {
  private last: EntryId;
  private clusterId: ClusterId | undefined;
  /** What is wrong with the files that could not be used. Undefined if the log just ends. */
  problem: string | undefined;
  /** True if only the end of the last file cannot be read. A crash leaves it like that. */
  isWhole = true;

  /** `start`: the last entry in the snapshot. `segments`: those of the snapshot first. */
  constructor(
    start: EntryId,
    private readonly segments: readonly ArchiveSegment[],
    private readonly disk: BackupDisk,
  ) {
    this.last = start;
  }

  /** Can be read once. Errors: SnapshotError, and those of the system. */
  async *batches(): AsyncGenerator<Batch> {
    for (const { path } of this.segments) {
      this.isWhole &&= this.problem === undefined;
      try {
        await using segment = await SegmentReader.open(path, this.disk);
        yield* this.newIn(segment, path);
      } catch (error) {
        if (!(error instanceof TruncatedSegment)) throw error;
        // The next segment often begins at this position.
        this.problem ??= error.message;
      }
    }
  }

  private async *newIn(segment: SegmentReader, path: string): AsyncGenerator<Batch> {
    const { clusterId, previous } = segment.head;
    if (clusterId !== (this.clusterId ?? clusterId)) return;
    if (previous.index > this.last.index) {
      this.problem ??= `the log from entry ${this.last.index + 1} to ${previous.index} is missing before ${path}`;
      this.isWhole = false;
      return;
    }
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
