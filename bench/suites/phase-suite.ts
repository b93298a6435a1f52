/** Measures the phases of a large Kubernetes store. The percentiles are those of the writes during a phase. */
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "../../src/client/index.js";
import { residentBytes } from "../../test/support/processes/proc.js";
import { type Load, runLoad, startHolding } from "../harness/generator.js";
import {
  addFigures,
  type Bench,
  type Clusters,
  fill,
  interleave,
  loadOf,
  measureLoad,
  startClusters,
} from "../harness/measure.js";
import type { BenchCluster, Launches } from "../harness/servers.js";
import { sumOf } from "../harness/servers.js";
import { newResult, type RowResult } from "../report/results.js";
import type { PhaseRow } from "./large-rows.js";
import { saveSnapshot } from "./operation-suites.js";

const valueBytes = 10_000;
const writesPerSecond = 300;
const apiServers = 3;
const pageKeys = 10_000;
const steadyMs = { full: 15_000, quick: 3_000 } as const;
const phaseMsMax = 1_800_000;

/** The rows have the same store. */
export async function measurePhaseRows(
  bench: Bench,
  launches: Launches,
  rows: readonly PhaseRow[],
  finished: (row: RowResult) => void,
): Promise<void> {
  const { pods } = rows[0]!;
  // The quota counts the history too.
  const extraArgs = ["--quota-backend-bytes", String(8 * pods * valueBytes)];
  await using started = await startClusters(bench, launches, 1, { extraArgs });
  const clusters: Clusters = started;
  for (const cluster of Object.values(clusters)) {
    bench.say(`putting ${pods} pods into ${cluster.side}`);
    await fill(bench, cluster, { keys: pods, valueBytes });
  }
  for (const row of rows) {
    const result = newResult(row);
    await interleave(clusters, bench.options.runs, async (cluster) => {
      result.samples[cluster.side] ??= {};
      addFigures(result.samples[cluster.side]!, await measurePhase(bench, cluster, row));
    });
    finished(result);
  }
}

async function measurePhase(bench: Bench, cluster: BenchCluster, row: PhaseRow) {
  const watches = loadOf(bench.options, {
    workload: "hold-store",
    streams: apiServers,
    connections: apiServers,
  });
  const writes = loadOf(bench.options, {
    ...{ client: "grpc-go", clients: 30, connections: apiServers, rate: writesPerSecond },
    ...{ keys: row.pods, valueBytes, durationMs: phaseMsMax },
  });
  const holding = await startHolding(bench.generator, cluster.endpoints, watches);
  try {
    // A compaction needs something to drop.
    if (row.phase === "compact")
      await measureLoad(bench, cluster, { ...writes, durationMs: steadyMsOf(bench) });
    let working: Promise<number | undefined> | undefined;
    const { p50, p99, serverCpu } = await measureLoad(bench, cluster, writes, (stop) => {
      working = phases[row.phase](bench, cluster, row);
      working.then(stop, stop);
    });
    const duration = await working;
    const resident = sumOf(cluster, residentBytes) / 1e6;
    return { p50, p99, resident, duration, serverCpu: row.phase === "steady" ? serverCpu : undefined };
  } finally {
    await holding.stop();
  }
}

function steadyMsOf({ options }: Bench): number {
  return options.quick ? steadyMs.quick : steadyMs.full;
}

async function listMs({ generator, options }: Bench, { endpoints }: BenchCluster, pages: Partial<Load>) {
  const walk = { client: "grpc-go", workload: "walk", valueBytes, durationMs: phaseMsMax } as const;
  return (await runLoad(generator, endpoints, loadOf(options, { ...walk, ...pages }))).seconds * 1_000;
}

/** Each returns its milliseconds, unless they are fixed. */
const phases: Readonly<
  Record<
    PhaseRow["phase"],
    (bench: Bench, cluster: BenchCluster, row: PhaseRow) => Promise<number | undefined>
  >
> = {
  steady: (bench) => delay(steadyMsOf(bench), undefined),
  list: (bench, cluster, { pods }) =>
    listMs(bench, cluster, { keys: pods, limit: pageKeys, requests: pods / pageKeys }),
  unpaged: (bench, cluster, { pods }) =>
    listMs(bench, cluster, {
      keys: pods,
      clients: apiServers,
      connections: apiServers,
      requests: apiServers,
    }),
  async compact(_bench, { endpoints }) {
    await using client = connect({ endpoints, timeouts: { callMs: phaseMsMax } });
    const { header } = await client.kv.get("absent");
    const startedMs = performance.now();
    await client.kv.compact(header!.revision, { physical: true, timeoutMs: phaseMsMax });
    return performance.now() - startedMs;
  },
  save: async (bench, cluster) => (await saveSnapshot(cluster, bench.options.directory)).duration,
};
