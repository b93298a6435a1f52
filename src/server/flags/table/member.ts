import {
  durationFlag,
  type FlagGroup,
  inertFlag,
  intFlag,
  switchFlag,
  textFlag,
  uint32Flag,
  uintFlag,
  urlsFlag,
} from "../../../base/flags/flag-spec.js";
import { limits } from "../../../base/limits.js";

const bbolt = "it configures bbolt, and this store uses LevelDB";

export const memberFlags: FlagGroup = {
  title: "Member",
  flags: [
    textFlag("name", "Human-readable name of this member.", "default"),
    textFlag("data-dir", "Data directory. Default: <name>.etcd."),
    textFlag("wal-dir", "Directory of the write-ahead log (WAL). Default: inside the data directory."),
    uintFlag(
      "snapshot-count",
      "Number of applied entries after which the Raft log is truncated; 0: the default.",
      10_000,
    ),
    uintFlag("heartbeat-interval", "Milliseconds between two heartbeats of the leader.", 100),
    uintFlag(
      "election-timeout",
      "Milliseconds without a heartbeat before a member starts an election.",
      1_000,
    ),
    switchFlag("initial-election-tick-advance", "Shorten the first election timeout after the start.", true),
    urlsFlag("listen-peer-urls", "URLs to listen on for other members.", "http://localhost:2380"),
    urlsFlag(
      "listen-client-urls",
      "URLs to listen on for clients, with gRPC and HTTP.",
      "http://localhost:2379",
    ),
    urlsFlag(
      "listen-client-http-urls",
      "URLs to listen on for HTTP only. The client URLs then serve only gRPC.",
    ),
    {
      ...inertFlag("max-snapshots", "uint", "5", "there are no separate snapshot files"),
      notice: "--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.",
    },
    inertFlag(
      "max-wals",
      "uint",
      "5",
      "log segments are deleted as soon as the store contains their entries",
    ),
    inertFlag("memory-mlock", "bool", "false", bbolt),
    intFlag(
      "quota-backend-bytes",
      "Refuse writes above this many bytes of live data; 0: 2 GiB; negative: no limit.",
    ),
    switchFlag(
      "quota-auto-disarm",
      "Disarm the NOSPACE alarm once there is free space again. Not in etcd.",
      true,
    ),
    inertFlag("backend-bbolt-freelist-type", "string", "map", bbolt),
    inertFlag("backend-batch-interval", "duration", "0s", bbolt),
    inertFlag("backend-batch-limit", "int", "0", bbolt),
    uintFlag("max-txn-ops", "Maximum number of operations in a transaction.", 128),
    uintFlag("max-request-bytes", "Maximum size of a client request in bytes.", limits.requestBytesMax),
    uint32Flag(
      "max-concurrent-streams",
      "Maximum number of open streams per client connection; 0: no limit.",
      4_294_967_295,
    ),
    durationFlag("grpc-keepalive-min-time", "Minimum time between two pings from a client.", "5s"),
    durationFlag("grpc-keepalive-interval", "Ping a client after this time without traffic; 0: never.", "2h"),
    durationFlag(
      "grpc-keepalive-timeout",
      "Close a connection if a ping is not answered within this time; 0: send no pings.",
      "20s",
    ),
    inertFlag("socket-reuse-port", "bool", "false", "a member shares its ports with no other process"),
    inertFlag("socket-reuse-address", "bool", "false", "Node.js always sets SO_REUSEADDR"),
    switchFlag("enable-grpc-gateway", "Serve the JSON API under /v3/.", true),
    inertFlag("raft-read-timeout", "duration", "5s", "HTTP/2 pings monitor the connections between members"),
    inertFlag("raft-write-timeout", "duration", "5s", "HTTP/2 pings monitor the connections between members"),
    {
      ...textFlag("feature-gates", "Features to enable or disable: Name=true|false, comma-separated."),
      kind: "featureGates",
    },
  ],
};
