/**
 * The files of a backup directory. Each snapshot has a name with its time in UTC, and the log that follows it has the same
 * name with the index of its first entry and the member that wrote it:
 *
 *   m1-2026-12-19T18-04-05.db                                     complete, with its SHA-256
 *   m1-2026-12-19T18-04-05.0000000000012345-8e9e05c52164694d.log  the log after it, in segments
 *   m1-2026-12-20T18-04-05.db.part                                being written, or left by a crash
 */

import { join } from "node:path";
import type { EpochMs, Index, MemberId } from "../../base/brand.js";
import { localDisk } from "./backup-disk.js";

export interface ArchiveSegment {
  readonly path: string;
  readonly firstIndex: Index;
  /** Id of the member, as in the name. */
  readonly writer: string;
}

/** A snapshot with the log after it, or one of the two. */
export interface BackupFiles {
  /** Without an ending: "m1-2026-12-19T18-04-05". */
  readonly name: string;
  /** The member in the name. */
  readonly member: string;
  /** The time in the name, which is rounded up, and the earliest one that it may stand for. */
  readonly savedMs: EpochMs;
  readonly earliestMs: EpochMs;
  /** True if that time is still to come. A clock was wrong, so the time says nothing about which backup is newer. */
  readonly isDatedAhead: boolean;
  /** Path of the snapshot; undefined if it was not finished, or was deleted. */
  readonly snapshot: string | undefined;
  /** In the order of their first entries. */
  readonly segments: readonly ArchiveSegment[];
}

export const snapshotEnding = ".db";
export const nameResolutionMs = 1_000;
/** The clocks of those that share a directory or a copy may differ by as much. */
const clocksDifferMsMax = 60_000;

export function isDatedAhead(savedMs: EpochMs, nowMs: EpochMs): boolean {
  return savedMs > nowMs + clocksDifferMsMax;
}

/** The time is rounded up, so that everything in the snapshot is older. */
export function backupName(member: string, savedMs: EpochMs): string {
  const stamp = new Date(Math.ceil(savedMs / nameResolutionMs) * nameResolutionMs).toISOString().slice(0, 19);
  return `${encodeURIComponent(member)}-${stamp.replaceAll(":", "-")}`;
}

export function segmentName(backup: string, firstIndex: Index, writer: MemberId): string {
  return `${backup}.${String(firstIndex).padStart(16, "0")}-${writer.toString(16)}.log`;
}

/** All backups in the order of their times. Other files are left out. Errors: those of the system. */
export async function listBackups(
  directory: string,
  nowMs: EpochMs,
  disk = localDisk,
): Promise<readonly BackupFiles[]> {
  const found = new Map<string, { snapshot: string | undefined; readonly segments: ArchiveSegment[] }>();
  for (const file of (await disk.list(directory)).sort()) {
    const [, name, index, writer = ""] =
      /^(.+-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d)\.(?:db|(\d{16})-([0-9a-f]+)\.log)$/.exec(file) ?? [];
    if (name === undefined || Number.isNaN(timeIn(name))) continue;
    const backup = found.get(name) ?? { snapshot: undefined, segments: [] };
    found.set(name, backup);
    const path = join(directory, file);
    if (index === undefined) backup.snapshot = path;
    else backup.segments.push({ path, firstIndex: Number(index), writer });
  }
  return [...found]
    .map(([name, files]) => {
      const savedMs = timeIn(name);
      const earliestMs = savedMs - nameResolutionMs;
      const times = { savedMs, earliestMs, isDatedAhead: isDatedAhead(savedMs, nowMs) };
      return { name, member: memberIn(name), ...times, ...files };
    })
    .sort((a, b) => a.savedMs - b.savedMs || (a.name < b.name ? -1 : 1));
}

/** `backups` in the order of their times. Those that are dated ahead come last, because they may be older than all others. */
export function newestFirst(backups: readonly BackupFiles[]): BackupFiles[] {
  const ahead = backups.filter((files) => files.isDatedAhead);
  return [...ahead, ...backups.filter((files) => !files.isDatedAhead)].reverse();
}

const stampLength = "-2026-12-19T18-04-05".length;

function memberIn(name: string): string {
  const encoded = name.slice(0, -stampLength);
  try {
    return decodeURIComponent(encoded);
  } catch {
    // Someone else named this file.
    return encoded;
  }
}

function timeIn(name: string): EpochMs {
  const [date, time] = name.slice(1 - stampLength).split("T") as [string, string];
  return Date.parse(`${date}T${time.replaceAll("-", ":")}Z`);
}
