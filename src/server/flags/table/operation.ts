import {
  durationFlag,
  type FlagGroup,
  type FlagSpec,
  inertFlag,
  intFlag,
  listFlag,
  switchFlag,
  textFlag,
  uintFlag,
  urlsFlag,
} from "../../../base/flags/flag-spec.js";

const rotationDefault =
  '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}';

export const monitoringFlags: FlagGroup = {
  title: "Profiling and Monitoring",
  flags: [
    switchFlag("enable-pprof", "Serve profiles for `go tool pprof` at /debug/pprof/, to every client."),
    textFlag("metrics", "basic, or extensive to add latency histograms of gRPC calls.", "basic"),
    urlsFlag("listen-metrics-urls", "Additional URLs for /metrics and the health endpoints."),
  ],
};

export const loggingFlags: FlagGroup = {
  title: "Logging",
  flags: [
    textFlag("logger", "Log library whose format is used. Only zap is supported.", "zap"),
    listFlag("log-outputs", "Log outputs: default, stderr, stdout or file paths.", "default"),
    textFlag("log-level", "Lowest level to log: debug, info, warn, error, panic or fatal.", "info"),
    textFlag("log-format", "json, or console for a human-readable format.", "json"),
    switchFlag("enable-log-rotation", "Start a new log file when the current one is too large."),
    textFlag(
      "log-rotation-config-json",
      "Limits (MB, days, files), time zone of names, gzip.",
      rotationDefault,
    ),
    durationFlag("warning-unary-request-duration", "Warn about requests that take longer.", "300ms"),
  ],
};

export const tracingFlags: FlagGroup = {
  title: "Distributed tracing",
  flags: [
    switchFlag("enable-distributed-tracing", "Export traces of calls to an OpenTelemetry collector."),
    textFlag("distributed-tracing-address", "Address of the collector (OTLP over gRPC).", "localhost:4317"),
    textFlag(
      "distributed-tracing-service-name",
      "Service name in the traces; the same for all members.",
      "etcd",
    ),
    textFlag("distributed-tracing-instance-id", "Name of this member in the traces."),
    intFlag(
      "distributed-tracing-sampling-rate",
      "Calls to sample per million, in addition to those that the client has sampled.",
    ),
  ],
};

export const featureFlags: FlagGroup = {
  title: "Features",
  flags: [
    durationFlag(
      "corrupt-check-time",
      "Interval at which the leader compares the data of all members; 0: never.",
    ),
    durationFlag(
      "compact-hash-check-time",
      "Interval at which the leader compares the members' hashes of compactions.",
      "1m",
    ),
    intFlag(
      "compaction-batch-limit",
      "Revisions after which a compaction sleeps for --compaction-sleep-interval.",
      1_000,
    ),
    switchFlag(
      "peer-skip-client-san-verification",
      "Do not check that a member's certificate matches its address.",
    ),
    durationFlag(
      "watch-progress-notify-interval",
      "Interval of progress notifications for idle watches; 0: the default.",
      "10m",
    ),
    durationFlag("warning-apply-duration", "Warn if applying an entry takes longer.", "100ms"),
    uintFlag(
      "bootstrap-defrag-threshold-megabytes",
      "Defragment at startup if that frees at least this much space; 0: never.",
    ),
    intFlag("max-learners", "Maximum number of learners in the cluster.", 1),
    durationFlag(
      "compaction-sleep-interval",
      "Pause between compaction batches, to reduce disk load. Requests are served between batches anyway.",
    ),
    durationFlag(
      "downgrade-check-time",
      "Interval at which the leader checks whether a downgrade of the cluster is complete.",
      "5s",
    ),
    uintFlag(
      "snapshot-catchup-entries",
      "Number of entries kept in memory for slow followers when the log is truncated.",
      5_000,
    ),
  ],
};

export const unsafeFlags: FlagGroup = {
  title: "Unsafe feature",
  flags: [
    switchFlag(
      "force-new-cluster",
      "Start a new one-member cluster from this member's data, to recover from a lost quorum. A flag that stays acts again only if no other member answers, and this is one of two voters or has a newly written --config-file. A member at its stored peer URL exits instead if the others answer as a quorum, or with newer data. With the state auto, it ignores the flag if another one answers with intact data.",
    ),
    listFlag(
      "discard-data",
      "Delete this member's data at start if they have one of these IDs, from `quorate why` or the log. Not in etcd.",
    ),
    switchFlag("unsafe-no-fsync", "Skip fsync: an acknowledged write can be lost."),
  ],
};

/** Flags that the command line accepts but the help text omits. */
export const hiddenFlags: readonly FlagSpec[] = [
  textFlag("config-file", "Path of a YAML file, which then is the only source of settings."),
  switchFlag("check-config", "Check the settings and the files that they name, and exit. Not in etcd."),
  switchFlag("version", "Print the version and exit."),
  ...[
    "cluster-active-size",
    "cluster-remove-delay",
    "cluster-sync-interval",
    "config",
    "force",
    "max-result-buffer",
    "max-retry-attempts",
    "peer-heartbeat-interval",
    "peer-election-timeout",
    "retry-interval",
    "snapshot",
    "v",
    "vv",
  ].map((name) => inertFlag(name, "ignored", "", "etcd no longer has this flag")),
];
