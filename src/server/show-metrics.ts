/**
 * Connects the parts of a member to its metrics. Frequent events are counted by the parts themselves, and the counts are
 * read at each scrape. Durations are reported by observers. api/http adds further metrics at each scrape.
 */

import { DurationCounts } from "../base/collections/duration-counts.js";
import { isStoreError, StoreError } from "../base/etcd/errors.js";
import type { MetricRegistry } from "../base/etcd/metrics.js";
import { quoteBytes } from "../base/go/format.js";
import { limits } from "../base/limits.js";
import type { Logger } from "../base/logger.js";
import type { ApplyObserver } from "../core/apply/applier.js";
import {
  type MeasuredRequest,
  noticedMs,
  type RequestName,
  RequestTimes,
  requestName,
} from "../core/apply/request-times.js";
import type { ChangeRefusal } from "../core/membership/change.js";
import type { Clock } from "../core/ports/clock.js";
import { blockerAdvice } from "../core/self-managed/blockers.js";
import type { MemberParts } from "../member/member.js";
import { errorText } from "../net/api/error-table.js";
import { SlowRequests } from "../net/api/slow-requests.js";
import { promotionRefusals } from "../net/etcd-peer/protocol.js";
import type { RevisionStoreObserver } from "../storage/leveldb/store-observer.js";
import type { WalObserver } from "../storage/wal/wal.js";
import type { ExtensionInstance, Measurements } from "./extension.js";
import { type FeatureGates, featureNames, featureSpecs } from "./flags/feature-gates.js";

/** The sync times of the Raft log. */
class SyncTimes extends DurationCounts {
  /** When the sync that is in progress began, on the monotonic clock. */
  beganMs: number | undefined;
}

/** `syncTimes` gets the duration of each sync too. */
export function walObserver(registry: MetricRegistry, syncTimes: SyncTimes): WalObserver {
  const written = registry.gauge("etcd_disk_wal_write_bytes_total");
  const writes = registry.histogram("etcd_disk_wal_write_duration_seconds");
  const syncs = registry.histogram("etcd_disk_wal_fsync_duration_seconds");
  let bytesWritten = 0;
  written.follow(() => bytesWritten);
  return {
    wrote(bytes, durationMs): void {
      bytesWritten += bytes;
      if (durationMs !== undefined) writes.observe(durationMs / 1_000);
    },
    syncing(startedMs: number): void {
      syncTimes.beganMs = startedMs;
    },
    synced(durationMs: number): void {
      syncTimes.beganMs = undefined;
      syncs.observe(durationMs / 1_000);
      syncTimes.add(durationMs);
    },
  };
}

/** Records how long the reading of each range takes. */
export function rangeDurations(registry: MetricRegistry): RequestTimes {
  return new RequestTimes((_name, success) =>
    registry.histogram("etcd_server_range_duration_seconds", success),
  );
}

/** Records how long requests take, and remembers the slowest. Those slower than `slowMs` are logged. */
export class LoggedRequestTimes extends RequestTimes implements Measurements {
  readonly slowest = new SlowRequests(Date.now);
  readonly reads = new DurationCounts();
  readonly writes = new DurationCounts();
  readonly syncs = new SyncTimes();

  constructor(
    private readonly options: { readonly slowMs: number },
    private readonly deps: { readonly registry: MetricRegistry; readonly logger: Logger },
  ) {
    super((type, success) => deps.registry.histogram("etcd_server_request_duration_seconds", type, success));
  }

  override observe(
    name: RequestName,
    success: boolean,
    durationMs: number,
    measured?: MeasuredRequest,
  ): void {
    super.observe(name, success, durationMs);
    if (durationMs >= noticedMs && measured !== undefined)
      this.slowest.add(name, !success, durationMs, measured);
    (name === "Range" || name === "ReadonlyTxn" ? this.reads : this.writes).add(durationMs);
    if (durationMs <= this.options.slowMs) return;
    const about = measured?.about();
    this.deps.logger.warn("server/requests", "request stats", {
      "time spent": `${durationMs.toFixed(3)}ms`,
      request: name,
      success,
      key: about && quoteBytes(about.key.subarray(0, limits.slowRequestKeyBytesMax)),
      user: about?.user || undefined,
      bytes: about?.bytes,
    });
  }
}

/** Records how long each applied entry takes, with one clock read per entry. Entries slower than `slowMs` are logged. */
export function applyObserver(
  options: { readonly slowMs: number },
  deps: {
    readonly registry: MetricRegistry;
    readonly clock: Pick<Clock, "monotonicMs">;
    readonly logger: Logger;
    readonly instances: readonly ExtensionInstance[];
  },
): ApplyObserver {
  const { registry, clock, logger } = deps;
  const listeners = deps.instances.filter(({ applied }) => applied !== undefined);
  const times = new RequestTimes((op, success) =>
    registry.histogram("etcd_server_apply_duration_seconds", "v3", op, success),
  );
  const slow = registry.counter("etcd_server_slow_apply_total");
  let sinceMs = 0;
  return {
    begin(): void {
      sinceMs = clock.monotonicMs();
    },
    applied(request): void {
      const { field, outcome } = request;
      const nowMs = clock.monotonicMs();
      const tookMs = nowMs - sinceMs;
      sinceMs = nowMs;
      for (const instance of listeners) instance.applied!(request, tookMs);
      const name = requestName(field);
      times.observe(name, !(outcome instanceof StoreError) || isStoreError(outcome, "Compacted"), tookMs);
      if (tookMs <= options.slowMs) return;
      slow.add();
      logger.warn("server/apply", "apply request took too long", {
        took: `${tookMs.toFixed(3)}ms`,
        "expected-duration": `${options.slowMs}ms`,
        request: name,
      });
    },
  };
}

