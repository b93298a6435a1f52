/** Measures the phases of a large Kubernetes store. The percentiles are those of the writes during a phase. */
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "../../src/client/index.js";
import { timeOf } from "../../test/support/time-of.js";
import { type Load, runLoad, startHolding } from "../harness/generator.js";
import { type Bench, fill, loadOf, measureLoad, measureRow, startClusters } from "../harness/measure.js";
import type { BenchCluster, Launches } from "../harness/servers.js";
import { residentMb } from "../harness/servers.js";
import type { RowResult } from "../report/results.js";
import type { PhaseRow } from "./large-rows.js";
import { measureOperation } from "./operation-suites.js";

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
  await using clusters = await startClusters(bench, launches, 1, { extraArgs });
  for (const cluster of clusters) {
    bench.say(`putting ${pods} pods into ${cluster.side}`);
    await fill(bench, cluster, { keys: pods, valueBytes });
  }
  for (const row of rows)
    finished(await measureRow(bench, clusters, row, (cluster) => measurePhase(bench, cluster, row)));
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
  await using _watches = await startHolding(bench.generator, cluster.endpoints, watches);
  // A compaction needs something to drop.
  if (row.phase === "compact")
    await measureLoad(bench, cluster, { ...writes, durationMs: steadyMsOf(bench) });
  let working: Promise<number | undefined> | undefined;
  const { p50, p99, serverCpu } = await measureLoad(bench, cluster, writes, (stop) => {
    working = phases[row.phase](bench, cluster, row);
    working.then(stop, stop);
  });
  const duration = await working;
  const resident = residentMb(cluster);
  return { p50, p99, resident, duration, serverCpu: row.phase === "steady" ? serverCpu : undefined };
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
    return await timeOf(() => client.kv.compact(header!.revision, { physical: true, timeoutMs: phaseMsMax }));
  },
  save: async (bench, cluster) => (await measureOperation(bench, cluster, "save")).duration,
};
