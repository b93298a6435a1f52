/**
 * The files of a backup directory. Each snapshot has a name with its time in UTC, and the log that follows it has the same
 * name with the index of its first entry and the member that wrote it:
 *
 *   m1-2026-12-19T18-04-05.db                                     complete, with its SHA-256
 *   m1-2026-12-19T18-04-05.0000000000012345-8e9e05c52164694d.log  the log after it, in segments
 *   m1-2026-12-20T18-04-05.db.part                                being written, or left by a crash
 *
 * A backup that is stored as objects (object-names.ts) also has its series in its name: m1-2026-12-19T18-04-05_5f0c2a9e41d7b386.
 */

import type { EpochMs, Index, MemberId } from "../../../base/brand.js";
import { catalogPrefix, type LogSummary, parseObjectName, type SnapshotSummary } from "./object-names.js";

export interface ArchiveSegment {
  readonly path: string;
  readonly firstIndex: Index;
  /** Id of the member, as in the name. */
  readonly writer: string;
  /** What the name of an object says. A plain file has none, and may still grow. */
  readonly summary?: LogSummary;
}

/** A snapshot with the log after it, or one of the two. */
export interface BackupFiles {
  /** The name without an extension: "m1-2026-12-19T18-04-05". */
  readonly name: string;
  /** The member in the name. */
  readonly member: string;
  /** The series in the name. */
  readonly series: string | undefined;
  /** The time in the name, which is rounded up, and the earliest one that it may stand for. */
  readonly savedMs: EpochMs;
  readonly earliestMs: EpochMs;
  /** True if that time is still to come. A clock was wrong, so the time says nothing about which backup is newer. */
  readonly isDatedAhead: boolean;
  /** Path of the snapshot; undefined if it was not finished, or was deleted. */
  readonly snapshot: string | undefined;
  /** Set if the snapshot is an object. */
  readonly summary?: SnapshotSummary;
  /** The log segments, ordered by their first entries. If the log consists of objects, these are only its heads: `Archive.logOf` lists all. */
  readonly segments: readonly ArchiveSegment[];
}

export const snapshotEnding = ".db";
export const nameResolutionMs = 1_000;
/** The clocks of those that share a directory or a copy may differ by as much. */
const clocksDifferMsMax = 60_000;

export function isDatedAhead(savedMs: EpochMs, nowMs: EpochMs): boolean {
  return savedMs > nowMs + clocksDifferMsMax;
}

/** The latest of the times that are not dated ahead; 0 if there is none. */
export function newestTime(times: readonly EpochMs[], nowMs: EpochMs): EpochMs {
  return Math.max(0, ...times.filter((timeMs) => !isDatedAhead(timeMs, nowMs)));
}

/** The time is rounded up, so that everything in the snapshot is older. */
export function backupName(member: string, savedMs: EpochMs, series?: string): string {
  const stamp = new Date(Math.ceil(savedMs / nameResolutionMs) * nameResolutionMs).toISOString().slice(0, 19);
  return `${encodeURIComponent(member)}-${stamp.replaceAll(":", "-")}${series === undefined ? "" : `_${series}`}`;
}

export function segmentName(backup: string, firstIndex: Index, writer: MemberId): string {
  return `${backup}.${String(firstIndex).padStart(16, "0")}-${writer.toString(16)}.log`;
}

const plainName = /^(.+)\.(?:db|(\d{16})-([0-9a-f]+)\.log)$/;

/** The name of the backup that a file or an object would belong to. */
export function backupOf(file: string): string | undefined {
  return parseObjectName(file)?.backup ?? plainName.exec(file)?.[1];
}

export function hasObjects(files: BackupFiles): boolean {
  return [files, ...files.segments].some(({ summary }) => summary !== undefined);
}

/** All backups in the order of their times. Other files are left out. */
export function backupsAmong(
  listed: readonly string[],
  nowMs: EpochMs,
  pathOf: (name: string) => string,
): BackupFiles[] {
  const found = new Map<
    string,
    { snapshot: string | undefined; summary?: SnapshotSummary; readonly segments: ArchiveSegment[] }
  >();
  for (const file of listed) {
    // Segments that are objects are far too many to parse here.
    const object = file.startsWith(catalogPrefix) ? parseObjectName(file) : undefined;
    const isPlain = file.endsWith(snapshotEnding) || file.endsWith(".log");
    const [, name = object?.backup, index, writer = ""] = (isPlain && plainName.exec(file)) || [];
    if (name === undefined) continue;
    const backup = found.getOrInsert(name, { snapshot: undefined, segments: [] });
    const path = pathOf(file);
    if (object?.kind === "head") backup.segments.push({ path, ...object.span });
    else if (index !== undefined) backup.segments.push({ path, firstIndex: Number(index), writer });
    else if (object?.kind === "snapshot") Object.assign(backup, { snapshot: path, summary: object.summary });
    else backup.snapshot ??= path;
  }
  return [...found]
    .flatMap(([name, files]) => {
      const [, member, date, time, series] =
        /^(.+)-(\d{4}-\d\d-\d\d)T(\d\d-\d\d-\d\d)(?:_([0-9a-f]+))?$/.exec(name) ?? [];
      const savedMs = Date.parse(`${date}T${time?.replaceAll("-", ":")}Z`);
      if (member === undefined || Number.isNaN(savedMs)) return [];
      const earliestMs = savedMs - nameResolutionMs;
      const times = { savedMs, earliestMs, isDatedAhead: isDatedAhead(savedMs, nowMs) };
      files.segments.sort((a, b) => a.firstIndex - b.firstIndex);
      return { name, member: decodeMember(member), series, ...times, ...files };
    })
    .sort((a, b) => a.savedMs - b.savedMs || (a.name < b.name ? -1 : 1));
}

/** `backups` in the order of their times. Those that are dated ahead come last, because they may be older than all others. */
export function newestFirst(backups: readonly BackupFiles[]): BackupFiles[] {
  const ahead = backups.filter((files) => files.isDatedAhead);
  return [...ahead, ...backups.filter((files) => !files.isDatedAhead)].reverse();
}

function decodeMember(encoded: string): string {
  try {
    return decodeURIComponent(encoded);
  } catch {
    // Someone else named this file.
    return encoded;
  }
}
