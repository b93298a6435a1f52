/**
 * Applies the archived log to a store that was restored from a snapshot, with the code that applied it in the member. That includes
 * failovers and switchovers. It fails rather than restore a state that the cluster never had: each batch says which revision the cluster
 * had after it, and a full resync brought a store that is not in the log.
 */

import type { EpochMs, Index, Revision } from "../../base/brand.js";
import { MetricRegistry } from "../../base/etcd/metrics.js";
import { limits } from "../../base/limits.js";
import { silentLogger } from "../../base/logger.js";
import { LongEntry } from "../../core/apply/applier.js";
import { SessionTable } from "../../core/auth/sessions.js";
import { leaseMetrics } from "../../core/lease/lease-metrics.js";
import type { FormerMembers } from "../../core/member/former-members.js";
import type { ReplicatedState } from "../../core/member/replicated-state.js";
import type { HashResult } from "../../core/mvcc/compaction-hash.js";
import type { Clock } from "../../core/ports/clock.js";
import type { SnapshotRecord } from "../../core/ports/durable-log.js";
import type { RevisionStore } from "../../core/ports/revision-store.js";
import type { Entry } from "../../core/raft/types.js";
import { replicationKey } from "../../core/timelines/record.js";
import { isRoleEntry, storeEntryKind } from "../../core/timelines/store-entries.js";
import { StandbyState } from "../../gen/quorate.js";
import { restoreState } from "../../member/start/restore-state.js";
import { SnapshotError } from "../../storage/etcd/snapshot-error.js";
import type { RestoreTarget } from "./candidates.js";
import { newestTime } from "./storage/backup-files.js";
import type { Batch } from "./storage/segment-format.js";

interface ReplayOptions {
  readonly until: RestoreTarget;
  /** Where the log of the new member begins. */
  readonly snapshotRecord: SnapshotRecord;
  /** Compare the keys with each hash that the cluster has recorded. */
  readonly checksHashes?: boolean;
  /** Gets the entries about the members. */
  readonly former?: FormerMembers;
}

export interface ReplayResult {
  /** False if the cluster was a standby then, or had handed over: another cluster has the later writes. */
  readonly wasPrimary: boolean;
  /** The last hash that was compared. */
  readonly verified: HashResult | undefined;
  /** The index of the last entry that was replayed; 0 if none was. */
  readonly lastIndex: Index;
  /** The time of the last batch that was replayed, even in part; undefined if none was. */
  readonly timeMs: EpochMs | undefined;
}

/** The new cluster has no member of etcd, so nothing looks at them. A user whom etcd 3.4 has added needs a new password. */
const flags = { learnersMax: 0, leaseTtlSecondsMin: 0, hashPassword: () => "" };

/** The state over a store that no member runs. Errors: DamageError. */
export function offlineState(store: RevisionStore, clock: Clock): Promise<ReplicatedState> {
  return restoreState(store, flags, {
    leaseMetrics: leaseMetrics(new MetricRegistry()),
    sessions: new SessionTable({ ttlMs: Number.POSITIVE_INFINITY, nowMs: 0 }),
    clock,
    logger: silentLogger,
  });
}

/** Afterwards close the store: its memory may be ahead of its files. Errors: SnapshotError, and those of the store. */
export async function replayLog(
  store: RevisionStore,
  batches: AsyncIterable<Batch>,
  { until, snapshotRecord, checksHashes, former }: ReplayOptions,
  clock: Clock,
): Promise<ReplayResult> {
  const state = await offlineState(store, clock);
  const replay = new Replay(
    state,
    snapshotRecord,
    until.kind === "revision" ? until.revision : Number.POSITIVE_INFINITY,
    clock.nowMs(),
    former,
  );
  let verified: HashResult | undefined;
  for await (const batch of batches) {
    if (checksHashes && batch.hash && (await compareHash(batch.hash, state, store))) verified = batch.hash;
    if (!replay.apply(batch)) break;
    if (store.pendingBytes > limits.flushBytes) await store.flush();
  }
  const { follows, isHandedOver, nextPart } = StandbyState.decode(replay.sealedRole ?? new Uint8Array());
  if (nextPart !== 0n)
    throw new SnapshotError(
      "the cluster was a standby in the middle of a resync then. Restore an earlier state",
    );
  await store.flush();
  return {
    wasPrimary: !follows && !isHandedOver,
    verified,
    lastIndex: replay.lastIndex,
    timeMs: replay.timeMs,
  };
}

