/** Measures the rows of steady-rows.ts, on new clusters or on clusters that have run for ten minutes. */
import { setTimeout as delay } from "node:timers/promises";
import { threadsCpuSeconds } from "../../test/support/processes/proc.js";
import { type Load, runLoad } from "../harness/generator.js";
import {
  addFigures,
  type Bench,
  type Clusters,
  fill,
  interleave,
  latenciesOf,
  loadOf,
  startClusters,
} from "../harness/measure.js";
import type { BenchCluster, Launches } from "../harness/servers.js";
import { sumOf } from "../harness/servers.js";
import { newResult, type RowResult } from "../report/results.js";
import type { Setup, SteadyRow, Work } from "./steady-rows.js";

const runMs = { cold: 6_000, warm: 12_000, quick: 2_000 } as const;
const restMs = { full: 10_000, quick: 2_000 } as const;
const ageMs = { full: 600_000, quick: 4_000 } as const;
/** Background work after the puts has ended then. */
const peaceMs = 12_000;
/** Further runs get new clusters, so that `--runs` does not change what cold means. */
const coldRunsMax = 3;
/** The generator's time to connect and disconnect its clients. */
const connectMsMax = 30_000;

type Finished = (row: RowResult) => void;

export async function measureColdRows(
  bench: Bench,
  launches: Launches,
  rows: readonly SteadyRow[],
  finished: Finished,
): Promise<void> {
  for (const row of rows) {
    const result = newResult(row);
    for (let left = bench.options.runs; left > 0; left -= coldRunsMax) {
      await using clusters = await startClusters(bench, launches, row.setup.members, row.setup);
      await fillStores(bench, clusters, [row]);
      await measureRow(bench, clusters, row, Math.min(left, coldRunsMax), result);
    }
    finished(result);
  }
}

/** All clusters age at the same time. */
export async function measureWarmRows(
  bench: Bench,
  launches: Launches,
  rows: readonly SteadyRow[],
  finished: Finished,
): Promise<void> {
  const rowsOf = (setup: Setup) => rows.filter((row) => row.setup === setup);
  const started = new Map<Setup, Clusters & AsyncDisposable>();
  try {
    for (const setup of new Set(rows.map((row) => row.setup))) {
      const clusters = await startClusters(bench, launches, setup.members, setup);
      started.set(setup, clusters);
      await fillStores(bench, clusters, [setup.ageing, ...rowsOf(setup)]);
    }
    await age(bench, started);
    // The first setup has most rows. It comes last, when the other clusters are gone.
    for (const [setup, aged] of [...started].toReversed()) {
      await using clusters = aged;
      started.delete(setup);
      // Lower rates come first, because a higher one warms the cluster further.
      for (const row of rowsOf(setup).sort((one, other) => (one.load?.rate ?? 0) - (other.load?.rate ?? 0))) {
        const result = newResult(row);
        await measureRow(bench, clusters, row, bench.options.runs, result);
        finished(result);
      }
    }
  } finally {
    for (const clusters of started.values()) await clusters[Symbol.asyncDispose]();
  }
}

async function age(bench: Bench, started: ReadonlyMap<Setup, Clusters>): Promise<void> {
  const spanMs = bench.options.quick ? ageMs.quick : ageMs.full;
  bench.say(`the clusters age for ${spanMs / 1_000} s`);
  const loads = [...started].flatMap(([{ ageing }, clusters]) =>
    Object.values(clusters).map((cluster) => run(bench, cluster, ageing.load, spanMs)),
  );
  await Promise.all(loads);
}

async function fillStores(bench: Bench, clusters: Clusters, works: readonly Work[]): Promise<void> {
  for (const plan of new Set(works.flatMap(({ store }) => store)))
    for (const cluster of Object.values(clusters)) await fill(bench, cluster, plan);
}

async function measureRow(
  bench: Bench,
  clusters: Clusters,
  { load }: SteadyRow,
  runs: number,
  { samples }: RowResult,
): Promise<void> {
  const { quick, warm } = bench.options;
  const sample = (spanMs: number) => async (cluster: BenchCluster) => {
    samples[cluster.side] ??= {};
    addFigures(samples[cluster.side]!, await run(bench, cluster, load, spanMs));
  };
  if (load !== undefined)
    return interleave(clusters, runs, sample(runMs[quick ? "quick" : warm ? "warm" : "cold"]));
  await delay(peaceMs);
  // Idle servers do not disturb each other, so both are measured at once.
  for (let done = 0; done < runs; done++)
    await Promise.all(Object.values(clusters).map(sample(quick ? restMs.quick : restMs.full)));
}

async function run(bench: Bench, cluster: BenchCluster, load: Partial<Load> | undefined, spanMs: number) {
  if (load === undefined) return { cpu: await cpuPercent(cluster, spanMs) };
  const durationMs = spanMs + connectMsMax;
  const full = loadOf(bench.options, { ...load, client: "grpc-go", tls: cluster.processes.tls, durationMs });
  let cpu: Promise<number> | undefined;
  const summary = await runLoad(bench.generator, cluster.endpoints, full, (stop) => {
    cpu = cpuPercent(cluster, spanMs);
    cpu.then(stop, stop);
  });
  return { cpu: await cpu, ...latenciesOf(summary) };
}

async function cpuPercent(cluster: BenchCluster, spanMs: number): Promise<number> {
  const read = () => ({ usedMs: sumOf(cluster, threadsCpuSeconds) * 1_000, atMs: performance.now() });
  const before = read();
  await delay(spanMs);
  const after = read();
  return (100 * (after.usedMs - before.usedMs)) / (after.atMs - before.atMs);
}
