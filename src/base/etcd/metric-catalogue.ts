/**
 * The metrics of a member without extensions. Names, kinds, labels and bucket bounds are those of etcd, so that its dashboards and alerts work unchanged.
 * A few metrics are those that Prometheus's Go client adds to every process. Those that etcd does not have begin with
 * `quorate`.
 */
export type MetricSpec =
  | { readonly kind: "counter" | "gauge"; readonly help: string; readonly labels?: readonly string[] }
  | {
      readonly kind: "histogram";
      readonly help: string;
      readonly labels?: readonly string[];
      /** Upper bounds of the buckets, in ascending order. */
      readonly bounds: readonly number[];
    };

export type MetricCatalogue = Readonly<Record<string, MetricSpec>>;

export function counter(help: string, labels: readonly string[] = []) {
  return { kind: "counter", help, labels } as const;
}

export function gauge(help: string, labels: readonly string[] = []) {
  return { kind: "gauge", help, labels } as const;
}

export function histogram(help: string, bounds: readonly number[], labels: readonly string[] = []) {
  return { kind: "histogram", help, bounds, labels } as const;
}

/** `count` bounds. The first is `first`, and each further one is twice the previous. */
function doubling(first: number, count: number): readonly number[] {
  // Rounding removes the error of binary fractions: the text must be 0.4, not 0.4000000001.
  return Array.from({ length: count }, (_, at) => Number((first * 2 ** at).toPrecision(12)));
}

/** 1 ms to 8 s. For most durations of disk and network. */
export const fromMilliseconds = doubling(0.001, 14);

const bboltPart = histogram("Always empty: part of a bbolt commit", fromMilliseconds);
const watchLoopPart = histogram(
  "Always empty: an answer is handed to the connection at once, no loop sends it",
  fromMilliseconds,
);
const snapshotPart = histogram(
  "Always empty: a snapshot is a record in the write-ahead log, whose syncs are counted there",
  fromMilliseconds,
);

