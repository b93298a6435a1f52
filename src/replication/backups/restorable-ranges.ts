/** What can be restored from continuous backups, and what cannot. It needs no key: of objects it reads only the names, so it sees no damage in them. */
import type { ClusterId, EpochMs, Revision } from "../../base/brand.js";
import type { Archive } from "../../storage/backups/archive.js";
import { openArchive } from "../../storage/backups/open-archive.js";
import { Catalog } from "./catalog.js";
import {
  chooseSeries,
  latestOf,
  namesOf,
  parseLocation,
  type Restorable,
  readablePosition,
  restorablesOf,
} from "./choose-series.js";
import { LogChain } from "./log-chain.js";

export interface RestorePoint {
  readonly revision: Revision;
  readonly timeMs: EpochMs;
}

export interface RestorableRange {
  readonly from: RestorePoint;
  readonly to: RestorePoint;
  /** Why the states right after `to` cannot be restored; undefined if the backups just end there. */
  readonly gap: string | undefined;
}

export interface SeriesRanges {
  /** LOCATION#ID */
  readonly location: string;
  /** True if a restore without an ID takes this series. */
  readonly isDefault: boolean;
  readonly clusterId: ClusterId | undefined;
  readonly snapshots: readonly (RestorePoint & { readonly path: string; readonly isEncrypted: boolean })[];
  readonly ranges: readonly RestorableRange[];
}

/** `from`: a directory or a URL, with `#ID` for one series. All lists have the oldest first. Errors: see `isRestoreFailure`. */
export async function listRestorable(from: string, nowMs: EpochMs): Promise<SeriesRanges[]> {
  const location = parseLocation(from);
  using archive = await openArchive(location.directory);
  const all = await restorablesOf(await new Catalog(archive).list(nowMs), archive);
  const latest = latestOf(all);
  const found: SeriesRanges[] = [];
  for (const series of location.choice === undefined ? all : [chooseSeries(all, location)]) {
    found.push({
      location: `${location.directory}#${namesOf(series)[0]}`,
      isDefault: latest.length === 1 && latest[0] === series,
      clusterId: series.clusterId,
      ...(await rangesOf(series, archive)),
    });
  }
  return found;
}

async function rangesOf(
  series: Restorable,
  archive: Archive,
): Promise<Pick<SeriesRanges, "snapshots" | "ranges">> {
  const starts = series.backups.flatMap((files, at) => {
    const position = readablePosition(files, series, archive);
    if (position === undefined) return [];
    return {
      files,
      at,
      applied: position.applied,
      from: { revision: position.revision, timeMs: files.savedMs },
    };
  });
  const ranges: RestorableRange[] = [];
  let from: RestorePoint | undefined;
  for (const [number, start] of starts.entries()) {
    const next = starts[number + 1];
    const chain = new LogChain(start.applied, series.backups.slice(start.at, next?.at), archive);
    from ??= start.from;
    let to = start.from;
    for await (const { revision = to.revision, timeMs } of chain.outline())
      to = { revision, timeMs: Math.max(timeMs, to.timeMs) };
    if (next !== undefined && chain.lastIndex >= next.applied.index) continue;
    const missing =
      next && `the log from entry ${chain.lastIndex + 1} to ${next.applied.index} is not in the archive`;
    ranges.push({ from, to, gap: chain.isWhole ? missing : chain.problem });
    from = undefined;
  }
  const snapshots = starts.map(({ from, files: { snapshot, summary } }) => ({
    ...from,
    path: snapshot!,
    isEncrypted: Boolean(summary?.fingerprint),
  }));
  return { snapshots, ranges };
}
