/** The first rows: clusters as most people run them, with TLS and far from saturation, or at rest. */

import type { Load } from "../harness/generator.js";
import type { Network } from "../harness/servers.js";
import type { Metric, Target } from "../report/metrics.js";
import type { FillPlan, RowBase } from "./row.js";

/** With `--warm`, the rows that have the same setup share a cluster. */
export interface Setup extends Network {
  readonly members: number;
  /** The load while the cluster ages. It is light, because all clusters share the host. */
  readonly ageing: Work;
}

export interface Work {
  /** Keys that are written first. */
  readonly store: readonly FillPlan[];
  /** One of load/steady_workloads.go. Absent: the cluster is at rest. */
  readonly load?: Partial<Load>;
}

export interface SteadyRow extends RowBase, Work {
  readonly kind: "steady";
  readonly setup: Setup;
}

const pods = { keys: 8_000, valueBytes: 10_000 } as const;
const commitsPerSecond = 50;

function kubernetes(nodes: number, rate: number): Work {
  return {
    store: [pods, { from: pods.keys, keys: pods.keys + nodes, valueBytes: 450 }],
    load: { workload: "kubernetes", connections: 3, ...pods, nodes, rate },
  };
}

function commits(members: number): Work {
  return { store: [], load: { workload: "commits", connections: members, rate: commitsPerSecond } };
}

function atMost(bound: number, ...metrics: readonly Metric[]): readonly Target[] {
  return metrics.map((metric) => ({ metric, bound }));
}

const smallKubernetes = kubernetes(500, 30);
const hosts: Work = { store: [], load: { workload: "hosts", connections: 1_000, rate: 20 } };
const three: Setup = {
  members: 3,
  security: "mutual-tls",
  ageing: smallKubernetes,
};
const five: Setup = { members: 5, security: "mutual-tls", ageing: commits(5) };

export function restRow(members: number): SteadyRow {
  return {
    ...{ kind: "steady", setup: { members, ageing: { store: [] } }, store: [{ keys: 10_000 }] },
    id: `rest-${members}m`,
    title: `at rest, ${members} member${members === 1 ? "" : "s"} without TLS`,
    targets: atMost(1, "cpu"),
  };
}

function commitRow(setup: Setup): SteadyRow {
  return {
    ...{ kind: "steady", setup, ...commits(setup.members) },
    id: `commit-tls-${setup.members}m`,
    title: `commit latency, ${commitsPerSecond} puts/s, ${setup.members} members with TLS`,
    targets: atMost(0.9, "p50", "p99"),
  };
}

export const steadyRows: readonly SteadyRow[] = [
  {
    ...{ kind: "steady", setup: three, ...smallKubernetes },
    id: "kubernetes-500n",
    title: "Kubernetes, 500 nodes, 30 pod updates/s, 3 members with TLS",
    targets: atMost(0.9, "cpu", "p50", "p99"),
  },
  {
    ...{ kind: "steady", setup: three, ...kubernetes(5_000, 300) },
    id: "kubernetes-5000n",
    title: "Kubernetes, 5,000 nodes, 300 pod updates/s, 3 members with TLS",
    targets: atMost(0.7, "cpu", "p50", "p99"),
  },
  {
    ...{ kind: "steady", setup: three, ...hosts },
    id: "hosts-1000",
    title: "1,000 hosts with leases, 3 members with TLS",
    targets: atMost(0.9, "cpu", "p50", "p99"),
  },
  restRow(3),
  commitRow(three),
  commitRow(five),
];