export const metricCatalogue = {
  etcd_cluster_version: gauge("1 for the cluster version", ["cluster_version"]),
  etcd_debugging_auth_revision: gauge("Changes of users, roles and permissions, from 1"),
  etcd_debugging_disk_backend_commit_rebalance_duration_seconds: bboltPart,
  etcd_debugging_disk_backend_commit_spill_duration_seconds: bboltPart,
  etcd_debugging_disk_backend_commit_write_duration_seconds: bboltPart,
  etcd_debugging_lease_granted_total: counter("Leases granted"),
  etcd_debugging_lease_renewed_total: counter("Lease renewals processed by this member as leader"),
  etcd_debugging_lease_revoked_total: counter("Leases revoked"),
  etcd_debugging_lease_ttl_total: histogram("Granted lease TTLs in seconds", doubling(1, 24)),
  etcd_debugging_mvcc_compact_revision: gauge("Revision of the newest compaction"),
  etcd_debugging_mvcc_current_revision: gauge("Revision of the store"),
  etcd_debugging_mvcc_db_compaction_keys_total: counter("Revisions removed by compactions"),
  etcd_debugging_mvcc_db_compaction_last: gauge("Unix time of the newest compaction"),
  etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds: histogram(
    "Duration of one slice of a compaction, during which other writes to the store wait",
    doubling(1, 13),
  ),
  etcd_debugging_mvcc_db_compaction_total_duration_milliseconds: histogram(
    "Duration of a whole compaction",
    doubling(100, 14),
  ),
  etcd_debugging_mvcc_events_total: counter("Events sent to watches"),
  etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds: histogram(
    "Always empty: the key index is pruned in short slices, without pauses",
    doubling(0.5, 14),
  ),
  etcd_debugging_mvcc_keys_total: gauge("Keys"),
  etcd_debugging_mvcc_pending_events_total: gauge("Events that wait for slow watches"),
  etcd_debugging_mvcc_slow_watcher_total: gauge("Watches that lag behind the store"),
  etcd_debugging_mvcc_total_put_size_in_bytes: gauge("Bytes of all keys and values put"),
  etcd_debugging_mvcc_watch_stream_total: gauge("Watch streams"),
  etcd_debugging_mvcc_watcher_total: gauge("Watches"),
  etcd_debugging_server_alarms: gauge("1 for each alarm that is raised", ["server_id", "alarm_type"]),
  etcd_debugging_server_lease_expired_total: counter("Expired leases"),
  etcd_debugging_server_watch_send_loop_control_stream_duration_seconds: watchLoopPart,
  etcd_debugging_server_watch_send_loop_progress_duration_seconds: watchLoopPart,
  etcd_debugging_server_watch_send_loop_watch_stream_duration_per_event_seconds: watchLoopPart,
  etcd_debugging_server_watch_send_loop_watch_stream_duration_seconds: watchLoopPart,
  etcd_debugging_snap_save_marshalling_duration_seconds: snapshotPart,
  etcd_debugging_snap_save_total_duration_seconds: snapshotPart,
  etcd_debugging_store_expires_total: counter("Always zero: describes the store of etcd 2"),
  etcd_debugging_store_watch_requests_total: counter("Always zero: describes the store of etcd 2"),
  etcd_debugging_store_watchers: gauge("Always zero: describes the store of etcd 2"),
  etcd_disk_backend_commit_duration_seconds: histogram(
    "Time to make a batch durable in the store",
    fromMilliseconds,
  ),
  etcd_disk_backend_defrag_duration_seconds: histogram("Duration of a defragmentation", doubling(0.1, 13)),
  etcd_disk_backend_snapshot_duration_seconds: histogram("Time to send a snapshot", doubling(0.01, 17)),
  etcd_disk_defrag_inflight: gauge("1 during a defragmentation"),
  etcd_disk_wal_fsync_duration_seconds: histogram(
    "Duration of a sync of the write-ahead log, with its write if both were one call",
    fromMilliseconds,
  ),
  etcd_disk_wal_write_bytes_total: gauge("Bytes written to the write-ahead log"),
  etcd_disk_wal_write_duration_seconds: histogram(
    "Duration of a write to the write-ahead log, unless it was part of a sync",
    fromMilliseconds,
  ),
  etcd_grpc_proxy_cache_hits_total: gauge("Always zero: there is no cache"),
  etcd_grpc_proxy_cache_keys_total: gauge("Always zero: there is no cache"),
  etcd_grpc_proxy_cache_misses_total: gauge("Always zero: there is no cache"),
  etcd_grpc_proxy_events_coalescing_total: counter(
    "Events that a proxy did not have to read because watches share them; zero on a member",
  ),
  etcd_grpc_proxy_watchers_coalescing_total: gauge(
    "Watches of a proxy that need none at a member because they share one; zero on a member",
  ),
  etcd_mvcc_db_open_read_transactions: gauge("Always zero: reads need no disk transactions"),
  etcd_mvcc_db_total_size_in_bytes: gauge("Bytes of the store on disk"),
  etcd_mvcc_db_total_size_in_use_in_bytes: gauge("Bytes of the store that hold live data"),
  etcd_mvcc_delete_total: counter("Deletes"),
  etcd_mvcc_hash_duration_seconds: histogram("Time to hash the whole store", doubling(0.01, 15)),
  etcd_mvcc_hash_rev_duration_seconds: histogram(
    "Time to hash the store up to a revision",
    doubling(0.01, 15),
  ),
  etcd_mvcc_put_total: counter("Puts"),
  etcd_mvcc_range_total: counter("Ranges"),
  etcd_mvcc_txn_total: counter("Transactions"),
  etcd_network_active_peers: gauge("1 for each connected member", ["Local", "Remote"]),
  etcd_network_client_grpc_received_bytes_total: counter("Bytes from clients"),
  etcd_network_client_grpc_sent_bytes_total: counter("Bytes to clients"),
  etcd_network_disconnected_peers_total: counter("Lost connections to each member", ["Local", "Remote"]),
  etcd_network_known_peers: gauge("1 for each known member", ["Local", "Remote"]),
  etcd_network_peer_received_bytes_total: counter("Bytes from each member", ["From"]),
  etcd_network_peer_received_failures_total: counter("Messages and snapshots that could not be received", [
    "From",
  ]),
  etcd_network_peer_round_trip_time_seconds: histogram(
    "Time until each member answers a probe",
    doubling(0.0001, 16),
    ["To"],
  ),
  etcd_network_peer_sent_bytes_total: counter("Bytes to each member", ["To"]),
  etcd_network_peer_sent_failures_total: counter("Messages and snapshots that could not be sent", ["To"]),
  etcd_network_server_stream_failures_total: counter(
    "Always zero: broken streams of clients are in grpc_server_handled_total",
    ["API", "Type"],
  ),
  etcd_network_snapshot_receive_failures: counter("Snapshots that failed to arrive", ["From"]),
  etcd_network_snapshot_receive_inflights_total: gauge("Snapshots being received", ["From"]),
  etcd_network_snapshot_receive_success: counter("Snapshots received", ["From"]),
  etcd_network_snapshot_receive_total_duration_seconds: histogram(
    "Time to receive a snapshot",
    doubling(0.1, 10),
    ["From"],
  ),
  etcd_network_snapshot_send_failures: counter("Snapshots that could not be sent", ["To"]),
  etcd_network_snapshot_send_inflights_total: gauge("Snapshots being sent", ["To"]),
  etcd_network_snapshot_send_success: counter("Snapshots sent", ["To"]),
  etcd_network_snapshot_send_total_duration_seconds: histogram("Time to send a snapshot", doubling(0.1, 10), [
    "To",
  ]),
  etcd_server_apply_duration_seconds: histogram("Time to apply a log entry", doubling(0.0001, 20), [
    "version",
    "op",
    "success",
  ]),
  etcd_server_client_requests_total: counter(
    "Calls by the API version of the client. Rare versions count as other",
    ["type", "client_api_version"],
  ),
  etcd_server_feature_enabled: gauge("1 for enabled features", ["name", "stage"]),
  etcd_server_go_version: gauge("1 for the version of the runtime", ["server_go_version"]),
  etcd_server_has_leader: gauge("1 while a leader is known"),
  etcd_server_health_failures: counter("Health checks that failed"),
  etcd_server_health_success: counter("Health checks that passed"),
  etcd_server_healthcheck: gauge("1 for health checks that passed in their last run", ["type", "name"]),
  etcd_server_healthchecks_total: counter("Health checks run", ["type", "name", "status"]),
  etcd_server_heartbeat_send_failures_total: counter("Heartbeats that a leader sent too late"),
  etcd_server_id: gauge("1 for the id of this member", ["server_id"]),
  etcd_server_is_leader: gauge("1 while this member is the leader"),
  etcd_server_is_learner: gauge("1 while this member is a learner"),
  etcd_server_leader_changes_seen_total: counter("Changes of leader"),
  etcd_server_learner_promote_failures: counter("Promotions that this member refused as leader", ["Reason"]),
  etcd_server_learner_promote_successes: counter("Learners that this member promoted as leader"),
  etcd_server_proposals_applied_total: gauge("Index of the newest applied entry"),
  etcd_server_proposals_committed_total: gauge("Index of the newest committed entry"),
  etcd_server_proposals_failed_total: counter("Proposals that failed"),
  etcd_server_proposals_pending: gauge("Proposals that wait to be committed"),
  etcd_server_quota_backend_bytes: gauge("Bytes of data above which writes are rejected"),
  etcd_server_range_duration_seconds: histogram(
    "Time to read a range from the local state. A read of one key and a count count as 0",
    doubling(0.0001, 20),
    ["success"],
  ),
  etcd_server_read_indexes_failed_total: counter("Linearizable reads that were not confirmed"),
  etcd_server_request_duration_seconds: histogram(
    "Time from a request to its result. A serializable read of one key counts as 0",
    fromMilliseconds,
    ["type", "success"],
  ),
  etcd_server_slow_apply_total: counter("Entries that took longer to apply than --warning-apply-duration"),
  etcd_server_slow_read_indexes_total: counter(
    "ReadIndex requests that were retried because reads waited too long",
  ),
  etcd_server_snapshot_apply_in_progress_total: gauge("1 while a received snapshot is installed"),
  etcd_server_version: gauge("1 for the version of this member", ["server_version"]),
  etcd_snap_db_fsync_duration_seconds: histogram(
    "Always empty: LevelDB syncs a received snapshot while writing it",
    fromMilliseconds,
  ),
  etcd_snap_db_save_total_duration_seconds: histogram("Time to save a received snapshot", doubling(0.1, 10)),
  etcd_snap_fsync_duration_seconds: snapshotPart,
  grpc_server_handled_total: counter("Calls finished", [
    "grpc_type",
    "grpc_service",
    "grpc_method",
    "grpc_code",
  ]),
  grpc_server_handling_seconds: histogram(
    "Durations of calls, with --metrics=extensive",
    [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10],
    ["grpc_type", "grpc_service", "grpc_method"],
  ),
  grpc_server_msg_received_total: counter("Messages received", ["grpc_type", "grpc_service", "grpc_method"]),
  grpc_server_msg_sent_total: counter("Messages sent", ["grpc_type", "grpc_service", "grpc_method"]),
  grpc_server_started_total: counter("Calls started", ["grpc_type", "grpc_service", "grpc_method"]),
  os_fd_limit: gauge("Limit of open file descriptors"),
  os_fd_used: gauge("Open file descriptors"),
  process_cpu_seconds_total: counter("CPU time used"),
  process_max_fds: gauge("Limit of open file descriptors"),
  process_open_fds: gauge("Open file descriptors"),
  process_resident_memory_bytes: gauge("Memory in use"),
  process_start_time_seconds: gauge("Unix time at which the process started"),
  process_virtual_memory_bytes: gauge("Address space in use"),
  quorate_backup_age_seconds: gauge(
    "Age of the newest backup; only with --backup-dir, and +Inf without a backup",
  ),
  quorate_backup_log_age_seconds: gauge(
    "Age of the newest state in the archived log; only with --backup-dir",
  ),
  quorate_certificate_expiration_timestamp_seconds: gauge(
    "When a certificate or a CA that this member has loaded expires",
    ["file", "kind", "subject"],
  ),
  quorate_certificate_problems: gauge(
    "1 while a certificate file cannot be used, or a new connection to the connected member `peer` fails for a certificate",
    ["file", "peer"],
  ),
  quorate_certificate_renewal_due_timestamp_seconds: gauge(
    "From when its renewal is late; absent for a CA that nothing needs any more",
    ["file", "kind", "subject"],
  ),
  quorate_rebuild_blocked: gauge(
    "1 while this self-managed member, as the leader, would not rebuild another one for this cause",
    ["cause"],
  ),
  quorate_lease_expiry_delay_seconds: gauge(
    "How late this leader expires leases, because a member has had a backlog",
  ),
  quorate_member_degraded: gauge("1 while this member is degraded for this cause", ["cause"]),
  quorate_start_waiting: gauge("1 while this process waits to become a member, for this reason", ["reason"]),
  quorate_admission_wait_seconds: histogram(
    "Time in the admission queue, of the calls that had to wait",
    fromMilliseconds,
  ),
  quorate_admission_refused_total: counter("Calls that this member has refused because of overload"),
  quorate_peer_relayed: gauge("1 while messages to this member go through a relay", ["Remote"]),
  quorate_token_exchange_failing_peers: gauge(
    "Members whose simple tokens this member has failed to get for a third of --auth-token-ttl",
  ),
  quorate_routed_calls_total: counter("Calls that this member has forwarded or redirected", [
    "reason",
    "route",
  ]),
  quorate_client_memory_budget_bytes: gauge(
    "The memory that clients hold, plus what is free before this member refuses them",
  ),
  quorate_client_memory_used_bytes: gauge(
    "The memory that clients hold, roughly: for requests, answers, sorts, watches, or stored leases and users",
    ["use"],
  ),
  quorate_client_memory_refusals_total: counter("Calls and watches that were refused for lack of memory"),
  quorate_client_memory_evictions_total: counter(
    "Connections that were closed because they held the most memory",
  ),
  quorate_build_info: gauge("1 for the release and the commit of this member", ["version", "commit"]),
} as const satisfies Record<string, MetricSpec>;
