/** Finds where an archived log ends. All functions fail with the errors of the system. */

import type { EpochMs, Index, Revision } from "../../base/brand.js";
import type { Archive } from "../../storage/backups/archive.js";
import type { ArchiveSegment, BackupFiles } from "../../storage/backups/backup-files.js";
import { type EntryId, idOf } from "../../storage/backups/segment-format.js";
import { isUnfinished } from "../../storage/backups/segment-reader.js";

export interface EndOfLog {
  /** Name of the backup that the newest file belongs to. */
  readonly backup: string;
  /** The newest entry in that file, or the one before it. */
  readonly last: EntryId;
  /** Undefined if that backup has no complete batch. */
  readonly revision: Revision | undefined;
  /** The cluster was still running then. */
  readonly timeMs: EpochMs;
  /** The entry at the index `sought`, if it is in one of the last segments. */
  readonly found: EntryId | undefined;
}

/** `backups`: of one series, the oldest first. Undefined if none has a log. */
export async function endOfLog(
  backups: readonly BackupFiles[],
  archive: Archive,
  sought?: Index,
): Promise<EndOfLog | undefined> {
  for (const files of backups.toReversed()) {
    const { name, earliestMs } = files;
    const ends: SegmentEnd[] = [];
    // Two members may write for a moment, and then either of them continues.
    const finished = new Set<string>();
    for (const segment of (await archive.logOf(files)).toReversed()) {
      const { writer } = segment;
      const end = finished.has(writer) ? undefined : await endOfSegment(segment, archive, sought);
      if (end === undefined) continue;
      ends.push(end);
      if (end.revision > 0) finished.add(writer);
    }
    if (ends.length === 0) continue;
    return {
      backup: name,
      last: ends.reduce((newest, end) => (end.last.index > newest.last.index ? end : newest)).last,
      revision: Math.max(...ends.map(({ revision }) => revision)) || undefined,
      timeMs: Math.max(earliestMs, ...ends.map(({ timeMs }) => timeMs)),
      found: ends.find(({ found }) => found !== undefined)?.found,
    };
  }
  return undefined;
}

/** The numbers are 0 without a batch. */
interface SegmentEnd {
  last: EntryId;
  revision: Revision;
  timeMs: EpochMs;
  found: EntryId | undefined;
}

/** Undefined if the file has not even its head. */
async function endOfSegment(
  stored: ArchiveSegment,
  archive: Archive,
  sought?: Index,
): Promise<SegmentEnd | undefined> {
  if (stored.summary !== undefined) return { ...stored.summary, found: undefined };
  let end: SegmentEnd | undefined;
  try {
    await using segment = await archive.openSegment(stored);
    const { previous } = segment.head;
    end = { last: previous, revision: 0, timeMs: 0, found: previous.index === sought ? previous : undefined };
    for await (const { entries, revision, timeMs } of segment.batches()) {
      const found = entries.find(({ index }) => index === sought);
      if (found !== undefined) end.found = idOf(found);
      if (entries.length > 0) end.last = idOf(entries.at(-1)!);
      end.revision = revision ?? end.revision;
      end.timeMs = timeMs;
    }
  } catch (error) {
    if (!isUnfinished(error)) throw error;
  }
  return end;
}
