/**
 * Finds the snapshot and the part of the log from which a state can be restored, and checks that the log reaches it. Nothing
 * is written here.
 */

import type { EpochMs, Index, Revision } from "../../base/brand.js";
import { branchPointOf, startOf as startOfTimeline } from "../../core/timelines/timelines.js";
import { SnapshotError } from "../../storage/etcd/snapshot-error.js";
import { type Candidate, Candidates, type RestoreTarget } from "./candidates.js";
import { Catalog } from "./catalog.js";
import {
  chooseSeries,
  isRelated,
  lineOf,
  type RestorableSeries,
  restorableSeriesOf,
  SeveralSeries,
} from "./choose-series.js";
import { LogChain } from "./log-chain.js";
import { endOfLog, lostEnd } from "./log-end.js";
import {
  batchesUntil,
  pointAfter,
  RepeatedTimes,
  type RestorePoint,
  type RoughInterval,
} from "./rough-times.js";
import { hasSnapshot, type Series } from "./series.js";
import type { Archive } from "./storage/archive.js";
import type { BackupFiles } from "./storage/backup-files.js";
import { readEndMarkers } from "./storage/end-markers.js";
import type { Batch } from "./storage/segment-format.js";

export interface FoundState extends Pick<LogExtent, "index" | "revision" | "timeMs"> {
  readonly files: BackupFiles;
  readonly snapshot: string;
  /** The highest revision in the backups of this cluster, on any of its timelines. Clients may have seen it. */
  readonly highestRevision: Revision;
  /** Says why the log of the newest state ends early: its end is torn, or the operator has skipped an unreadable series. */
  readonly warning: string | undefined;
  /** The log after it, up to a time, or at least up to a revision. Errors: SnapshotError, and those of the system. */
  batches(archive: Archive, onRough?: (interval: RoughInterval) => void): AsyncIterable<Batch>;
}

/** How far the log after a snapshot goes. */
interface LogExtent {
  readonly index: Index;
  readonly revision: Revision;
  readonly timeMs: EpochMs;
  readonly isEnough: boolean;
  /** Set if the log has the time of the target twice. */
  readonly rough?: RoughInterval | undefined;
  readonly problem: string | undefined;
}

/** The backups have had later writes than a restore can reach. */
export class LogEndsEarly extends SnapshotError {
  /** `last`: the last state that can be restored. `problem` has no advice. */
  constructor(
    readonly problem: string,
    readonly last: RestorePoint,
  ) {
    super(`${problem}. To accept the loss of the later writes, restore with --to-revision ${last.revision}`);
  }
}

/** `choice`: the id of a series. Errors: SnapshotError, also SeveralSeries and LogEndsEarly, and those of the system. */
export async function findState(
  archive: Archive,
  target: RestoreTarget,
  nowMs: EpochMs,
  choice?: string,
): Promise<FoundState> {
  // Any other target is either reached or refused.
  const markers = target.kind === "newest" ? await readEndMarkers(archive) : [];
  const all = await new Catalog(archive).list(nowMs);
  const restorables = await restorableSeriesOf(all, archive);
  const chosen = chooseSeries(restorables, { directory: archive.location, choice });
  const line = target.kind === "newest" ? [chosen] : lineOf(chosen, restorables);
  const related = restorables.filter((series) => line.includes(series) || isRelated(chosen, series));
  const candidates = new Candidates(line, all, target, archive);
  let best: (LogExtent & Candidate) | undefined;
  for (const candidate of candidates.newestFirst()) {
    const reach = await reachOf(candidate, chainOf(candidate, archive), target);
    if (reach.isEnough) {
      if (target.kind === "revision") refuseAbandoned(target.revision, candidate, line, archive);
      const isNewest = target.kind === "newest";
      const unreadable = isNewest ? unreadableAfter(candidate, all) : undefined;
      // A backup without an id may belong to the chosen series.
      const rivals = all.filter(({ ids }) => isNewest && (choice === undefined || ids.length === 0));
      const lost = lostEnd({ ids: chosen.ids, backups: candidate.backups }, reach.index, markers);
      const later =
        (choice === undefined && unreadable) ||
        (await orphanedLog(rivals, candidate, reach, archive)) ||
        (lost && (reach.problem ?? unreadable ?? lost));
      if (later !== undefined) throw unreachable(target, { ...reach, problem: later });
      const batches: FoundState["batches"] = (from, onRough = () => {}) => {
        if (reach.rough !== undefined) onRough(reach.rough);
        const log = batchesTo(target, candidate, chainOf(candidate, from), reach);
        return target.kind === "time" ? batchesUntil(target.timeMs, startOf(candidate), log, onRough) : log;
      };
      return {
        ...reach,
        files: candidate.files,
        snapshot: candidate.snapshot,
        highestRevision: Math.max(...related.map(({ revision }) => revision)),
        warning: reach.problem ?? unreadable,
        batches,
      };
    }
    best ??= { ...reach, ...candidate };
  }
  const next = candidates.next();
  if (best === undefined)
    throw new SnapshotError(`${describe(target)} is older than the oldest backup, ${describeBackup(next!)}`);
  const isAcross =
    next !== undefined && branchPointOf(best.position.timelines) !== branchPointOf(next.position.timelines);
  const why = isAcross
    ? ". It is on a new timeline: there was a failover, a switchover or a restore in between"
    : "";
  throw unreachable(target, best, next && `. The next backup is ${describeBackup(next)}${why}`);
}

/**
 * Refuses a revision from an abandoned timeline. After a restore, two timelines have the same revisions with different data, and the earlier one
 * must not stand in for the later one.
 */
