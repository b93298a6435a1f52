/** Makes the data directory of a member from a snapshot, for `snapshot restore` and `--restore-from`. */

import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdtemp, rm, rmdir } from "node:fs/promises";
import { join } from "node:path";
import { inSteps } from "../../base/async/next-turn.js";
import type { Index, Revision } from "../../base/brand.js";
import { limits } from "../../base/limits.js";
import { silentLogger } from "../../base/logger.js";
import { FormerMembers } from "../../core/member/former-members.js";
import { decodeNumber, revisionKey } from "../../core/member/replicated-state.js";
import type { MemberRecord } from "../../core/membership/member-record.js";
import type { SnapshotRecord } from "../../core/ports/durable-log.js";
import type { RevisionStore } from "../../core/ports/revision-store.js";
import { ReasonError, reason } from "../../core/start/reasons.js";
import { decodeReplicationRecord, replicationKey } from "../../core/timelines/record.js";
import { processLoop } from "../../loop/process-loop.js";
import type { MemberIdentity } from "../../member/settings.js";
import { encodeIdentity } from "../../member/start/log-identity.js";
import { makeDirectory, renameDurably } from "../../storage/directory.js";
import type { EtcdFile } from "../../storage/etcd/etcd-file.js";
import {
  keepMembers,
  type RestoredSnapshotRecord,
  restoreStore,
  startTimeline,
} from "../../storage/etcd/restore-store.js";
import { createWal } from "../../storage/wal/open.js";
import { ConfigError } from "../flags/config-error.js";
import { parseServerUrls } from "../flags/urls.js";
import { nodeClock } from "../process/node-clock.js";
import { lookupAll } from "../start/discovery/host-resolver.js";
import { newClusterOf, parseInitialCluster, verifyCluster } from "../start/discovery/initial-cluster.js";
import { withClosedStore } from "./closed-store.js";
import { isUnused, removeUnfinishedRestores, restoringFolder } from "./data-dir.js";
import { keepEtcdOut } from "./etcd-guard.js";
import { newDataId, writeLineage } from "./lineage-file.js";
import type { RestoreFlags } from "./stored-backups.js";

/** Opens a snapshot, which the restore closes. It may use the path `scratch`, on the disk of the data directory. */
type FetchSnapshot = (scratch: string) => Promise<EtcdFile>;

/** Adds what came after the snapshot, and returns its last index, or 0. `begin`: where the log of the new member begins. */
type AddLaterEntries = (store: RevisionStore, begin: SnapshotRecord, former: FormerMembers) => Promise<Index>;

/**
 * Writes nothing before all flags and the SHA-256 of an open file are checked. The directory `member` appears complete or not at all.
 * What an interrupted restore has left is removed.
 * Errors: ConfigError and SnapshotError with etcd's texts, ReasonError in a server that was removed, and those of the system.
 */
export async function restoreMember(
  source: EtcdFile | FetchSnapshot,
  flags: RestoreFlags,
  addLater: AddLaterEntries = async () => 0,
): Promise<RestoredCluster> {
  const founding = await clusterOf(flags);
  const { dataDir, walDir } = flags;
  // A server has its own files there. No rename replaces a member or a log.
  const isServer = flags.dataId !== undefined;
  if (!isServer && !isUnused(dataDir)) {
    throw new ConfigError(`data-dir ${JSON.stringify(dataDir)} not empty or could not be read`);
  }
  if (!isServer && walDir !== undefined && existsSync(walDir)) {
    throw new ConfigError(`wal-dir ${JSON.stringify(walDir)} exists`);
  }
  if (typeof source !== "function" && !flags.skipHashCheck) source.checkSha256();
  const member = join(dataDir, "member");
  const isNew = !existsSync(dataDir);
  makeDirectory(dataDir);
  removeUnfinishedRestores(dataDir);
  const unfinished = await mkdtemp(join(dataDir, restoringFolder));
  try {
    const store = join(unfinished, "store");
    const former = new FormerMembers();
    const { replayedIndex, ...restored } = await withClosedStore(store, silentLogger, async (opened) => {
      const fill = (file: EtcdFile) => restoreStore(file, opened, founding.members, former);
      const begin = await (typeof source === "function"
        ? withFetched(await source(join(unfinished, "snapshot")), flags, fill)
        : fill(source));
      const replayedIndex = await addLater(opened, begin, former);
      const { others, relatedSites } = decodeReplicationRecord(opened.getState(replicationKey));
      flags.checkSites?.([...new Set([...others, ...relatedSites.flatMap(({ endpoints }) => endpoints)])]);
      return { ...begin, replayedIndex, revision: decodeNumber(opened.getState(revisionKey), 1) };
    });
    const { revisionBump: bump, highestRevision = 0 } = flags;
    checkBump(bump, restored.revision, highestRevision);
    const dataId = flags.dataId ?? newDataId();
    const backupId = backupIdOf(restored, flags);
    const timeline = { id: `restored-${backupId}`, bump, highestRevision };
    const members = isServer ? former.stillWanted(founding.members) : founding.members;
    if (!members.some(({ id }) => id === founding.memberId))
      throw new ReasonError(reason("removed_before", {}));
    const snapshotRecord = await withClosedStore(store, silentLogger, async (opened) => {
      const record = { ...restored, confState: keepMembers(opened, members) };
      former.passOnExclusions(opened, members);
      if (isServer) former.passOnSize(opened, founding.members);
      await startTimeline(opened, record, timeline);
      if (bump === undefined) await opened.content.markRestored();
      return record;
    });
    writeLineage(unfinished, { dataId, backupId, replayedIndex, inLog: true, known: {} });
    keepEtcdOut(unfinished);
    await writeLog(walDir ?? join(unfinished, "wal"), encodeIdentity(founding, dataId), snapshotRecord);
    await renameDurably(unfinished, member);
    return { ...founding, members, revision: snapshotRecord.revision };
  } catch (error) {
    await rm(unfinished, { recursive: true, force: true });
    // Another program may have used the directory meanwhile. Then it stays.
    if (isNew) await rmdir(dataDir).catch(() => {});
    throw error;
  }
}

