/** Rows of servers as people run them: with TLS, with distance between members, with mixed work, and without a leader. */

import type { Load } from "../harness/generator.js";
import type { Target } from "../report/metrics.js";
import { commitRows } from "./commit-rows.js";
import type { LoadRow, RowBase } from "./row.js";

/**
 * Some loads at the same time. The figures are those of the first. The others have a steady rate, equal for both servers. If the first has
 * one too, the CPU time is that of an average request of all loads.
 */
export interface MixRow extends RowBase {
  readonly kind: "mix";
  readonly members: 1 | 3;
  readonly keys: number;
  readonly valueBytes: number;
  readonly loads: readonly (Pick<Load, "workload" | "clients" | "connections"> & Partial<Load>)[];
  /** Streams that watch all keys of `compare-and-put`. */
  readonly watchers: number;
}

/** The longest time without a successful put while the leader of three members ends. */
export interface LeaderlessRow extends RowBase {
  readonly kind: "leaderless";
  readonly signal: "SIGTERM" | "SIGKILL";
}

/** One client that sends few requests, as in most clusters. */
export interface OrdinaryRow extends RowBase {
  readonly kind: "ordinary";
  readonly members: 1 | 3;
  readonly workload: "put" | "get";
  /** "new": in the first 15 seconds of load. "busy": warm, beside programs that use all CPUs. */
  readonly state: "new" | "warm" | "busy";
}

export type ProductionRow = MixRow | LeaderlessRow | OrdinaryRow;

const notBehind: readonly Target[] = [
  { metric: "p50", bound: 1 },
  { metric: "p99", bound: 1 },
];
/** The same store as in the plain rows (rows.ts), so that the figures can be compared. */
const common = { kind: "load", members: 1, valueBytes: 256, keys: 10_000, limit: 0 } as const;
const newConnectionsPerSecond = 1_000;

function secureRows(security: "tls" | "mutual-tls"): readonly LoadRow[] {
  const name = security === "tls" ? "TLS" : "mutual TLS";
  const crowds = [
    { clients: 100, connections: 10 },
    { clients: 1_000, connections: 100 },
  ] as const;
  const requests = (["put", "get"] as const).flatMap((workload) =>
    crowds.map(
      ({ clients, connections }): LoadRow => ({
        ...{ ...common, security, workload, clients, connections, requests: workload === "put" ? 40_000 : 0 },
        id: `${workload}-${security}-${clients}c`,
        title: `${workload} with ${name}, ${clients.toLocaleString("en")} clients`,
        targets: [{ metric: "throughput", bound: 2 }],
      }),
    ),
  );
  const connecting: LoadRow = {
    ...{ ...common, security, workload: "get", clients: 100, connections: 1, requests: 0 },
    ...{ reconnect: true, rate: newConnectionsPerSecond },
    id: `connect-${security}`,
    title: `get on a new connection with ${name}, ${newConnectionsPerSecond.toLocaleString("en")} a second`,
    targets: notBehind,
  };
  return [...requests, connecting];
}

const secureClusterRows = (["put", "get"] as const).map(
  (workload): LoadRow => ({
    ...{ ...common, members: 3, security: "mutual-tls", workload, clients: 100, connections: 10 },
    requests: workload === "put" ? 40_000 : 0,
    id: `${workload}-tls-3m-100c`,
    title: `${workload === "put" ? "put 256 B" : "linearizable get"}, 3 members with TLS, 100 clients`,
    targets: [{ metric: "throughput", bound: 2 }],
  }),
);

const commitTargets: readonly Target[] = [
  { metric: "p50", bound: 0.8 },
  { metric: "p99", bound: 0.8 },
];

