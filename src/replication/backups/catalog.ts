/**
 * Sorts the files of a backup directory into series. It reads only segments, because reads of a snapshot block the process.
 *
 * Releases up to 0.3.0 write no origin, also after a rollback. Such a backup is in the series whose log leads to it. A backup
 * without a log is a series of its own here, so neither retention nor a standby touches it.
 */

import type { EpochMs } from "../../base/brand.js";
import { isNamed } from "../../core/replication/timelines.js";
import type { Archive } from "../../storage/backups/archive.js";
import type { ArchiveSegment, BackupFiles } from "../../storage/backups/backup-files.js";
import { isSameEntry, type SegmentHead } from "../../storage/backups/segment-format.js";
import { isUnfinished } from "../../storage/backups/segment-reader.js";
import { endOfLog } from "./log-end.js";
import { isSameSeries, merged, type Series } from "./series.js";

/** How the log of one backup leads to a later one. "gap": it ends no later in index, term and time. An empty restart begins at index 1. */
type Link = "unbroken" | "gap" | "none";

/** What was read of a backup, and cannot change. */
interface Known {
  /** By path. */
  readonly heads: Map<string, SegmentHead>;
  /** By the path of the earlier backup's last segment. */
  readonly links: Map<string, Link>;
}

interface Listed extends Known {
  readonly files: BackupFiles;
  /** Of its first segment. */
  readonly head: SegmentHead;
}

export class Catalog {
  /** By the name of the backup. */
  private known = new Map<string, Known>();

  constructor(private readonly archive: Archive) {}

  /** In the order of their beginnings. Errors: SnapshotError for a segment of a newer release, and those of the system. */
  async list(nowMs: EpochMs): Promise<readonly Series[]> {
    let all: Series[] = [];
    const earlier: Listed[] = [];
    const kept = new Map<string, Known>();
    for (const files of await this.archive.backups(nowMs)) {
      const known = this.known.get(files.name) ?? { heads: new Map(), links: new Map() };
      kept.set(files.name, known);
      const heads = await this.headsOf(files, known);
      const listed = heads[0] && { ...known, files, head: heads[0] };
      const part = listed ? heads.map((head) => partOf(files, head)).reduce(merged) : partOf(files);
      const before = listed && (await this.leadingTo(listed, earlier, all));
      const same = all.filter((series) => series === before || isSameSeries(series, part));
      all = [...all.filter((series) => !same.includes(series)), [...same, part].reduce(merged)];
      if (listed) earlier.push(listed);
    }
    this.known = kept;
    return all.sort((a, b) => a.sinceMs - b.sinceMs);
  }

  private async headsOf({ segments }: BackupFiles, known: Known): Promise<SegmentHead[]> {
    const heads: SegmentHead[] = [];
    for (const segment of segments) {
      const { path, firstIndex, summary } = segment;
      const head = known.heads.get(path) ?? (await readHead(segment, this.archive));
      if (head === undefined) continue;
      heads.push(head);
      // A file without entries is written again when its cluster knows more about itself.
      const isFinal = firstIndex < segments.at(-1)!.firstIndex || isNamed(head.origin?.timelines ?? []);
      if (isFinal || summary !== undefined) known.heads.set(path, head);
    }
    return heads;
  }

  /** The series of a backup that an earlier release has begun. */
  private async leadingTo(
    next: Listed,
    earlier: readonly Listed[],
    all: readonly Series[],
  ): Promise<Series | undefined> {
    const { clusterId, branchPoint, previous, origin } = next.head;
    if (origin !== undefined && origin.legacyMs < next.files.savedMs) return undefined;
    let beforeGap: Series | undefined;
    for (const series of all.toReversed()) {
      if (series.clusterId !== clusterId || series.branchPoint !== branchPoint) continue;
      const own = earlier.filter(({ files }) => series.backups.includes(files));
      const before = own.findLast(({ head }) => head.previous.index <= previous.index);
      const link = before && (await this.linkOf(before.files, next));
      if (link === "unbroken") return series;
      if (link === "gap" && before === own.at(-1)) beforeGap ??= series;
    }
    return beforeGap;
  }

  private async linkOf(before: BackupFiles, { files, head: { previous }, links }: Listed): Promise<Link> {
    const { path } = before.segments.at(-1)!;
    if (links.has(path)) return links.get(path)!;
    const end = await endOfLog([before], this.archive, previous.index);
    if (end === undefined) return "none";
    const { last, found, timeMs } = end;
    const isFound = found !== undefined && isSameEntry(found, previous);
    const isEarlier = last.index < previous.index && last.term <= previous.term && timeMs <= files.savedMs;
    let link: Link = isEarlier || isSameEntry(last, previous) ? "gap" : "none";
    // Twins may have the same index and term, and a new leader's entry has no data.
    if (isFound && found.checksum && previous.checksum) link = "unbroken";
    links.set(path, link);
    return link;
  }
}

function partOf(files: BackupFiles, head?: SegmentHead): Series {
  const { sinceMs = files.savedMs, isFork = false, dataIds = [], timelines = [] } = head?.origin ?? {};
  const { series: id = files.series, legacyMs = id === undefined ? files.savedMs : 0 } = head?.origin ?? {};
  return {
    ...{ sinceMs, legacyMs, isFork, dataIds, timelines },
    sinceRevision: head?.origin?.sinceRevision ?? Number.POSITIVE_INFINITY,
    ids: id === undefined ? [] : [id],
    clusterId: head?.clusterId,
    branchPoint: head?.branchPoint ?? "",
    backups: [files],
  };
}

async function readHead(segment: ArchiveSegment, archive: Archive): Promise<SegmentHead | undefined> {
  try {
    await using reader = await archive.openSegment(segment);
    return reader.head;
  } catch (error) {
    if (isUnfinished(error)) return undefined;
    throw error;
  }
}
