/** Measures one run of a load, and alternates such runs between the servers. */
import { setTimeout as delay } from "node:timers/promises";
import { cpuSeconds, writtenBytes } from "../../test/support/processes/proc.js";
import { percentile } from "../../test/support/statistics.js";
import type { BenchOptions } from "../options.js";
import type { Metric } from "../report/metrics.js";
import type { RowResult, Samples, Side } from "../report/results.js";
import type { FillPlan } from "../suites/row.js";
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

export type Clusters = Partial<Record<Side, BenchCluster>>;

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

function addSample(samples: Samples, metric: Metric, value: number): void {
  const known = samples[metric];
  if (known === undefined) samples[metric] = [value];
  else known.push(value);
}

export function addFigures(samples: Samples, figures: Partial<Record<Metric, number | undefined>>): void {
  for (const [metric, value] of Object.entries(figures)) {
    if (value !== undefined) addSample(samples, metric as Metric, value);
  }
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
  const present = Object.values(clusters);
  for (let run = 0; run < runs; run++) {
    for (const cluster of run % 2 === 0 ? present : present.toReversed()) await step(cluster, run);
  }
}

/** Runs the load on each server once. Returns the requests a second of the slower one. */
export async function warm(bench: Bench, clusters: Clusters, load: Load): Promise<number> {
  let slowest = Number.POSITIVE_INFINITY;
  await interleave(clusters, 1, async (cluster) => {
    slowest = Math.min(slowest, (await measureLoad(bench, cluster, load)).throughput);
  });
  return slowest;
}

/** Warms each server with one run, then measures both in turns, as often as the options say. */
export async function measureInTurns(
  bench: Bench,
  clusters: Clusters,
  loads: { readonly warming: Load; readonly full: Load },
  result: RowResult,
): Promise<void> {
  await warm(bench, clusters, loads.warming);
  await measureWarm(bench, clusters, loads.full, result);
}

/** Measures warm servers in turns. */
export async function measureWarm(
  bench: Bench,
  clusters: Clusters,
  load: Load,
  result: RowResult,
): Promise<void> {
  await interleave(clusters, bench.options.runs, async (cluster) => {
    result.samples[cluster.side] ??= {};
    addFigures(result.samples[cluster.side]!, await measureLoad(bench, cluster, load));
  });
}

/** One cluster for each kind of server. They end with the block that has them. */
export async function startClusters(
  bench: Bench,
  launches: Launches,
  members: number,
  settings: ClusterSettings = {},
): Promise<Clusters & AsyncDisposable> {
  const clusters: Clusters = {};
  const destroyAll = async (): Promise<void> => {
    await Promise.all(Object.values(clusters).map((cluster) => cluster.processes.destroy()));
  };
  try {
    for (const [side, launch] of Object.entries(launches) as [Side, Launch][]) {
      const options = { ...settings, members, under: bench.options.directory };
      clusters[side] = await startBenchCluster(side, launch, options);
    }
  } catch (error) {
    await destroyAll();
    throw error;
  }
  return Object.assign(clusters, { [Symbol.asyncDispose]: destroyAll });
}
