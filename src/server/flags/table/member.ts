import { type FlagGroup, flag, inertFlag } from "../flag-spec.js";

const bbolt = "it configures bbolt, and this store uses LevelDB";

export const memberFlags: FlagGroup = {
  title: "Member",
  flags: [
    flag("name", "string", "default", "Human-readable name of this member."),
    flag("data-dir", "string", "", "Data directory. Default: <name>.etcd."),
    flag(
      "wal-dir",
      "string",
      "",
      "Directory of the write-ahead log (WAL). Default: inside the data directory.",
    ),
    flag(
      "snapshot-count",
      "uint",
      "10000",
      "Number of applied entries after which the Raft log is truncated; 0: the default.",
    ),
    flag("heartbeat-interval", "uint", "100", "Milliseconds between two heartbeats of the leader."),
    flag(
      "election-timeout",
      "uint",
      "1000",
      "Milliseconds without a heartbeat before a member starts an election.",
    ),
    flag(
      "initial-election-tick-advance",
      "bool",
      "true",
      "Shorten the first election timeout after the start.",
    ),
    flag("listen-peer-urls", "urls", "http://localhost:2380", "URLs to listen on for other members."),
    flag(
      "listen-client-urls",
      "urls",
      "http://localhost:2379",
      "URLs to listen on for clients, with gRPC and HTTP.",
    ),
    flag(
      "listen-client-http-urls",
      "urls",
      "",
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
    flag(
      "quota-backend-bytes",
      "int",
      "0",
      "Refuse writes above this many bytes of live data; 0: 2 GiB; negative: no limit.",
    ),
    flag(
      "quota-auto-disarm",
      "bool",
      "true",
      "Disarm the NOSPACE alarm once there is free space again. Not in etcd.",
    ),
    inertFlag("backend-bbolt-freelist-type", "string", "map", bbolt),
    inertFlag("backend-batch-interval", "duration", "0s", bbolt),
    inertFlag("backend-batch-limit", "int", "0", bbolt),
    flag("max-txn-ops", "uint", "128", "Maximum number of operations in a transaction."),
    flag("max-request-bytes", "uint", "1572864", "Maximum size of a client request in bytes."),
    flag(
      "max-concurrent-streams",
      "uint32",
      "4294967295",
      "Maximum number of open streams per client connection; 0: no limit.",
    ),
    flag("grpc-keepalive-min-time", "duration", "5s", "Minimum time between two pings from a client."),
    flag(
      "grpc-keepalive-interval",
      "duration",
      "2h",
      "Ping a client after this time without traffic; 0: never.",
    ),
    flag(
      "grpc-keepalive-timeout",
      "duration",
      "20s",
      "Close a connection if a ping is not answered within this time; 0: send no pings.",
    ),
    inertFlag("socket-reuse-port", "bool", "false", "Node.js 20 cannot set SO_REUSEPORT"),
    inertFlag("socket-reuse-address", "bool", "false", "Node.js always sets SO_REUSEADDR"),
    flag("enable-grpc-gateway", "bool", "true", "Serve the JSON API under /v3/."),
    inertFlag("raft-read-timeout", "duration", "5s", "HTTP/2 pings monitor the connections between members"),
    inertFlag("raft-write-timeout", "duration", "5s", "HTTP/2 pings monitor the connections between members"),
    flag(
      "feature-gates",
      "featureGates",
      "",
      "Features to enable or disable: Name=true|false, comma-separated.",
    ),
  ],
};
