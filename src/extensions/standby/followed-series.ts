/**
 * Which series of a backup directory a standby reads (backups/series.ts). Its timelines name the series that its store comes from. It
 * reads the log of that one alone, and resyncs only from that one or from a related one that supersedes it.
 */
import type { LogPosition } from "../../core/timelines/role.js";
import type { History, Timeline } from "../../core/timelines/timelines.js";
import {
  type BackupLocation,
  chooseSeries,
  depthIn,
  derivedTimelineId,
  isDerived,
  isRelated,
  type RestorableSeries,
  SeveralSeries,
  supersedes,
  timelinesOf,
} from "../backups/choose-series.js";
import { isForked } from "../backups/series.js";

export interface StandbyStore extends History {
  readonly logPosition: LogPosition;
}

/** The series whose log continues the store; undefined if the directory lacks it. Errors: SeveralSeries. */
export function followedSeries(
  own: StandbyStore,
  all: readonly RestorableSeries[],
  location: BackupLocation,
): RestorableSeries | undefined {
  const last = own.timelines.at(-1);
  if (last === undefined) return undefined;
  const named = all.find(({ ids }) => ids.includes(last.series ?? ""));
  if (named !== undefined) return named;
  const shown = all.filter(
    (series) => !series.isFork && depthIn(own.timelines, series) === own.timelines.length - 1,
  );
  if (shown.length > 0 || last.series !== undefined) return shown.at(-1);
  const running = possibleSources(own, all);
  if (running.length <= 1) return running[0];
  if (location.choice === undefined) throw new SeveralSeries(location.directory, running);
  return chooseSeries(running, location);
}

/** The series to resync from; undefined if all are of other clusters. Errors: those of `chooseSeries`. */
export function nextSeries(
  own: StandbyStore,
  all: readonly RestorableSeries[],
  location: BackupLocation,
): RestorableSeries | undefined {
  const [first] = own.timelines;
  if (first === undefined || all.length === 0) return chooseSeries(all, location);
  // A cluster that has never followed a directory could roll back to its own old backups.
  if (!isDerived(first)) return undefined;
  const followed = followedSeries(own, all, location);
  const related = all.filter((series) => {
    if (followed === undefined) return isRelated(own, series);
    // Release 0.3.0 may have given the timeline no id. A restore from it still says which writes it lacks.
    const isLegacyRestore = followed.ids.length === 0 && series.timelines.length > 1;
    const isNext = supersedes(series, followed, all) && !isForked(followed, all);
    const isShown = isRelated(series, followed) || isLegacyRestore;
    return series === followed || (isShown && (location.choice !== undefined || isNext));
  });
  if (related.length === 0) return undefined;
  const chosen = chooseSeries(location.choice === undefined ? related : all, location);
  return related.includes(chosen) ? chosen : undefined;
}

/** The timelines of `series` as the standby stores them. Those that it has already keep their ids, although the primary has named one since. */
export function storedTimelines(
  series: RestorableSeries,
  own: History,
  followed: RestorableSeries | undefined,
): Timeline[] {
  const sharedDepth =
    followed === series ? own.timelines.length - 1 : followed && depthIn(series.timelines, followed);
  return timelinesOf(series).map(({ isProvisional, ...timeline }, at, { length }) => {
    const source = series.timelines[at];
    const sourceId = source === undefined || isProvisional ? series.dataIds[0] : timeline.id;
    const known = own.timelines[at];
    const isKnown = at <= Math.max(0, sharedDepth ?? 0) || known?.sourceId === timeline.id;
    const newId = at === 0 ? derivedTimelineId(series.clusterId!) : source!.id;
    const id = isKnown && known !== undefined ? known.id : newId;
    return { ...timeline, id, sourceId, series: at === length - 1 ? series.ids[0] : timeline.series };
  });
}

/** Finds the series of a store that release 0.3.0 or an earlier one has filled or fed. An empty restart begins after all that the standby has read. */
function possibleSources(
  { timelines, revision, logPosition: { timeMs } }: StandbyStore,
  all: readonly RestorableSeries[],
): RestorableSeries[] {
  const alike = all.filter(
    (series) =>
      timelines[0]!.id === derivedTimelineId(series.clusterId!) &&
      timelinesOf(series).length === timelines.length,
  );
  const legacy = alike.filter(({ backups, legacyMs }) => backups[0]!.savedMs <= legacyMs);
  const begun = alike.filter(
    (series) =>
      series.sinceMs <= timeMs || (legacy.includes(series) && series.backups[0]!.earliestMs <= timeMs),
  );
  // Those releases do not record when a series began, and may have pruned its beginning.
  if (begun.length === 0) return legacy.filter(({ firstRevision }) => firstRevision >= revision);
  const running = begun.filter(({ untilMs }) => untilMs >= timeMs);
  return running.length > 0 ? running : begun;
}