/** The counts of puts, ranges and so on restart at 0 when a snapshot replaces the store, like after a restart. */
export function showMember(registry: MetricRegistry, parts: MemberParts): void {
  const { requests, decisions, keeper, leaders, warnings, core, hub } = parts;
  registry.gauge("etcd_debugging_mvcc_watcher_total").follow(() => hub.watchCount);
  registry.gauge("etcd_debugging_mvcc_watch_stream_total").follow(() => hub.streamCount);
  registry.gauge("etcd_debugging_mvcc_slow_watcher_total").follow(() => hub.laggingCount);
  const mvcc = () => core.state.mvcc;
  registry.follow("etcd_mvcc_range_total", () => mvcc().counts.ranges);
  registry.follow("etcd_mvcc_put_total", () => mvcc().counts.puts);
  registry.follow("etcd_mvcc_delete_total", () => mvcc().counts.deletes);
  registry.follow("etcd_mvcc_txn_total", () => mvcc().counts.transactions);
  registry.gauge("etcd_debugging_mvcc_total_put_size_in_bytes").follow(() => mvcc().counts.putBytes);
  registry.gauge("etcd_debugging_mvcc_keys_total").follow(() => mvcc().keyCount);
  registry.gauge("etcd_debugging_mvcc_compact_revision").follow(() => Math.max(0, mvcc().compactedRevision));
  registry
    .gauge("quorate_lease_expiry_delay_seconds")
    .follow(() => core.state.leases.countdowns.delayMs / 1_000);
  registry.gauge("etcd_debugging_auth_revision").follow(() => core.state.auth.revision);
  registry.gauge("etcd_server_proposals_pending").follow(() => requests.proposalsPending);
  registry.follow("etcd_server_proposals_failed_total", () => requests.failures.proposals);
  registry.follow("etcd_server_read_indexes_failed_total", () => requests.failures.reads);
  registry.follow("quorate_admission_refused_total", () => requests.overload.refusals);
  const waits = registry.histogram("quorate_admission_wait_seconds");
  requests.overload.onWait((durationMs) => waits.observe(durationMs / 1_000));
  registry.follow("etcd_server_slow_read_indexes_total", () => core.readsRepeated);
  registry.follow("etcd_server_heartbeat_send_failures_total", () => warnings.lateHeartbeats);
  registry.follow("etcd_server_learner_promote_successes", () => decisions.promotions);
  registry.follow("etcd_server_leader_changes_seen_total", () => leaders.changesSeen);
  registry.gauge("etcd_server_snapshot_apply_in_progress_total").follow(() => (keeper.busy ? 1 : 0));
  for (const cause of Object.keys(blockerAdvice))
    registry
      .gauge("quorate_rebuild_blocked", cause)
      .follow(() => Number(parts.selfManaged.blockers.some((blocker) => blocker.cause === cause)));
}

/** The label of a refused promotion. etcd has the text of its own packages there, which can differ from that for clients. */
export function promotionFailureText(code: ChangeRefusal): string {
  return promotionRefusals.find(([known]) => known === code)?.[2] ?? errorText(code);
}

export function showFeatures(registry: MetricRegistry, features: FeatureGates): void {
  for (const name of featureNames) {
    const { stage } = featureSpecs[name];
    registry.gauge("etcd_server_feature_enabled", name, stage).set(features[name] ? 1 : 0);
  }
}

/** Records how long flushes, compactions and snapshots of the revision store take. */
export function storeObserver(registry: MetricRegistry, clock: Clock): RevisionStoreObserver {
  const commits = registry.histogram("etcd_disk_backend_commit_duration_seconds");
  const compactions = registry.histogram("etcd_debugging_mvcc_db_compaction_total_duration_milliseconds");
  const slices = registry.histogram("etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds");
  const dropped = registry.counter("etcd_debugging_mvcc_db_compaction_keys_total");
  const lastCompaction = registry.gauge("etcd_debugging_mvcc_db_compaction_last");
  const defragmenting = registry.gauge("etcd_disk_defrag_inflight");
  const defragmentations = registry.histogram("etcd_disk_backend_defrag_duration_seconds");
  const snapshots = registry.histogram("etcd_disk_backend_snapshot_duration_seconds");
  return {
    flushed: (durationMs) => commits.observe(durationMs / 1_000),
    dropped: (count) => dropped.add(count),
    sliceCompacted: (durationMs) => slices.observe(durationMs),
    compacted(durationMs): void {
      compactions.observe(durationMs);
      lastCompaction.set(Math.floor(clock.nowMs() / 1_000));
    },
    defragmenting: (isUnderWay) => defragmenting.set(isUnderWay ? 1 : 0),
    defragmented: (durationMs) => defragmentations.observe(durationMs / 1_000),
    snapshotClosed: (durationMs) => snapshots.observe(durationMs / 1_000),
  };
}
