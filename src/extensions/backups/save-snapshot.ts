/** Saves one snapshot, and moves the archived log to its backup. */
import type { EpochMs } from "../../base/brand.js";
import type { Logger } from "../../base/logger.js";
import type { Upkeep } from "../../member/contract.js";
import { sha256Bytes } from "../../storage/etcd/etcd-file.js";
import { openSnapshot } from "../../storage/etcd/snapshot.js";
import { checkSpace } from "./check-space.js";
import { type ClusterBackupsDeps, caller, type OwnSeries } from "./cluster-backups.js";
import type { LogArchiver, LogArchiverDeps } from "./log-archiver.js";
import { transferProgress } from "./progress.js";

interface SnapshotDeps
  extends Pick<ClusterBackupsDeps, "archive" | "logger">,
    Omit<LogArchiverDeps, "failed"> {
  readonly upkeep: Pick<Upkeep, "openStore">;
}

interface Saver {
  readonly name: string;
  readonly branchPoint: string;
  readonly archiver: LogArchiver;
  /** Asked once the store is open, which may take long. */
  isResponsible(): Promise<boolean>;
  isStopped(): boolean;
}

/** Saves a snapshot. Returns undefined if the member is no longer responsible, or the name is taken. Errors: those of the store and the archive. */
export async function saveSnapshot(
  series: OwnSeries,
  saver: Saver,
  deps: SnapshotDeps,
): Promise<{ readonly backup: string; readonly savedMs: EpochMs } | undefined> {
  const { clock, logger, upkeep, log, archive, writer } = deps;
  const startedMs = clock.monotonicMs();
  announce(series, logger);
  const view = await upkeep.openStore();
  const savedMs = clock.nowMs();
  try {
    if (!(await saver.isResponsible())) return undefined;
    const backup = await writer.reserve(saver.name, savedMs, series.origin.series);
    if (backup === undefined) return undefined;
    // The log of the series before it ends now.
    const sinceMs = series.backups.length > 0 ? series.origin.sinceMs : Math.ceil(clock.nowMs());
    await saver.archiver.begin(
      backup,
      log.idOf(view.applied.index) ?? { ...view.applied, checksum: undefined },
      { origin: { ...series.origin, sinceMs }, branchPoint: saver.branchPoint },
    );
    const { sizeBytes, revision, chunks } = await openSnapshot(view);
    await checkSpace(archive, sizeBytes);
    const summary = { applied: view.applied, revision, sizeBytes: sizeBytes + sha256Bytes };
    const content = transferProgress("saving a backup", deps)(chunks(), summary.sizeBytes);
    const path = await writer.saveSnapshot(backup, untilStop(content, saver), summary);
    logger.info(caller, "saved a backup", {
      path,
      bytes: sizeBytes,
      "took-ms": Math.round(clock.monotonicMs() - startedMs),
    });
    return { backup, savedMs };
  } finally {
    await view.close();
  }
}

async function* untilStop(chunks: AsyncIterable<Uint8Array>, saver: Saver): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    if (saver.isStopped()) throw new Error("the member stops");
    yield chunk;
  }
}

function announce({ backups, origin, gapAfter }: OwnSeries, logger: Logger): void {
  if (backups.length === 0)
    logger.info(caller, "starting a series of backups for this timeline", { series: origin.series });
  if (gapAfter === undefined) return;
  const { revision, timeMs, damage } = gapAfter;
  const end = { "after-revision": revision, "after-time": new Date(timeMs).toISOString() };
  const fields = damage === undefined ? end : { reason: damage };
  logger.warn(caller, "the archived log has a gap, which ends with the next snapshot", fields);
}