/** A bump that reuses revisions would hide the restore from etcd's clients, and let fencing tokens fall. Errors: ConfigError. */
function checkBump(bump: number | undefined, restored: Revision, highest: Revision): void {
  if (!bump || restored + bump > highest) return;
  throw new ConfigError(
    `--bump-revision ${bump} is too small: the restored state has revision ${restored}, and the backups reach revision ${highest}, ` +
      "so clients would keep stale data. Restore all members without --bump-revision and --mark-compacted",
  );
}

async function withFetched<Result>(
  file: EtcdFile,
  flags: RestoreFlags,
  use: (file: EtcdFile) => Promise<Result>,
): Promise<Result> {
  try {
    // A server that restores answers its probes meanwhile.
    if (!flags.skipHashCheck) await inSteps(file.sha256Check(), processLoop.nextStep);
    return await use(file);
  } finally {
    file.close();
  }
}

/** The cluster that the restored member belongs to. */
export interface RestoredCluster extends MemberIdentity {
  readonly members: readonly MemberRecord[];
  /** The revision before any bump. */
  readonly revision: Revision;
}

/** Ids are computed as for a new cluster with the same flags. Errors: ConfigError. */
async function clusterOf(flags: RestoreFlags): Promise<Omit<RestoredCluster, "revision">> {
  const { name, initialCluster, initialClusterToken } = flags;
  const advertisePeerUrls = parseServerUrls(flags.advertisePeerUrls);
  const cluster = parseInitialCluster(initialCluster);
  const bootstrap = { initialCluster, state: "new" } as const;
  await verifyCluster({ name, advertisePeerUrls, bootstrap }, cluster, resolveHost);
  const { initialMembers, clusterId } = newClusterOf(cluster, initialClusterToken);
  const members = initialMembers.map((member) => ({ ...member, clientUrls: [], isLearner: false }));
  const memberId = members.find((member) => member.name === name)!.id;
  return { memberId, clusterId: flags.clusterId ?? clusterId, members };
}

async function resolveHost(host: string): Promise<readonly string[]> {
  try {
    return await lookupAll(host);
  } catch (error) {
    throw new ConfigError(`failed to resolve URL Host ${host}: ${(error as Error).message}`);
  }
}

/** The same for all members that are restored from one backup with the same command. */
function backupIdOf(
  { content, revision }: RestoredSnapshotRecord & { readonly revision: Revision },
  { revisionBump }: RestoreFlags,
): string {
  const parts = [content, revision, revisionBump ?? "no bump"].join(" ");
  return createHash("sha256").update(parts).digest("hex").slice(0, 16);
}

/** The log of a member that has applied everything up to the snapshot record. */
async function writeLog(
  directory: string,
  metadata: Uint8Array,
  snapshotRecord: SnapshotRecord,
): Promise<void> {
  const { log } = await createWal(
    directory,
    { metadata, segmentBytes: limits.walSegmentBytes },
    {
      clock: nodeClock,
      logger: silentLogger,
      observer: { wrote() {}, syncing() {}, synced() {} },
      releaseReserve: () => false,
    },
  );
  const hardState = { term: snapshotRecord.term, vote: 0n, commit: snapshotRecord.index };
  await log.append([{ entries: [], hardState, snapshotRecord }], { mustSync: true });
  await log.close();
}
