/** Applies the archived log to a store that was restored from a snapshot, with the code that applied it in the member. */

import { MetricRegistry } from "../../base/etcd/metrics.js";
import { limits } from "../../base/limits.js";
import { silentLogger } from "../../base/logger.js";
import { storeEntryKind } from "../../core/apply/store-entries.js";
import { SessionTable } from "../../core/auth/sessions.js";
import { leaseMetrics } from "../../core/lease/lease-metrics.js";
import type { Clock } from "../../core/ports/clock.js";
import type { LogMark } from "../../core/ports/durable-log.js";
import type { RevisionStore } from "../../core/ports/revision-store.js";
import type { Entry } from "../../core/raft/types.js";
import { restoreState } from "../../member/start/restore-state.js";
import type { Batch } from "../../storage/backups/piece-format.js";
import { SnapshotError } from "../../storage/etcd/snapshot-error.js";
import type { RestoreTarget } from "./find-state.js";

export interface ReplayOptions {
  readonly until: RestoreTarget;
  /** Where the log of the new member begins. */
  readonly mark: LogMark;
}

/** The new cluster has no member of etcd, so nothing looks at them. A user whom etcd 3.4 has added needs a new password. */
const flags = { learnersMax: 0, leaseTtlSecondsMin: 0, hashPassword: () => "" };

/** Afterwards close the store: its memory may be ahead of its files. Errors: SnapshotError, and those of the store. */
export async function replayLog(
  store: RevisionStore,
  batches: AsyncIterable<Batch>,
  { until, mark }: ReplayOptions,
  clock: Clock,
): Promise<void> {
  const state = await restoreState(store, flags, {
    leaseMetrics: leaseMetrics(new MetricRegistry()),
    sessions: new SessionTable({ ttlMs: Number.POSITIVE_INFINITY, nowMs: 0 }),
    clock,
    logger: silentLogger,
  });
  const last = until.kind === "revision" ? until.revision : Number.POSITIVE_INFINITY;
  const apply = (entries: readonly Entry[]): boolean => {
    for (const entry of entries) {
      if (!isOfData(entry)) continue;
      // The next entry may be too much. What follows this seal is written only after another one.
      if (state.mvcc.revision >= last) state.seal(mark);
      state.applier.apply(entry.data, entry.index);
      if (state.mvcc.revision > last) return false;
    }
    state.seal(mark);
    return true;
  };
  for await (const { timeMs, entries } of batches) {
    if (until.kind === "time" && timeMs > until.timeMs) break;
    if (!apply(entries)) break;
    if (store.pendingBytes > limits.flushBytes) await store.flush();
  }
  await store.flush();
}

/** Errors: SnapshotError for a request of a newer release, whose effect would be missing. */
function isOfData(entry: Entry): boolean {
  const kind = storeEntryKind(entry);
  if (kind !== "newer") return kind === "store";
  throw new SnapshotError(
    `entry ${entry.index} has a request of a newer release. Use that release to restore it`,
  );
}
