/** Measures one run of a load, and alternates such runs between the servers. */
import { setTimeout as delay } from "node:timers/promises";
import { handTo } from "../../test/support/cleanup.js";
import { cpuSeconds, writtenBytes } from "../../test/support/processes/proc.js";
import { percentile } from "../../test/support/statistics.js";
import type { BenchOptions } from "../options.js";
import type { RowResult, Side } from "../report/results.js";
import { addFigures, type Figures, newResult } from "../report/results.js";
import type { FillPlan, RowBase } from "../suites/row.js";
import { loadKeys, valueBytes } from "../suites/rows.js";
import { type Load, type LoadSummary, runLoad } from "./generator.js";
import {
  type BenchCluster,
  type ClusterSettings,
  type Launch,
  type Launches,
  startBenchCluster,
  sumOf,
} from "./servers.js";

/** Deferred work of a server (flushes, garbage collection) starts within this time. It counts for the requests before. */
const settleMs = 400;
const fillClients = 300;
/** Bytes of the puts that are under way. */
const fillBytesMax = 32e6;
const fillClientsPerConnection = 10;
/** These give the time limit for filling a store. */
const fillStartMs = 10_000;
const fillKeysPerSecondMin = 1_000;
const fillBytesPerSecondMin = 10e6;

export type Clusters = readonly BenchCluster[];

/** The generator's binary, the options, and a function that prints progress. */
export interface Bench {
  readonly generator: string;
  readonly options: BenchOptions;
  readonly say: (line: string) => void;
}

export function loadOf(options: BenchOptions, more: Partial<Load>): Load {
  return {
    ...{
      client: options.client,
      workload: "put",
      clients: 1,
      connections: 1,
      requests: 0,
      durationMs: 3_000,
    },
    ...{
      keys: loadKeys,
      nodes: 1,
      from: 0,
      valueBytes,
      limit: 0,
      backgroundPuts: 0,
      streams: 1,
      watches: 1,
      rate: 0,
      token: "",
      reconnect: false,
      atFollower: false,
      tls: undefined,
    },
    ...more,
  };
}

/** Writes the keys numbered from `from` to below `keys` once each, in mixed order. */
export async function fill(
  bench: Bench,
  cluster: BenchCluster,
  { keys, from = 0, valueBytes: bytes = valueBytes }: FillPlan,
): Promise<void> {
  const clients = Math.min(fillClients, Math.ceil(fillBytesMax / bytes), Math.ceil((keys - from) / 2));
  const perSecondMin = Math.min(fillKeysPerSecondMin, fillBytesPerSecondMin / bytes);
  // Each client writes one key before the count begins.
  const requests = keys - from - clients;
  const filled = await runLoad(
    bench.generator,
    cluster.endpoints,
    loadOf(bench.options, {
      ...{ client: "lean", workload: "fill", keys, from, clients, valueBytes: bytes },
      connections: Math.ceil(clients / fillClientsPerConnection),
      tls: cluster.processes.tls,
      ...{ requests, durationMs: fillStartMs + ((keys - from) / perSecondMin) * 1000 },
    }),
  );
  if (filled.requests < requests)
    throw new Error(`${keys} keys were not written in time: the machine is too busy`);
}

export async function fillAll(bench: Bench, clusters: Clusters, plan: FillPlan): Promise<void> {
  for (const cluster of clusters) await fill(bench, cluster, plan);
}

export interface LoadFigures {
  readonly throughput: number;
  readonly p50: number;
  readonly p99: number;
  readonly serverCpu: number;
  readonly generatorCpu: number;
  /** Undefined for requests that write no values. */
  readonly written: number | undefined;
}

export function latenciesOf({ latencyBuckets }: LoadSummary): Pick<LoadFigures, "p50" | "p99"> {
  return {
    p50: percentile(latencyBuckets, 0.5),
    p99: percentile(latencyBuckets, 0.99),
  };
}

/** `started`: as for `runLoad`. */
export async function measureLoad(
  bench: Bench,
  cluster: BenchCluster,
  load: Load,
  started?: (stop: () => void) => void,
): Promise<LoadFigures> {
  let before = { cpu: sumOf(cluster, cpuSeconds), written: sumOf(cluster, writtenBytes) };
  const summary: LoadSummary = await runLoad(
    bench.generator,
    cluster.endpoints,
    { ...load, tls: cluster.processes.tls },
    (stop) => {
      before = { cpu: sumOf(cluster, cpuSeconds), written: sumOf(cluster, writtenBytes) };
      started?.(stop);
    },
  );
  await delay(settleMs);
  const used = sumOf(cluster, cpuSeconds) - before.cpu;
  const written = sumOf(cluster, writtenBytes) - before.written;
  return {
    throughput: summary.requests / summary.seconds,
    ...latenciesOf(summary),
    serverCpu: (used * 1e6) / summary.requests,
    generatorCpu: (summary.cpuSeconds * 1e6) / summary.requests,
    written: load.workload === "put" ? written / (summary.requests * load.valueBytes) : undefined,
  };
}

/** Runs `step` for each server, `runs` times. The order of the servers changes from run to run. */
export async function interleave(
  clusters: Clusters,
  runs: number,
  step: (cluster: BenchCluster, run: number) => Promise<void>,
): Promise<void> {
  for (let run = 0; run < runs; run++) {
    for (const cluster of run % 2 === 0 ? clusters : clusters.toReversed()) await step(cluster, run);
  }
}

/** Runs the load on each server once. Returns the requests a second of the slower one. */
export async function warm(bench: Bench, clusters: Clusters, load: Load): Promise<number> {
  let slowest = Number.POSITIVE_INFINITY;
  for (const cluster of clusters)
    slowest = Math.min(slowest, (await measureLoad(bench, cluster, load)).throughput);

  return slowest;
}

/** Measures the servers in turns, as often as the options say. */
export async function measureRow(
  bench: Bench,
  clusters: Clusters,
  row: RowBase,
  measure: (cluster: BenchCluster) => Promise<Figures>,
  { warmUpRuns = 0 } = {},
): Promise<RowResult> {
  const result = newResult(row);
  await interleave(clusters, warmUpRuns + bench.options.runs, async (cluster, run) => {
    const figures = await measure(cluster);
    if (run >= warmUpRuns) addFigures(result, cluster.side, figures);
  });
  return result;
}

/** One cluster for each kind of server. They end with the block that has them. */
export async function startClusters(
  bench: Bench,
  launches: Launches,
  members: number,
  settings: ClusterSettings = {},
): Promise<Clusters & AsyncDisposable> {
  await using cleanup = new AsyncDisposableStack();
  const options = { ...settings, members, under: bench.options.directory };
  const clusters: BenchCluster[] = [];
  for (const [side, launch] of Object.entries(launches) as [Side, Launch][])
    clusters.push(cleanup.use(await startBenchCluster(side, launch, options)));
  return handTo(cleanup, clusters);
}