/** Compares the store's hash with a recorded one. Returns false if a compaction in between prevents that. Errors: SnapshotError if they differ. */
async function compareHash(
  recorded: HashResult,
  { mvcc }: ReplicatedState,
  store: RevisionStore,
): Promise<boolean> {
  const { hashRevision, compactRevision } = recorded;
  if (hashRevision > mvcc.revision || compactRevision !== mvcc.compactedRevision) return false;
  await store.flush();
  const hashing = mvcc.openHash(hashRevision);
  for await (const slice of store.heads()) hashing.feed(slice.records());
  const { hash } = hashing.result();
  if (hash === recorded.hash) return true;
  throw new SnapshotError(
    `the restored keys have the hash ${hash} at revision ${hashRevision}, where the cluster has recorded ${recorded.hash}`,
  );
}

export class Replay {
  /** The record of the replication role, as of the last seal. */
  sealedRole: Uint8Array | undefined;
  lastIndex: Index = 0;
  timeMs: EpochMs | undefined;
  /** The last revision that is known to be the cluster's. */
  verified: Revision;

  /** `last`: the revision to stop at. */
  constructor(
    private readonly state: ReplicatedState,
    private readonly snapshotRecord: SnapshotRecord,
    private readonly last: Revision,
    private readonly nowMs: EpochMs,
    private readonly former?: FormerMembers,
  ) {
    this.verified = state.mvcc.revision;
    this.sealedRole = state.records.getState(replicationKey);
  }

  /** Returns false at the end of the replay. Errors: SnapshotError. */
  apply({ entries, revision, timeMs }: Batch): boolean {
    for (const entry of entries) {
      if (!isReplayed(entry)) {
        this.former?.apply(entry);
        continue;
      }
      if (!this.applyEntry(entry)) return false;
      this.lastIndex = entry.index;
      this.timeMs = timeMs;
    }
    // Each saver of an idle cluster has a segment after the last entry. The former one's may come last, and its clock may have been ahead.
    const times = entries.length > 0 ? [timeMs] : [timeMs, this.timeMs ?? 0];
    this.timeMs = newestTime(times, this.nowMs) || timeMs;
    const reached = this.state.mvcc.revision;
    if (revision !== undefined && revision !== reached)
      throw new CannotFollow(
        `it leads to revision ${reached}, where the cluster had ${revision}`,
        this.verified,
      );
    this.verified = revision ?? this.verified;
    this.seal();
    return true;
  }

  private applyEntry({ data, index }: Entry): boolean {
    const { applier, mvcc, standby } = this.state;
    const before = mvcc.revision;
    // This entry may be too much. What follows this seal is written only after another one.
    if (before === this.last) {
      this.seal();
      if (standby.follows) return false;
    }
    const begun = applier.begin(data, index, () => false);
    if (standby.replacement !== undefined)
      throw new CannotFollow(
        `at entry ${index}, a full resync replaced the store with that of the primary`,
        before,
      );
    if (begun instanceof LongEntry) while (begun.step() === undefined);
    if (mvcc.revision <= this.last) return true;
    if (before === this.last) return false;
    const leap = `the cluster went from revision ${before} to ${mvcc.revision} in a failover or a resync`;
    throw new SnapshotError(`revision ${this.last} is not in these backups: ${leap}`);
  }

  private seal(): void {
    this.state.seal(this.snapshotRecord);
    this.sealedRole = this.state.records.getState(replicationKey);
  }
}

export class CannotFollow extends SnapshotError {
  constructor(
    readonly reason: string,
    lastGood: Revision,
  ) {
    const advice = `--to-revision ${lastGood} restores the state before that`;
    super(`the archived log cannot be replayed to its end: ${reason}; ${advice}`);
  }
}

/** Errors: SnapshotError for a request of a newer release, whose effect would be missing. */
function isReplayed(entry: Entry): boolean {
  const kind = storeEntryKind(entry);
  if (kind !== "newer") return kind === "store" || isRoleEntry(entry);
  throw new SnapshotError(
    `entry ${entry.index} has a request of a newer release. Use that release to restore it`,
  );
}
