/** Makes the data directory of a member from continuous backups: for `snapshot restore`, `--restore-from`, `backup verify` and `export`. */
import { statSync } from "node:fs";
import { basename } from "node:path";
import type { EpochMs, Revision } from "../../base/brand.js";
import { RefusalError } from "../../base/etcd/errors.js";
import type { Logger } from "../../base/logger.js";
import { type RestoredCluster, restoreMember } from "../../server/data-dir/restore-member.js";
import type { RestoreFlags } from "../../server/data-dir/stored-backups.js";
import { ConfigError } from "../../server/flags/config-error.js";
import { nodeClock as clock } from "../../server/process/node-clock.js";
import { SnapshotError } from "../../storage/etcd/snapshot-error.js";
import type { RestoreTarget } from "./candidates.js";
import { parseLocation } from "./choose-series.js";
import { caller } from "./cluster-backups.js";
import { type FoundState, findState } from "./find-state.js";
import { progress, transferProgress } from "./progress.js";
import { type ReplayResult, replayLog } from "./replay-log.js";
import type { RestorePoint, RoughInterval } from "./rough-times.js";
import type { Archive } from "./storage/archive.js";
import { backupsAmong } from "./storage/backup-files.js";
import { BackupKeyError } from "./storage/encryption/key-error.js";
import { isUrl } from "./storage/object-store.js";
import { openArchive } from "./storage/open-archive.js";
import { BucketError } from "./storage/s3/bucket-error.js";
import type { Batch } from "./storage/segment-format.js";

export interface RestoreOptions {
  /** "": none. */
  readonly identityFile: string;
  readonly logger: Pick<Logger, "info" | "warn">;
  /** Compare the keys with each hash that the cluster has recorded. */
  readonly checksHashes?: boolean;
  /** Read the log's objects before a restore begins. Their damage shows only then. */
  readonly readsObjects?: boolean;
}

interface RestoreResult extends RestoredCluster, RestorePoint, Pick<ReplayResult, "verified"> {
  /** Set if the target is a time in such an interval. */
  readonly rough: RoughInterval | undefined;
}

export interface FoundRestore extends Pick<FoundState, "warning"> {
  /** Equal for all who would restore the same state. */
  readonly id: string;
  /** How far the log was followed: for the newest state, its end. */
  readonly revision: Revision;
  readonly timeMs: EpochMs;
  /** Works like `restoreMember`. A snapshot that is an object needs space in the data directory meanwhile. */
  restore(member: RestoreFlags): Promise<RestoreResult>;
}

/** True for the errors of this file's functions that are no bugs. */
export function isRestoreFailure(error: unknown): error is Error {
  const kinds = [ConfigError, RefusalError, SnapshotError, BackupKeyError, BucketError];
  return kinds.some((kind) => error instanceof kind) || (error instanceof Error && "syscall" in error);
}

/** False for a snapshot file. A path that does not exist counts as one, and is reported as a missing file. */
export function isBackupLocation(path: string): boolean {
  if (isUrl(path)) return true;
  return statSync(parseLocation(path).directory, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

/** True if any cluster has left a snapshot or a log there. Needs no key. Rejects if the location cannot be read; a missing directory has none. */
export async function hasBackups(location: string): Promise<boolean> {
  using archive = await openArchive(location);
  try {
    if ((await archive.backups(clock.nowMs())).length > 0) return true;
    // Somebody may have uploaded the plain files of a directory.
    return backupsAmong(await archive.store.list(), clock.nowMs(), String).length > 0;
  } catch (error) {
    if (archive.disk !== undefined && (error as NodeJS.ErrnoException).code === "ENOENT") return false;
    throw error;
  }
}

/** `from`: a directory or a URL, with `#ID` to choose a series. Writes nothing. */
export async function findRestore(
  from: string,
  until: RestoreTarget,
  options: RestoreOptions,
): Promise<FoundRestore> {
  const { directory, choice } = parseLocation(from);
  using archive = await openArchive(directory, options);
  const found = await findState(archive, until, clock.nowMs(), choice);
  if (options.readsObjects) for await (const _ of found.batches(archive));
  const { snapshot, index, revision, timeMs, warning } = found;
  return {
    id: `${basename(snapshot)} ${index}`,
    revision,
    timeMs,
    warning,
    async restore(member) {
      using reopened = await openArchive(directory, options);
      return await restoreState(reopened, found, member, { ...options, until });
    },
  };
}

async function restoreState(
  archive: Archive,
  found: FoundState,
  member: RestoreFlags,
  { until, logger, checksHashes = false }: RestoreOptions & { readonly until: RestoreTarget },
): Promise<RestoreResult> {
  const { snapshot, files, warning, highestRevision } = found;
  logger.info(caller, "found a backup", { path: snapshot });
  if (warning !== undefined) logger.warn(caller, "the log ends early", { reason: warning });
  const watch = transferProgress("fetching the snapshot", { clock, logger });
  const open = (scratch: string) => archive.openSnapshot(files, scratch, watch);
  let isReplaying = false;
  let verified: ReplayResult["verified"];
  let timeMs = files.savedMs;
  let rough: RoughInterval | undefined;
  const onRough = (interval: RoughInterval): void => {
    if (interval.to.revision >= (rough?.to.revision ?? 0)) rough = interval;
  };
  try {
    const cluster = await restoreMember(
      open,
      { ...member, highestRevision },
      async (store, snapshotRecord, former) => {
        isReplaying = true;
        const batches = reported(found.batches(archive, onRough), found.revision, logger);
        const replayed = await replayLog(
          store,
          batches,
          { until, snapshotRecord, checksHashes, former },
          clock,
        );
        verified = replayed.verified;
        timeMs = replayed.timeMs ?? timeMs;
        const advice = "later writes are in the backups of the cluster that took over";
        if (!replayed.wasPrimary)
          logger.warn(caller, "the cluster was no longer the primary in this state", { advice });
        return replayed.lastIndex;
      },
    );
    const restored = { ...cluster, timeMs, verified, rough };
    announce(restored, logger);
    return restored;
  } catch (error) {
    if (!(error instanceof SnapshotError) || isReplaying) throw error;
    throw unusableSnapshot(snapshot, error);
  }
}

export function unusableSnapshot(path: string, { message }: SnapshotError): SnapshotError {
  const problem = message.startsWith(path) ? message : `${path}: ${message}`;
  return new SnapshotError(`${problem}. Without this file, an older one is used`);
}

function announce({ revision, timeMs, rough }: RestoreResult, logger: RestoreOptions["logger"]): void {
  const time = new Date(timeMs).toISOString();
  logger.info(caller, "restored the backup", { revision, time });
  if (rough === undefined) return;
  logger.warn(caller, "writes before --to-time may be missing, because their times are known only roughly", {
    "from-revision": revision,
    "from-time": time,
    "to-revision": rough.to.revision,
    "to-time": new Date(rough.to.timeMs).toISOString(),
    advice: `--to-revision ${rough.to.revision} restores them all, and perhaps later writes`,
  });
}

async function* reported(
  batches: AsyncIterable<Batch>,
  last: Revision,
  logger: Pick<Logger, "info">,
): AsyncGenerator<Batch> {
  const report = progress("replaying the log", { clock, logger });
  for await (const batch of batches) {
    if (batch.revision !== undefined) report({ revision: batch.revision, "last-revision": last });
    yield batch;
  }
}
