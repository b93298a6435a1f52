/**
 * Finds the snapshot and the part of the log from which a state can be restored, and checks that the log reaches it. Nothing
 * is written here.
 */
import type { EpochMs, Revision } from "../../base/brand.js";
import { branchPointOf } from "../../core/replication/timelines.js";
import { type BackupDisk, localDisk } from "../../storage/backups/backup-disk.js";
import { type BackupFiles, newestFirst } from "../../storage/backups/backup-files.js";
import type { Batch } from "../../storage/backups/segment-format.js";
import { SnapshotError } from "../../storage/etcd/snapshot-error.js";
import type { SnapshotPosition } from "../../storage/etcd/snapshot-position.js";
import { Catalog } from "./catalog.js";
import { chooseSeries, lineOf, parseLocation, readPosition, restorablesOf } from "./choose-series.js";
import { LogChain } from "./log-chain.js";
import { backupsIn, hasSnapshot, type Series, sharesMembers } from "./series.js";

export type RestoreTarget =
  | { readonly kind: "newest" }
  /** Everything that was done before the next revision. */
  | { readonly kind: "revision"; readonly revision: Revision }
  | { readonly kind: "time"; readonly timeMs: EpochMs };

export interface FoundState {
  readonly snapshot: string;
  /** For the newest state: why the log ends early, if a crash has cut it. */
  readonly warning: string | undefined;
  /** The log after it, at least up to the target. Errors: SnapshotError, and those of the system. */
  batches(): AsyncIterable<Batch>;
}

/** How far the log after a snapshot goes. */
interface Reach {
  readonly revision: Revision;
  readonly timeMs: EpochMs;
  readonly isEnough: boolean;
  readonly problem: string | undefined;
}

interface Candidate {
  readonly files: BackupFiles;
  readonly snapshot: string;
  readonly position: SnapshotPosition;
  /** Those whose segments may continue its log. */
  readonly backups: readonly BackupFiles[];
}

/** `from`: DIRECTORY or DIRECTORY#ID. Errors: SnapshotError, also SeveralSeries, and those of the system. */
export async function findState(
  from: string,
  target: RestoreTarget,
  nowMs: EpochMs,
  disk = localDisk,
): Promise<FoundState> {
  const complete = await candidatesIn(from, target, nowMs, disk);
  const oldest = complete.at(-1)!;
  const candidates = complete.filter((candidate) => !isAfter(candidate, target));
  const [newest] = candidates;
  if (newest === undefined) {
    throw new SnapshotError(`${describe(target)} is older than the oldest backup, ${describeBackup(oldest)}`);
  }
  let best: Reach | undefined;
  // Usually the newest is right. After a restore, a higher revision may be on the timeline before it.
  for (const candidate of candidates) {
    const reach = await reachOf(candidate, chainOf(candidate, disk), target);
    if (reach.isEnough) {
      const batches = () => chainOf(candidate, disk).batches();
      return { snapshot: candidate.snapshot, warning: reach.problem, batches };
    }
    best ??= reach;
  }
  const next = complete.findLast((candidate) => isAfter(candidate, target));
  const isAcross =
    next !== undefined && branchPointOf(newest.position.timelines) !== branchPointOf(next.position.timelines);
  const why = isAcross
    ? ". It is on a new timeline: there was a failover, a switchover or a restore in between"
    : "";
  throw new SnapshotError(unreachable(target, best!, next) + why);
}

/** The snapshots of the chosen series, and for an earlier state also of those before it. The newest first; at least one. */
async function candidatesIn(
  from: string,
  target: RestoreTarget,
  nowMs: EpochMs,
  disk: BackupDisk,
): Promise<Candidate[]> {
  const location = parseLocation(from);
  const all = await new Catalog(location.directory, disk).list(nowMs);
  const restorables = await restorablesOf(all, disk);
  const chosen = chooseSeries(restorables, location);
  const line = target.kind === "newest" ? [chosen] : lineOf(chosen, restorables);
  // The first snapshot of a new timeline may have failed, while its log was archived.
  const usable = [...line, ...all.filter(({ backups }) => !backups.some(hasSnapshot))];
  return line.toReversed().flatMap((series) => {
    const backups = backupsIn(usable.filter((other) => mayShareLog(series, other)));
    return newestFirst(series.backups).flatMap((files) => {
      const { snapshot } = files;
      return snapshot === undefined
        ? []
        : { files, snapshot, backups, position: readPosition(snapshot, disk) };
    });
  });
}

function mayShareLog(series: Series, other: Series): boolean {
  const isUnknown = series.ids.length === 0 && other.ids.length === 0;
  return other === series || isUnknown || (sharesMembers(series, other) && !other.isFork);
}

function isAfter({ files, position: { revision } }: Candidate, target: RestoreTarget): boolean {
  if (target.kind === "revision") return revision > target.revision;
  return target.kind === "time" && files.savedMs > target.timeMs;
}

function chainOf({ files, backups, position: { applied } }: Candidate, disk: BackupDisk): LogChain {
  const later = backups.filter((other) => other !== files && other.savedMs >= files.savedMs);
  const segments = [files, ...later].flatMap((of) => of.segments);
  return new LogChain({ ...applied, checksum: undefined }, segments, disk);
}

/** Reads the log up to the target, with all checksums. */
async function reachOf(candidate: Candidate, chain: LogChain, target: RestoreTarget): Promise<Reach> {
  let { revision } = candidate.position;
  let timeMs = candidate.files.savedMs;
  const reaches = (): boolean => {
    if (target.kind === "revision") return revision >= target.revision;
    return target.kind === "time" && timeMs >= target.timeMs;
  };
  for await (const batch of chain.batches()) {
    timeMs = Math.max(timeMs, batch.timeMs);
    revision = batch.revision ?? revision;
    if (target.kind === "revision" ? revision > target.revision : reaches()) break;
  }
  const isEnough = reaches() || (target.kind === "newest" && chain.isWhole);
  return { revision, timeMs, isEnough, problem: chain.problem };
}

function unreachable(target: RestoreTarget, { revision, timeMs, problem }: Reach, next?: Candidate): string {
  const end = `revision ${revision} of ${textOf(timeMs)}`;
  const reason = problem === undefined ? "" : `: ${problem}`;
  if (next === undefined && problem === undefined) {
    return `${describe(target)} is newer than the backups, which end with ${end}`;
  }
  const later = next === undefined ? "" : `. The next backup is ${describeBackup(next)}`;
  return `${describe(target)} cannot be restored, because the log ends with ${end}${reason}${later}`;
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
