/**
 * Writes the backups of a directory without encryption. Their segments grow, ten times a second: with an object for each write, a week
 * would have six million files, which all who follow or copy the directory list again and again.
 */
import { concatBytes } from "../../../base/bytes.js";
import type { Clock } from "../../../core/ports/clock.js";
import { unfinishedEnding } from "../../../storage/replace-file.js";
import { archiveLimits } from "../limits.js";
import type { Archive } from "./archive.js";
import type { ArchiveWriter, LogChunk, LogWriter, WriteCost, WriteSchedule } from "./archive-writer.js";
import type { BackupDisk, GrowingFile } from "./backup-disk.js";
import { backupName, segmentName, snapshotEnding } from "./backup-files.js";
import { streamOf } from "./object-store.js";
import { type EntryId, encodeBatch, encodeSegmentStart, isSameEntry } from "./segment-format.js";
import { isUnfinished, SegmentReader } from "./segment-reader.js";

type Stopwatch = Pick<Clock, "monotonicMs">;

/** A disk that has failed is mostly full, and stays so for a while. */
const pace: WriteSchedule = { writeMs: 0, writeBytes: 0, idleMs: 10_000, listMs: 0, retryMs: 600_000 };
/** A file that has reached this size takes no more, so that it can be copied elsewhere. */
const segmentBytes = 64 * 1024 * 1024;

export function fileWriter(archive: Archive, disk: BackupDisk, clock: Stopwatch): ArchiveWriter {
  return {
    pace,
    async reserve(member, savedMs) {
      const name = backupName(member, savedMs);
      const unfinished = archive.pathOf(name + snapshotEnding + unfinishedEnding);
      try {
        await disk.createExclusively(unfinished);
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === "EEXIST") return undefined;
        throw error;
      }
      if (!(await archive.backups(savedMs)).some((files) => files.name === name)) return name;
      await disk.remove(unfinished);
      return undefined;
    },
    async saveSnapshot(backup, content, { sizeBytes }) {
      await archive.store.put(backup + snapshotEnding, content, sizeBytes);
      return archive.pathOf(backup + snapshotEnding);
    },
    async openLog(backup, head, writer) {
      const create = async (previous: EntryId): Promise<GrowingFile> => {
        const path = archive.pathOf(segmentName(backup, previous.index + 1, writer));
        const kept = await quietBatches(disk, path, previous);
        // Atomic, so that no crash leaves a segment without its head, or loses what it takes over.
        await disk.replace(path, streamOf([encodeSegmentStart({ ...head, previous }), ...kept]));
        return disk.append(path);
      };
      return new GrowingLog(await create(head.previous), head.previous, create, clock);
    },
  };
}

/**
 * A file is named after its first entry. So after a restart or with a new head, an idle cluster replaces its newest one. Returns the
 * batches that the new file takes over: only they say how long nothing was written, and they may have the only hash.
 */
async function quietBatches(disk: BackupDisk, path: string, previous: EntryId): Promise<Uint8Array[]> {
  const batches: Uint8Array[] = [];
  try {
    await using reader = await SegmentReader.open(path, await disk.open(path));
    if (!isSameEntry(reader.head.previous, previous)) return [];
    for await (const batch of reader.batches()) {
      if (batch.entries.length > 0) break;
      batches.push(encodeBatch(batch));
    }
  } catch (error) {
    if (!isUnfinished(error)) throw error;
  }
  return batches;
}

class GrowingLog implements LogWriter {
  private sizeBytes = 0;
  private syncedMs = Number.NEGATIVE_INFINITY;

  constructor(
    private file: GrowingFile | undefined,
    private last: EntryId,
    private readonly create: (previous: EntryId) => Promise<GrowingFile>,
    private readonly clock: Stopwatch,
  ) {}

  async write({ batches, last, sizeBytes }: LogChunk): Promise<WriteCost> {
    if (this.sizeBytes >= segmentBytes) await this.close();
    this.file ??= await this.create(this.last);
    await this.file.writeFile(concatBytes(batches));
    this.sizeBytes += sizeBytes;
    this.last = last;
    if (this.clock.monotonicMs() - this.syncedMs >= archiveLimits.syncMs) await this.sync();
    return { codecMs: 0 };
  }

  async sync(): Promise<void> {
    this.syncedMs = this.clock.monotonicMs();
    await this.file?.datasync();
  }

  async close(): Promise<void> {
    const { file } = this;
    this.file = undefined;
    this.sizeBytes = 0;
    try {
      await file?.datasync();
    } finally {
      await file?.close();
    }
  }
}