/** Each message between members arrives a millisecond late at least, as between data centres of one region. */
const distantRows: readonly LoadRow[] = [
  {
    ...{
      ...common,
      members: 3,
      linkDelayMs: 1,
      workload: "put",
      clients: 1,
      connections: 1,
      requests: 1_000,
    },
    id: "put-distant-1c",
    title: "put, 3 members with 1 ms between them, 1 client",
    targets: commitTargets,
  },
  {
    ...{ ...common, members: 3, linkDelayMs: 1, workload: "put", clients: 100, connections: 10, requests: 0 },
    rate: "half",
    id: "put-distant-half",
    title: "put, 3 members with 1 ms between them, 100 clients at half load",
    targets: commitTargets,
  },
];

const objects = { kind: "mix", members: 1, keys: 10_000, valueBytes: 2_000 } as const;
/** A list of 500 objects of 2 KB has a megabyte. */
const list = { workload: "page", clients: 4, connections: 2, limit: 500 } as const;

/** Kubernetes lists its objects by 500, watches each resource from every API server, and creates leases for its events. */
const mixRows: readonly MixRow[] = [
  {
    ...{ ...objects, watchers: 10 },
    loads: [
      { workload: "compare-and-put", clients: 50, connections: 5 },
      { ...list, rate: 20 },
      { workload: "get", clients: 20, connections: 2, rate: 500 },
      { workload: "grant-any", clients: 10, connections: 1, rate: 50 },
    ],
    id: "kubernetes",
    title: "compare-and-put of 2 KB objects beside lists, gets, watches and leases",
    targets: [{ metric: "throughput", bound: 1 }, ...notBehind],
  },
  {
    // A control plane with 200 nodes: three API servers, and most requests renew a lease of a node or change a pod.
    ...{ ...objects, members: 3, watchers: 3 },
    loads: [
      { workload: "compare-and-put", clients: 30, connections: 3, rate: 180 },
      { workload: "get", clients: 30, connections: 3, rate: 100 },
      { workload: "grant-any", clients: 3, connections: 3, rate: 18 },
      { ...list, rate: 2 },
    ],
    id: "kubernetes-300",
    title: "300 requests a second of such a mix, 3 members",
    targets: [{ metric: "serverCpu", bound: 0.5 }],
  },
  {
    ...{ ...objects, watchers: 0 },
    loads: [
      { workload: "get", clients: 50, connections: 5, rate: 2_000 },
      { ...list, rate: 50 },
    ],
    id: "get-beside-lists",
    title: "2,000 gets a second beside 50 lists of 1 MB a second",
    targets: notBehind,
  },
];

const leaderlessRows = (["SIGTERM", "SIGKILL"] as const).map(
  (signal): LeaderlessRow => ({
    ...{ kind: "leaderless", signal, targets: [{ metric: "leaderless", bound: 1 }] },
    id: `leaderless-${signal.toLowerCase()}`,
    title: `longest time without a put, leader of 3 members ${signal === "SIGTERM" ? "stopped" : "killed"}`,
  }),
);

const states = { new: "first 15 s", warm: "warm", busy: "on a busy machine" } as const;

const ordinaryRows = ([1, 3] as const).flatMap((members) =>
  (["new", "warm", "busy"] as const).flatMap((state) =>
    (["put", "get"] as const).map(
      (workload): OrdinaryRow => ({
        ...{ kind: "ordinary", members, workload, state },
        id: `${workload}-ordinary-${members}m-${state}`,
        title: `${workload}, 80 a second, ${members} member${members === 1 ? "" : "s"}, ${states[state]}`,
        targets:
          state === "new"
            ? [{ metric: "p50", bound: 1.2 }]
            : [
                { metric: "p50", bound: 0.9 },
                { metric: "p99", bound: 1 },
              ],
      }),
    ),
  ),
);

export const productionLoadRows: readonly LoadRow[] = [
  ...secureRows("tls"),
  ...secureRows("mutual-tls"),
  ...secureClusterRows,
  ...distantRows,
  ...commitRows,
];

export const productionRows: readonly ProductionRow[] = [...mixRows, ...leaderlessRows, ...ordinaryRows];
