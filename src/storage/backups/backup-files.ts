/**
 * The files of a backup directory. A snapshot is named by its member, the random id of its series, and its time in UTC. The log that
 * follows it has the same name with the index of its first entry and the member that wrote it:
 *
 *   m1-id=5f0c2a9e41d7b386-2026-12-19T18-04-05.db                                     complete, with its SHA-256
 *   m1-id=5f0c2a9e41d7b386-2026-12-19T18-04-05.0000000000012345-8e9e05c52164694d.log  the log after it, in segments
 *   m1-id=5f0c2a9e41d7b386-2026-12-20T18-04-05.db.part                                being written, or left by a crash
 *
 * Releases up to 0.3.0 write no id, and read it as a part of the member's name. There, an equals sign is encoded.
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
  /** Without an ending. */
  readonly name: string;
  /** The member in the name. */
  readonly member: string;
  /** The id in the name. */
  readonly series: string | undefined;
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
/** The clocks of those that share a directory or a copy may differ by as much. */
const clocksDifferMsMax = 60_000;

export function isDatedAhead(savedMs: EpochMs, nowMs: EpochMs): boolean {
  return savedMs > nowMs + clocksDifferMsMax;
}

/** The time is rounded up, so that everything in the snapshot is older. */
export function backupName(member: string, series: string, savedMs: EpochMs): string {
  const stamp = new Date(Math.ceil(savedMs / 1_000) * 1_000).toISOString().slice(0, 19);
  return `${encodeURIComponent(member)}-id=${series}-${stamp.replaceAll(":", "-")}`;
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
      const [, member, series] = /^(.+?)(?:-id=([0-9a-f]{16}))?$/.exec(name.slice(0, -stampLength))!;
      const times = { savedMs, earliestMs: savedMs - 1_000, isDatedAhead: isDatedAhead(savedMs, nowMs) };
      return { name, member: decoded(member!), series, ...times, ...files };
    })
    .sort((a, b) => a.savedMs - b.savedMs || (a.name < b.name ? -1 : 1));
}

/** `backups` in the order of their times. Those that are dated ahead come last, because they may be older than all others. */
export function newestFirst(backups: readonly BackupFiles[]): BackupFiles[] {
  const ahead = backups.filter((files) => files.isDatedAhead);
  return [...ahead, ...backups.filter((files) => !files.isDatedAhead)].reverse();
}

const stampLength = "-2026-12-19T18-04-05".length;

function decoded(encoded: string): string {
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
