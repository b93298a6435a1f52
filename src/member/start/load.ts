import type { ReplicatedState } from "../../core/member/replicated-state.js";
import type { DurableLog, RecoveredLog, SnapshotRecord } from "../../core/ports/durable-log.js";
import type { RevisionStore } from "../../core/ports/revision-store.js";
import type { MemoryLog } from "../../core/raft/log-store.js";
import { unpromotedId } from "../../core/timelines/precedence.js";
import { randomId } from "../cluster/timelines.js";
import type { MemberPorts, OpenedLog } from "../ports.js";
import type { AssembleOptions } from "../settings.js";
import { foundingLog } from "./bootstrap.js";
import { loneLog } from "./lone-log.js";
import { reconcile } from "./reconcile.js";

export interface LoadedState extends OpenedLog {
  readonly state: ReplicatedState;
  /** The log as raft continues from it. */
  readonly memoryLog: MemoryLog;
}

/**
 * Deletes the part of the log on disk that the store has. A start on a nearly full disk needs that free space for its first
 * flush. The whole log stays in memory.
 */
async function compactLog(log: DurableLog, snapshotRecord: SnapshotRecord): Promise<void> {
  await log.append([{ entries: [], snapshotRecord }], { mustSync: true });
  await log.release();
}

/** Loads the keys while the log may still be opening, and reconciles the two. On failure, the log and the store are closed again. */
export async function loadState(
  { forceNewCluster, isForceRepeated: isRepeated, forcedPeerUrls: peerUrls }: AssembleOptions,
  ports: MemberPorts,
  rebuild: (store: RevisionStore) => Promise<ReplicatedState>,
): Promise<LoadedState> {
  const { store } = ports;
  const [opening, building] = await Promise.allSettled([ports.log, rebuild(store)]);
  try {
    if (opening.status === "rejected") throw opening.reason;
    if (building.status === "rejected") throw building.reason;
    const opened = opening.value;
    const state = building.value;
    const recovered = await foundIfEmpty(opened, ports);
    const { confState } = state;
    const { memoryLog, append } = reconcile(
      recovered,
      { applied: store.durableApplied, confState },
      ports.memory.pool,
    );
    if (append !== undefined) await opened.log.append([append], { mustSync: true });
    else if (ports.headroom.logIsLarge) await compactLog(opened.log, { ...store.durableApplied, confState });
    if (forceNewCluster && memoryLog.lastIndex() > 0) {
      const applied = store.durableApplied.index;
      const [nextId, parentId] = [unpromotedId(randomId(ports.random)), unpromotedId(randomId(ports.random))];
      const { timelines, isReadOnly } = state.replication;
      const revision = Math.max(state.mvcc.revision, Number(timelines.at(-1)?.usedRevision ?? 0n));
      const nowMs = ports.clock.nowMs();
      const timeline = { hasId: timelines.length > 0, nextId, parentId, revision, nowMs, isReadOnly };
      const lone = loneLog(memoryLog, {
        ...opened.identity,
        applied,
        confState,
        timeline,
        peerUrls,
        isRepeated,
      });
      opened.knownPeers.noteForced(nextId);
      // After a crash, a forced log without its forced id would look diverged to the old members, and they would not join.
      await opened.lineageSaved();
      await opened.log.append([lone], { mustSync: true });
      memoryLog.append(lone.entries);
      memoryLog.setHardState(lone.hardState);
    }
    return { ...opened, state, memoryLog };
  } catch (error) {
    if (opening.status === "fulfilled") await opening.value.log.close();
    await store.close();
    throw error;
  }
}

/** A founding member writes the first entries of its log. A crash may have come between the log and these entries. */
async function foundIfEmpty(
  { log, recovered, identity }: OpenedLog,
  ports: MemberPorts,
): Promise<RecoveredLog> {
  const { hardState, entries, snapshotRecord } = recovered;
  const isEmpty = hardState.commit === 0 && entries.length === 0 && snapshotRecord.index === 0;
  if (!isEmpty || ports.store.durableApplied.index > 0) return recovered;
  const initialMembers = await ports.initialMembers(identity);
  if (initialMembers === undefined) return recovered;
  const founding = foundingLog(initialMembers);
  await log.append([founding], { mustSync: true });
  return { ...recovered, entries: founding.entries, hardState: founding.hardState };
}
