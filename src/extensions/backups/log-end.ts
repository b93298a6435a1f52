/** Finds where an archived log ends, which may be after damage. All functions fail with the errors of the system. */

import type { EpochMs, Index, Revision } from "../../base/brand.js";
import { inLogOrder, LaterWriters, lastPlaintextBackup, writerKey } from "./log-order.js";
import type { Series } from "./series.js";
import type { Archive } from "./storage/archive.js";
import { type ArchiveSegment, type BackupFiles, newestFirst } from "./storage/backup-files.js";
import type { EndMarker } from "./storage/end-markers.js";
import { type EntryId, idOf } from "./storage/segment-format.js";
import { isUnfinished, isUnreadable, TruncatedSegment } from "./storage/segment-reader.js";

export interface EndOfLog {
  /** Name of the backup whose log goes furthest. */
  readonly backup: string;
  /** The newest entry in that log, or the one before it. */
  readonly last: EntryId;
  /** Undefined if that backup has no complete batch. */
  readonly revision: Revision | undefined;
  /** The cluster was still running then. */
  readonly timeMs: EpochMs;
  /** The entry at the index `sought`, if it is in one of the last segments. */
  readonly found: EntryId | undefined;
  /** Set if one of the last segments is damaged, so that no restore may reach this end. */
  readonly damage: string | undefined;
}

interface Search {
  readonly sought?: Index;
  /** Called for a file that is unreadable or damaged, in which the log may go further. */
  readonly onUnreadable?: () => void;
}

/** `backups`: of one series, the oldest first. Undefined if none has a log. */
export async function endOfLog(
  backups: readonly BackupFiles[],
  archive: Archive,
  search: Search = {},
): Promise<EndOfLog | undefined> {
  const later = new LaterWriters();
  // After a correction of the clock, release 0.4 continues the latest by its name, although it has written to a later one.
  const continued = [newestFirst(backups)[0], lastPlaintextBackup(backups)];
  let isSettled = false;
  let furthest: EndOfLog | undefined;
  for (const files of inLogOrder(backups).reverse()) {
    if (!continued.includes(files) && (isSettled || !later.mayBePassedBy(files))) continue;
    const end = await endOfBackup(files, archive, search);
    if (end === undefined) continue;
    if (furthest === undefined || end.last.index > furthest.last.index) furthest = end;
    else if (end.revision !== undefined) isSettled = true;
    // Without a batch, its writer may have had no quorum.
    if (end.revision !== undefined) later.add(files);
  }
  return furthest;
}

/** Describes the entries after `index` that a log has lost; undefined if no marker shows any. A series whose heads are lost has no id. */
export function lostEnd(
  { ids, backups }: Pick<Series, "ids" | "backups">,
  index: Index,
  markers: readonly EndMarker[],
): string | undefined {
  const [furthest] = markers
    .filter(({ series, backup }) => ids.includes(series) || backups.some(({ name }) => name === backup))
    .sort((a, b) => b.index - a.index);
  if (furthest === undefined || furthest.index <= index) return undefined;
  const { path, backup, revision } = furthest;
  const reached = revision > 0 ? `, at least up to revision ${revision}` : "";
  return `the log from entry ${index + 1} to ${furthest.index} is missing, although ${path} shows that it was archived in ${backup}${reached}`;
}

async function endOfBackup(
  files: BackupFiles,
  archive: Archive,
  search: Search,
): Promise<EndOfLog | undefined> {
  const { name, earliestMs } = files;
  const ends: SegmentEnd[] = [];
  // Two members may write for a moment, and then either of them continues.
  const finished = new Set<string>();
  for (const segment of (await archive.logOf(files)).toReversed()) {
    const writer = writerKey(segment);
    const end = finished.has(writer) ? undefined : await endOfSegment(segment, archive, search);
    if (end === undefined) continue;
    ends.push(end);
    if (end.revision > 0) finished.add(writer);
  }
  if (ends.length === 0) return undefined;
  return {
    backup: name,
    last: ends.reduce((newest, end) => (end.last.index > newest.last.index ? end : newest)).last,
    revision: Math.max(...ends.map(({ revision }) => revision)) || undefined,
    timeMs: Math.max(earliestMs, ...ends.map(({ timeMs }) => timeMs)),
    found: ends.find(({ found }) => found !== undefined)?.found,
    damage: ends.find(({ damage }) => damage !== undefined)?.damage,
  };
}

/** The numbers are 0 without a batch. */
interface SegmentEnd {
  last: EntryId;
  revision: Revision;
  timeMs: EpochMs;
  found: EntryId | undefined;
  damage?: string;
}

/** Finds the end of a segment; undefined if the file has neither its head nor an entry. */
async function endOfSegment(
  stored: ArchiveSegment,
  archive: Archive,
  { sought, onUnreadable }: Search,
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
    if (error instanceof TruncatedSegment) {
      const after = await archive.damageOf(stored, error);
      if (after === undefined) return end;
      onUnreadable?.();
      const last = after.last ?? end?.last;
      const revision = Math.max(after.revision, end?.revision ?? 0);
      const timeMs = after.timeMs || (end?.timeMs ?? 0);
      return last && { last, revision, timeMs, found: end?.found, damage: error.message };
    }
    if (isUnreadable(error)) onUnreadable?.();
    else if (!isUnfinished(error)) throw error;
  }
  return end;
}
