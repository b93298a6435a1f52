/**
 * Orders the backups of one series by their position in the log. Their names have only a time: clocks may be wrong, and up to release 0.4
 * a member without a quorum saved its old state under a new name.
 */
import type { Index } from "../../base/brand.js";
import { type ArchiveSegment, type BackupFiles, newestFirst } from "./storage/backup-files.js";

/** The entry after which its log begins, as the names say. Undefined for a plain snapshot without a log. */
export function startIndexOf({ summary, segments: [first] }: BackupFiles): Index | undefined {
  return summary?.applied.index ?? (first && first.firstIndex - 1);
}

/** `backups`: in the order of their times, which decides where the positions are equal or unknown. */
export function inLogOrder(backups: readonly BackupFiles[]): BackupFiles[] {
  let furthest = 0;
  return newestFirst(backups)
    .reverse()
    .map((files) => {
      const index = startIndexOf(files) ?? furthest;
      furthest = Math.max(furthest, index);
      return { files, index };
    })
    .sort((a, b) => a.index - b.index)
    .map(({ files }) => files);
}

/**
 * The newest backup with a log that began as plain files. Release 0.3 sees no objects, so after a rollback it may have continued this one, and
 * its log then passes those of the encrypted backups after it. `backups`: in the order of the log or of their times.
 */
export function lastPlaintextBackup(backups: readonly BackupFiles[]): BackupFiles | undefined {
  return backups.findLast(({ series, segments }) => series === undefined && segments.length > 0);
}

/** The segments with one key continue each other. The plain files and the objects of one member may overlap, as after a rollback. */
export function writerKey({ writer, summary }: ArchiveSegment): string {
  return `${writer} ${summary === undefined}`;
}

/**
 * Tracks the writers seen during a walk back through a series. A member writes to one backup at a time. So the log of an earlier backup can pass
 * that of a later one only if it has another writer, which did not know of the later one, or if it is the `lastPlaintextBackup`.
 */
export class LaterWriters {
  private readonly writers = new Set<string>();

  add({ segments }: BackupFiles): void {
    for (const { writer } of segments) this.writers.add(writer);
  }

  mayBePassedBy({ segments }: BackupFiles): boolean {
    return this.writers.size === 0 || segments.some(({ writer }) => !this.writers.has(writer));
  }
}
