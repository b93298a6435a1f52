/** What can be restored from continuous backups, and what cannot. It needs no key: of objects it reads only the names, so it sees no damage in them. */
import type { ClusterId, EpochMs } from "../../base/brand.js";
import { Catalog } from "./catalog.js";
import {
  chooseSeries,
  latestOf,
  namesOf,
  parseLocation,
  type RestorableSeries,
  readablePosition,
  restorableSeriesOf,
} from "./choose-series.js";
import { LogChain } from "./log-chain.js";
import { lostEnd } from "./log-end.js";
import { inLogOrder } from "./log-order.js";
import { pointAfter, RepeatedTimes, type RestorePoint, type RoughInterval } from "./rough-times.js";
import { type Archive, readEach } from "./storage/archive.js";
import { type EndMarker, readEndMarkers } from "./storage/end-markers.js";
import { openArchive } from "./storage/open-archive.js";

interface RestorableRange {
  readonly from: RestorePoint;
  readonly to: RestorePoint;
  /** Why the states right after `to` cannot be restored; undefined if the backups just end there. */
  readonly gap: string | undefined;
  /** Each begins and ends with an archived object, so it can be longer than the period with rough times. */
  readonly rough: readonly RoughInterval[];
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
  const markers = await readEndMarkers(archive);
  const all = await restorableSeriesOf(await new Catalog(archive).list(nowMs), archive);
  const latest = latestOf(all);
  const found: SeriesRanges[] = [];
  for (const series of location.choice === undefined ? all : [chooseSeries(all, location)]) {
    found.push({
      location: `${location.directory}#${namesOf(series)[0]}`,
      isDefault: latest.length === 1 && latest[0] === series,
      clusterId: series.clusterId,
      ...(await rangesOf(series, markers, archive)),
    });
  }
  return found;
}

async function rangesOf(
  series: RestorableSeries,
  markers: readonly EndMarker[],
  archive: Archive,
): Promise<Pick<SeriesRanges, "snapshots" | "ranges">> {
  const backups = inLogOrder(series.backups);
  const starts = backups.flatMap((files, at) => {
    const position = readablePosition(files, series, archive);
    if (position === undefined) return [];
    return {
      files,
      at,
      applied: position.applied,
      from: { revision: position.revision, timeMs: files.savedMs },
    };
  });
  const parts = await readEach(starts, async (start, number) => {
    const next = starts[number + 1];
    const chain = new LogChain(start.applied, backups.slice(start.at, next?.at), archive);
    return { start, next, chain, ...(await follow(chain, start.from)) };
  });
  const ranges: RestorableRange[] = [];
  let from: RestorePoint | undefined;
  const rough: RoughInterval[] = [];
  let furthest = parts[0]!;
  for (const part of parts) {
    const { start, next, intervals } = part;
    from ??= start.from;
    rough.push(...intervals);
    if (part.chain.lastIndex >= furthest.chain.lastIndex) furthest = part;
    const { chain, to } = furthest;
    if (next !== undefined && chain.lastIndex >= next.applied.index) continue;
    const missing = next
      ? `the log from entry ${chain.lastIndex + 1} to ${next.applied.index} is not in the archive`
      : lostEnd(series, chain.lastIndex, markers);
    ranges.push({ from, to, gap: chain.isWhole ? missing : chain.problem, rough: rough.splice(0) });
    from = undefined;
  }
  const snapshots = starts.map(({ from, files: { snapshot, summary } }) => ({
    ...from,
    path: snapshot!,
    isEncrypted: Boolean(summary?.fingerprint),
  }));
  return { snapshots, ranges };
}

async function follow(chain: LogChain, start: RestorePoint) {
  const all: RoughInterval[] = [];
  const repeated = new RepeatedTimes(start);
  let to = start;
  for await (const batch of chain.outline()) {
    repeated.add(batch);
    const before = to;
    to = pointAfter(before, batch);
    if (batch.earliestMs === undefined) continue;
    const from = { ...before, timeMs: Math.max(before.timeMs, batch.earliestMs) };
    all.push({ from: all.at(-1)?.to === before ? all.pop()!.from : from, to });
  }
  return {
    to,
    intervals: [...all, ...repeated.intervals].filter(
      ({ from, to }) => from.revision < to.revision && from.timeMs < to.timeMs,
    ),
  };
}