function refuseAbandoned(
  revision: Revision,
  { files }: Candidate,
  line: readonly RestorableSeries[],
  archive: Archive,
): void {
  const at = line.findIndex(({ backups }) => backups.includes(files));
  const own = line[at]!;
  const hasRewritten = ({ timelines, revision: last }: RestorableSeries): boolean =>
    timelines.length > 1 &&
    branchPointOf(timelines) !== branchPointOf(own.timelines) &&
    startOfTimeline(timelines, timelines.length - 1) < revision &&
    revision <= Math.min(last, own.revision);
  const later = line.slice(at + 1).filter(hasRewritten);
  if (later.length === 0) return;
  const problem = `can restore revision ${revision} only from an earlier timeline, where it has other data`;
  throw new SeveralSeries(archive.location, [own, ...later], problem);
}

/** A later backup whose heads cannot be read may continue the log. */
function unreadableAfter({ files }: Candidate, all: readonly Series[]): string | undefined {
  const later = all.find(({ unreadable, backups }) => unreadable && backups[0]!.savedMs > files.savedMs);
  return later && `the later backup ${later.backups[0]!.name} cannot be read: ${later.unreadable!.message}`;
}

/** Describes a log that continued after `reach` in a series whose only snapshot has failed or is lost. */
async function orphanedLog(
  all: readonly Series[],
  candidate: Candidate,
  reach: LogExtent,
  archive: Archive,
): Promise<string | undefined> {
  for (const { backups } of all.toReversed()) {
    if (backups.some((files) => hasSnapshot(files) || candidate.backups.includes(files))) continue;
    const end = await endOfLog(backups, archive);
    if (end?.revision !== undefined && end.timeMs > reach.timeMs)
      return `the later backup ${end.backup} reaches revision ${end.revision}, but ${end.damage ?? "its series has no snapshot"}`;
  }
  return undefined;
}

function chainOf({ backups, position }: Candidate, archive: Archive): LogChain {
  return new LogChain(position.applied, backups, archive);
}

/** Follows the log up to the target: files with all their checksums, and objects by their names. */
async function reachOf(candidate: Candidate, chain: LogChain, target: RestoreTarget): Promise<LogExtent> {
  let point = startOf(candidate);
  const repeated = new RepeatedTimes(point);
  let reach: LogExtent | undefined;
  for await (const batch of chain.outline()) {
    point = pointAfter(point, batch);
    if (target.kind === "revision" && point.revision > target.revision) break;
    if (target.kind !== "time") continue;
    repeated.add(batch);
    if (!reaches(point, target)) continue;
    // The rest shows whether the clock came by this time again.
    reach ??= reachAt(point, chain, target);
    chain.endWithThisBackup();
  }
  reach ??= reachAt(point, chain, target);
  return target.kind === "time" ? { ...reach, rough: repeated.around(target.timeMs) } : reach;
}

/** Fails rather than end early: damage in an object shows only now. */
async function* batchesTo(
  target: RestoreTarget,
  candidate: Candidate,
  chain: LogChain,
  found: LogExtent,
): AsyncGenerator<Batch> {
  let point = startOf(candidate);
  for await (const batch of chain.batches()) {
    // The log has grown since it was found, and members that have agreed on its end must all stop there.
    if (target.kind === "newest" && chain.lastIndex > found.index) {
      const entries = batch.entries.filter(({ index }) => index <= found.index);
      yield { ...batch, entries, revision: undefined };
      return;
    }
    point = pointAfter(point, batch);
    yield batch;
  }
  const reach = reachAt(point, chain, target);
  if (!reach.isEnough) throw unreachable(target, reach);
  if (target.kind === "newest" && reach.revision < found.revision) {
    const problem = `its segments up to revision ${found.revision} were deleted meanwhile, or do not continue it`;
    throw unreachable(target, { ...reach, problem });
  }
}

function startOf({ position, files }: Candidate): RestorePoint {
  return { revision: position.revision, timeMs: files.savedMs };
}

function reaches({ revision, timeMs }: RestorePoint, target: RestoreTarget): boolean {
  if (target.kind === "revision") return revision >= target.revision;
  return target.kind === "time" && timeMs >= target.timeMs;
}

function reachAt(
  point: RestorePoint,
  { isWhole, problem, lastIndex }: LogChain,
  target: RestoreTarget,
): LogExtent {
  const isEnough = reaches(point, target) || (target.kind === "newest" && isWhole);
  return { ...point, index: lastIndex, isEnough, problem };
}

/** `next`: a sentence about the backup after the target, if there is one. */
function unreachable(target: RestoreTarget, reach: LogExtent, next = ""): SnapshotError {
  const { revision, timeMs, problem } = reach;
  const end = `revision ${revision} of ${textOf(timeMs)}`;
  if (next === "" && problem === undefined)
    return new SnapshotError(`${describe(target)} is newer than the backups, which end with ${end}`);
  const reason = problem === undefined ? "" : `: ${problem}`;
  const text = `${describe(target)} cannot be restored, because the log ends with ${end}${reason}${next}`;
  return target.kind === "newest" ? new LogEndsEarly(text, { revision, timeMs }) : new SnapshotError(text);
}

function describe(target: RestoreTarget): string {
  if (target.kind === "newest") return "the newest state";
  return target.kind === "revision" ? `revision ${target.revision}` : textOf(target.timeMs);
}

function describeBackup({ snapshot, files, position: { revision } }: Candidate): string {
  return `${snapshot} with revision ${revision} of ${textOf(files.savedMs)}`;
}

function textOf(timeMs: EpochMs): string {
  return new Date(timeMs).toISOString();
}
