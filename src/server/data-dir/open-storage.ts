/** Opens the store and the Raft log of a data directory, or creates them. */

import { join } from "node:path";
import { DamageError } from "../../base/etcd/errors.js";
import { limits } from "../../base/limits.js";
import type { Logger } from "../../base/logger.js";
import type { Clock } from "../../core/ports/clock.js";
import type { RevisionStore } from "../../core/ports/revision-store.js";
import type { Start } from "../../core/start/next-step.js";
import { processLoop } from "../../loop/process-loop.js";
import type { OpenedLog } from "../../member/ports.js";
import { decodeIdentity, encodeIdentity } from "../../member/start/log-identity.js";
import { pause } from "../../member/timers/pause.js";
import { ReservedHeadroom } from "../../storage/disk-headroom.js";
import { openRevisionStore } from "../../storage/leveldb/open-revision-store.js";
import type { RevisionStoreDeps } from "../../storage/leveldb/store-deps.js";
import { refusal } from "../../storage/refusal.js";
import { ReserveFile } from "../../storage/reserve-file.js";
import { createWal, openWal, walExists } from "../../storage/wal/open.js";
import type { WalDeps } from "../../storage/wal/wal.js";
import { ConfigError } from "../flags/config-error.js";
import type { ServerConfig } from "../flags/server-config.js";
import { storeAgreement } from "./agreement-file.js";
import { clusterInLog, withAdvice } from "./damage-advice.js";
import { keepEtcdOut } from "./etcd-guard.js";
import { existingLineage, type LineageFile, newLineage } from "./lineage-file.js";

interface OpenStorageDeps {
  readonly storeDeps: RevisionStoreDeps;
  readonly headroom: ReservedHeadroom;
  readonly lineage: LineageFile;
  readonly clock: Pick<Clock, "nowMs">;
  readonly wal: Omit<WalDeps, "releaseReserve">;
  /** Says which member this is if there is no log yet. */
  readonly identity: Start["identity"];
}

export function storeDirectory(config: ServerConfig): string {
  return join(config.dataDir, "member", "store");
}

/** The headroom on the disk of the member. */
export function openHeadroom(config: ServerConfig, logger: Logger): ReservedHeadroom {
  return new ReservedHeadroom(
    new ReserveFile({ storeDir: storeDirectory(config), walDir: config.walDir }),
    logger,
  );
}

/**
 * Resolves when the store is open. The log may still be opening then. Rejects with ConfigError, DamageError or
 * RefusalError.
 */
export async function openStorage(
  config: ServerConfig,
  deps: OpenStorageDeps,
): Promise<{ readonly store: RevisionStore; readonly log: Promise<OpenedLog> }> {
  const { headroom, storeDeps } = deps;
  const storeDir = storeDirectory(config);
  const wal = { ...deps.wal, releaseReserve: headroom.giveUp.bind(headroom) };
  const opening = headroom
    .measure()
    .then(() => openRevisionStore(storeDir, storeDeps.memory.shares, storeDeps));
  const log = openOrCreateLog(config, opening, { ...deps, wal })
    .then(async (opened) => {
      // With its agreement, a member that has voted and then lost its log would begin again under the same id.
      await storeAgreement(config, undefined);
      return opened;
    })
    .catch((error: unknown) => {
      throw asRefusal(config.walDir, error);
    });
  // If the store fails to open, nobody awaits the log. Its error must not become an unhandled rejection.
  log.catch(() => {});
  try {
    const store = await opening;
    keepEtcdOut(join(config.dataDir, "member"));
    return { store, log };
  } catch (error) {
    return storeFailure(config, error);
  }
}

/** Rejects with the error of a store that does not open, and its advice. */
export async function storeFailure(config: ServerConfig, error: unknown): Promise<never> {
  if (error instanceof DamageError) throw withAdvice(error, await clusterInLog(config.walDir));
  throw asRefusal(storeDirectory(config), error);
}

/** An error of the file system says nothing about the data, and often does not name the file. */
export function asRefusal(path: string, error: unknown): unknown {
  const isSystemError = error instanceof Error && "syscall" in error;
  return isSystemError ? refusal(path, error) : error;
}

async function openOrCreateLog(
  config: ServerConfig,
  storeOpening: Promise<RevisionStore>,
  { identity: decided, lineage, wal, clock }: OpenStorageDeps & { readonly wal: WalDeps },
): Promise<OpenedLog> {
  const segmentBytes = limits.walSegmentBytes;
  const lineageSaved = () => lineage.saved;
  const exists = await walExists(config.walDir);
  // Do not change the log before the store is open: only the store's lock keeps a second process out.
  const fromIndex = storeOpening.then(({ durableApplied }) => durableApplied.index);
  fromIndex.catch(() => {});
  if (exists) {
    const opened = await openWal(config.walDir, { fromIndex, segmentBytes }, wal);
    const { dataId: loggedId, ...identity } = decodeIdentity(opened.recovered.metadata);
    const knownPeers = existingLineage(lineage, { walDir: config.walDir, loggedId });
    return { ...opened, identity, knownPeers, lineageSaved };
  }
  if ((await fromIndex) > 0 || decided === undefined)
    throw new ConfigError(`another process has changed ${config.dataDir} during the start`);
  const { dataId, ...identity } = decided;
  const knownPeers = newLineage(lineage, clock.nowMs(), dataId);
  const metadata = encodeIdentity(identity, knownPeers.dataId);
  const created = await createWal(config.walDir, { metadata, segmentBytes }, wal);
  return { ...created, identity, knownPeers, lineageSaved };
}

/**
 * Returns the pause after a slice of a compaction (--compaction-batch-limit, --compaction-sleep-interval). As in etcd, each full batch of revisions costs one sleep, also where they all
 * stay. A slice can have many batches: their sleeps follow each other.
 */
export function compactionRest(
  pace: ServerConfig["compactionPace"],
  clock: Pick<Clock, "after">,
): RevisionStoreDeps["restAfter"] {
  const batchesIn = (revisions: number): number => Math.floor(revisions / pace.revisions);
  return async ({ revisions, before }, isStopped) => {
    await processLoop.nextStep();
    let leftMs = (batchesIn(revisions) - batchesIn(before)) * pace.sleepMs;
    while (leftMs > 0 && !isStopped()) {
      const pauseMs = Math.min(leftMs, limits.compactionPauseMsMax);
      await pause(clock, pauseMs);
      leftMs -= pauseMs;
    }
  };
}
