import { type FlagGroup, type FlagSpec, flag, inertFlag } from "../flag-spec.js";

const rotationDefault =
  '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}';

export const monitoringFlags: FlagGroup = {
  title: "Profiling and Monitoring",
  flags: [
    flag(
      "enable-pprof",
      "bool",
      "false",
      "Serve profiles for `go tool pprof` at /debug/pprof/, to every client.",
    ),
    flag("metrics", "string", "basic", "basic, or extensive to add latency histograms of gRPC calls."),
    flag("listen-metrics-urls", "urls", "", "Additional URLs for /metrics and the health endpoints."),
  ],
};

export const loggingFlags: FlagGroup = {
  title: "Logging",
  flags: [
    flag("logger", "string", "zap", "Log library whose format is used. Only zap is supported."),
    flag("log-outputs", "strings", "default", "Log outputs: default, stderr, stdout or file paths."),
    flag("log-level", "string", "info", "Lowest level to log: debug, info, warn, error, panic or fatal."),
    flag("log-format", "string", "json", "json, or console for a human-readable format."),
    flag("enable-log-rotation", "bool", "false", "Start a new log file when the current one is too large."),
    flag(
      "log-rotation-config-json",
      "string",
      rotationDefault,
      "Limits (MB, days, files), time zone of names, gzip.",
    ),
    flag("warning-unary-request-duration", "duration", "300ms", "Warn about requests that take longer."),
  ],
};

export const tracingFlags: FlagGroup = {
  title: "Distributed tracing",
  flags: [
    flag(
      "enable-distributed-tracing",
      "bool",
      "false",
      "Export traces of calls to an OpenTelemetry collector.",
    ),
    flag(
      "distributed-tracing-address",
      "string",
      "localhost:4317",
      "Address of the collector (OTLP over gRPC).",
    ),
    flag(
      "distributed-tracing-service-name",
      "string",
      "etcd",
      "Service name in the traces; the same for all members.",
    ),
    flag("distributed-tracing-instance-id", "string", "", "Name of this member in the traces."),
    flag(
      "distributed-tracing-sampling-rate",
      "int",
      "0",
      "Calls to sample per million, in addition to those that the client has sampled.",
    ),
  ],
};

export const featureFlags: FlagGroup = {
  title: "Features",
  flags: [
    flag(
      "corrupt-check-time",
      "duration",
      "0s",
      "Interval at which the leader compares the data of all members; 0: never.",
    ),
    flag(
      "compact-hash-check-time",
      "duration",
      "1m",
      "Interval at which the leader compares the members' hashes of compactions.",
    ),
    flag(
      "compaction-batch-limit",
      "int",
      "1000",
      "Revisions after which a compaction sleeps for --compaction-sleep-interval.",
    ),
    flag(
      "peer-skip-client-san-verification",
      "bool",
      "false",
      "Do not check that a member's certificate matches its address.",
    ),
    flag(
      "watch-progress-notify-interval",
      "duration",
      "10m",
      "Interval of progress notifications for idle watches; 0: the default.",
    ),
    flag("warning-apply-duration", "duration", "100ms", "Warn if applying an entry takes longer."),
    flag(
      "bootstrap-defrag-threshold-megabytes",
      "uint",
      "0",
      "Defragment at startup if that frees at least this much space; 0: never.",
    ),
    flag("max-learners", "int", "1", "Maximum number of learners in the cluster."),
    flag(
      "compaction-sleep-interval",
      "duration",
      "0s",
      "Pause between compaction batches, to reduce disk load. Requests are served between batches anyway.",
    ),
    flag(
      "downgrade-check-time",
      "duration",
      "5s",
      "Interval at which the leader checks whether a downgrade of the cluster is complete.",
    ),
    flag(
      "snapshot-catchup-entries",
      "uint",
      "5000",
      "Number of entries kept in memory for slow followers when the log is truncated.",
    ),
  ],
};

export const unsafeFlags: FlagGroup = {
  title: "Unsafe feature",
  flags: [
    flag(
      "force-new-cluster",
      "bool",
      "false",
      "Start a new one-member cluster from this member's data, to recover from a lost quorum. A member at its stored peer URL exits instead if the others answer as a quorum, or with newer data. With the state auto, it ignores the flag if another one answers with intact data.",
    ),
    flag(
      "discard-data",
      "strings",
      "",
      "Delete this member's data at start if they have one of these IDs, from `quorate why` or the log. Not in etcd.",
    ),
    flag("unsafe-no-fsync", "bool", "false", "Skip fsync: an acknowledged write can be lost."),
  ],
};

/** Flags that the command line accepts but the help text omits. */
export const hiddenFlags: readonly FlagSpec[] = [
  flag("config-file", "string", "", "Path of a YAML file, which then is the only source of settings."),
  flag(
    "check-config",
    "bool",
    "false",
    "Check the settings and the files that they name, and exit. Not in etcd.",
  ),
  flag("version", "bool", "false", "Print the version and exit."),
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
