/** The backups of one cluster in a directory that other clusters may also use. */

import { join } from "node:path";
import type { ClusterId, EpochMs } from "../../base/brand.js";
import type { BackupDisk } from "../../storage/backups/backup-disk.js";
import { type BackupFiles, listBackups } from "../../storage/backups/backup-files.js";
import { type EntryId, idOf, type SegmentHead } from "../../storage/backups/segment-format.js";
import { SegmentReader, TruncatedSegment } from "../../storage/backups/segment-reader.js";

export interface Owner {
  readonly clusterId: ClusterId;
  /** Name of this member: snapshots without a log are known by it. */
  readonly name: string;
}

/**
 * The oldest first. Those that are dated ahead count as none: they would hold up the next snapshot, and displace it from the newest. They
 * stay, because the clock may be wrong now and was right then. Errors: those of the system.
 */
export async function backupsOf(
  directory: string,
  owner: Owner,
  nowMs: EpochMs,
  disk: BackupDisk,
): Promise<readonly BackupFiles[]> {
  const own: BackupFiles[] = [];
  for (const files of await listBackups(directory, nowMs, disk))
    if (!files.isDatedAhead && (await isOwn(files, owner, disk))) own.push(files);
  return own;
}

/** Keeps the newest `kept` snapshots and the log after the oldest of them. Errors: those of the system. */
export async function removeOld(
  backups: readonly BackupFiles[],
  kept: number,
  disk: BackupDisk,
): Promise<void> {
  const snapshots = backups.filter(({ snapshot }) => snapshot !== undefined);
  const oldest = snapshots.at(-kept);
  if (oldest === undefined) return;
  for (const { snapshot, segments } of backups.slice(0, backups.indexOf(oldest))) {
    for (const path of [snapshot, ...segments.map((segment) => segment.path)])
      if (path !== undefined) await disk.remove(path);
  }
}

const unfinished = /^\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.db\.part$/;

/** Removes what a crash of this member has left of a snapshot. Errors: those of the system. */
export async function removeUnfinished(directory: string, name: string, disk: BackupDisk): Promise<void> {
  const prefix = `${encodeURIComponent(name)}-`;
  for (const file of await disk.list(directory)) {
    if (file.startsWith(prefix) && unfinished.test(file.slice(prefix.length)))
      await disk.remove(join(directory, file));
  }
}

async function isOwn(files: BackupFiles, owner: Owner, disk: BackupDisk): Promise<boolean> {
  const head = await headOf(files, disk);
  return head === undefined ? files.member === owner.name : head.clusterId === owner.clusterId;
}

/** Of the first segment that has one. Errors: those of the system. */
export async function headOf({ segments }: BackupFiles, disk: BackupDisk): Promise<SegmentHead | undefined> {
  for (const { path } of segments) {
    try {
      await using segment = await SegmentReader.open(path, disk);
      return segment.head;
    } catch (error) {
      if (!(error instanceof TruncatedSegment)) throw error;
    }
  }
  return undefined;
}

/** Finds the position in a backup directory where the archived log can continue without another snapshot. */
interface EndOfLog {
  /** Name of the backup that the newest file belongs to. */
  readonly backup: string;
  /** The newest entry in that file, or the one before it. */
  readonly last: EntryId;
}

/** `backups`: of this cluster, the oldest first. Undefined if no log follows the newest snapshot. Errors: those of the system. */
export async function endOfLog(
  backups: readonly BackupFiles[],
  disk: BackupDisk,
): Promise<EndOfLog | undefined> {
  const newest = backups.findLastIndex(({ snapshot }) => snapshot !== undefined);
  if (newest < 0) return undefined;
  const files = backups
    .slice(newest)
    .flatMap(({ name, segments }) => segments.map(({ path }) => ({ name, path })));
  for (const { name, path } of files.reverse()) {
    const last = await lastEntryOf(path, disk);
    if (last !== undefined) return { backup: name, last };
  }
  return undefined;
}

/** Undefined if the file has not even its head. */
async function lastEntryOf(path: string, disk: BackupDisk): Promise<EntryId | undefined> {
  let last: EntryId | undefined;
  try {
    await using segment = await SegmentReader.open(path, disk);
    last = segment.head.previous;
    for await (const batch of segment.batches()) {
      const entry = batch.entries.at(-1);
      if (entry !== undefined) last = idOf(entry);
    }
  } catch (error) {
    if (!(error instanceof TruncatedSegment)) throw error;
  }
  return last;
}
