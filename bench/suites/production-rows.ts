/** Rows of servers as people run them: with TLS, with distance between members, with mixed work, and without a leader. */

import type { Load } from "../harness/generator.js";
import type { Target } from "../report/metrics.js";
import type { LoadRow, RowBase } from "./row.js";

/** Some loads at the same time. The first saturates the server, and gives the figures. The others have a steady rate. */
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

export type ProductionRow = MixRow | LeaderlessRow;

const notBehind: readonly Target[] = [
  { metric: "p50", bound: 1 },
  { metric: "p99", bound: 1 },
];
/** The same store as in the plain rows (rows.ts), so that the figures can be compared. */
const common = { kind: "load", members: 1, valueBytes: 256, keys: 10_000, limit: 0 } as const;

function secureRows(security: "tls" | "mutual-tls"): readonly LoadRow[] {
  const name = security === "tls" ? "TLS" : "mutual TLS";
  const crowds = [
    { clients: 100, connections: 10 },
    { clients: 1_000, connections: 100 },
  ] as const;
  return (["put", "get"] as const).flatMap((workload) =>
    crowds.map(
      ({ clients, connections }): LoadRow => ({
        ...{ ...common, security, workload, clients, connections, requests: workload === "put" ? 40_000 : 0 },
        id: `${workload}-${security}-${clients}c`,
        title: `${workload} with ${name}, ${clients.toLocaleString("en")} clients`,
        targets: [{ metric: "throughput", bound: 2 }],
      }),
    ),
  );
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
];

const leaderlessRows = (["SIGTERM", "SIGKILL"] as const).map(
  (signal): LeaderlessRow => ({
    ...{ kind: "leaderless", signal, targets: [{ metric: "leaderless", bound: 1 }] },
    id: `leaderless-${signal.toLowerCase()}`,
    title: `longest time without a put, leader of 3 members ${signal === "SIGTERM" ? "stopped" : "killed"}`,
  }),
);

export const productionLoadRows: readonly LoadRow[] = [
  ...secureRows("tls"),
  ...secureRows("mutual-tls"),
  ...secureClusterRows,
  ...distantRows,
];

export const productionRows: readonly ProductionRow[] = [...mixRows, ...leaderlessRows];
