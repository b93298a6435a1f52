/** What a row at a moderate load has, and the first rows: clusters as most people run them, with TLS or at rest. */

import type { Load } from "../harness/generator.js";
import type { Network } from "../harness/servers.js";
import type { Metric, Target } from "../report/metrics.js";
import type { FillPlan, RowBase } from "./row.js";

export interface Setup extends Network {
  readonly members: number;
  /** The time of each sync. Absent: that of the host's disk. */
  readonly syncMs?: number;
}

export interface Work {
  /** Keys that are written first. */
  readonly store: readonly FillPlan[];
  /**
   * Open loops that run at the same time. The latencies are those of the first. `clients` is the number of requests in flight during
   * the burst. Without a load, the cluster is at rest.
   */
  readonly loads: readonly (Partial<Load> & Pick<Load, "rate">)[];
  /** Streams that watch all keys of `compare-and-put`. */
  readonly watchers?: number;
}

export interface SteadyRow extends RowBase, Work {
  readonly kind: "steady";
  readonly setup: Setup;
  /**
   * "cold": in the cluster's first two minutes. "burst": after a burst of the row's requests, when V8 still has minutes of compiling to do.
   * `firstMs`: each run is the first load of a new cluster. Only sustained-rows.ts has the steady state.
   */
  readonly state: "cold" | "burst" | { readonly firstMs: number };
  /** Programs that compete for the CPUs. */
  readonly busyLoops?: number;
}

export const pods = { keys: 8_000, valueBytes: 10_000 } as const;
const commitsPerSecond = 50;
const commitKeys = 200;
const firstWrites = 400;
const objects = { keys: commitKeys, valueBytes: 5_000 } as const;

function kubernetes(nodes: number, rate: number): Work {
  return {
    store: [pods, { from: pods.keys, keys: pods.keys + nodes, valueBytes: 450 }],
    loads: [{ workload: "kubernetes", connections: 3, ...pods, nodes, rate }],
  };
}

function commits(members: number, clients = 1): Work {
  return {
    store: [],
    loads: [{ workload: "put", connections: members, keys: commitKeys, rate: commitsPerSecond, clients }],
  };
}

export function atMost(bound: number, ...metrics: readonly Metric[]): readonly Target[] {
  return metrics.map((metric) => ({ metric, bound }));
}

export const smallKubernetes = kubernetes(500, 30);
const hosts: Work = { store: [], loads: [{ workload: "hosts", connections: 1_000, rate: 20 }] };
export const secure: Setup = { members: 3, security: "mutual-tls" };
const five: Setup = { members: 5, security: "mutual-tls" };

export function restRow(members: number): SteadyRow {
  return {
    ...{ kind: "steady", state: "cold", setup: { members } },
    ...{ store: [{ keys: 10_000 }], loads: [] },
    id: `rest-${members}m`,
    title: `at rest, ${members} member${members === 1 ? "" : "s"} without TLS`,
    targets: atMost(1, "cpu"),
  };
}

function commitRow(setup: Setup, targets: readonly Target[]): SteadyRow {
  return {
    ...{ kind: "steady", state: "burst", setup, targets, ...commits(setup.members) },
    id: `commit-tls-${setup.members}m`,
    title: `commit latency, ${commitsPerSecond} puts/s, ${setup.members} members with TLS`,
  };
}

export const steadyRows: readonly SteadyRow[] = [
  {
    ...{ kind: "steady", state: "cold", setup: secure, ...smallKubernetes },
    id: "kubernetes-500n",
    title: "Kubernetes, 500 nodes, 30 pod updates/s, 3 members with TLS",
    targets: atMost(0.9, "cpu", "p50", "p99"),
  },
  {
    ...{ kind: "steady", state: "cold", setup: secure, ...kubernetes(5_000, 300) },
    id: "kubernetes-5000n",
    title: "Kubernetes, 5,000 nodes, 300 pod updates/s, 3 members with TLS",
    targets: atMost(0.7, "cpu", "p50", "p99"),
  },
  {
    ...{ kind: "steady", state: "cold", setup: secure, ...hosts },
    id: "hosts-1000",
    title: "1,000 hosts with leases, 3 members with TLS",
    targets: atMost(0.9, "cpu", "p50", "p99"),
  },
  restRow(3),
  commitRow(secure, [...atMost(1, "p50"), ...atMost(0.9, "cpu")]),
  {
    ...commitRow(secure, atMost(1.6, "p50", "cpu")),
    state: { firstMs: (1_000 * firstWrites) / commitsPerSecond },
    id: "commit-tls-3m-first",
    title: `the first ${firstWrites} writes, ${commitsPerSecond} puts/s, 3 members with TLS`,
  },
  {
    ...{ kind: "steady", state: "burst", setup: secure, store: [objects] },
    loads: [{ workload: "updates", connections: 3, ...objects, rate: 80 }],
    id: "commit-kubernetes",
    title: "writes like those of Kubernetes, 80/s of 5 KB, 3 members with TLS",
    targets: atMost(1.1, "p50", "cpu"),
  },
  {
    ...{ kind: "steady", state: "burst", setup: { ...secure, linkDelayMs: 1, syncMs: 1 }, ...commits(3, 6) },
    id: "commit-cloud",
    title: `${commitsPerSecond} puts/s, 3 members with TLS, 1 ms between them, syncs of 1 ms`,
    targets: [...atMost(1, "p50"), ...atMost(0.9, "cpu")],
  },
  commitRow(five, atMost(0.9, "p50", "p99")),
];
