/** Measures the rows of watches and leases. */
import { setTimeout as delay } from "node:timers/promises";
import { residentBytes } from "../../test/support/processes/proc.js";
import { runLoad, startHolding } from "../harness/generator.js";
import {
  type Bench,
  type Clusters,
  fill,
  loadOf,
  measureLoad,
  measureRow,
  startClusters,
  warm,
} from "../harness/measure.js";
import type { BenchCluster, Launches } from "../harness/servers.js";
import { sumOf } from "../harness/servers.js";
import { addFigures, newResult, type RowResult } from "../report/results.js";
import type { HoldRow, StreamRow } from "./stream-rows.js";

const durationMs = { full: 3_000, quick: 700 } as const;
const putsMsMax = 60_000;
const quickShare = 10;
/** Wait before memory is measured: an idle member returns memory to the system up to nine seconds after its last request. */
const peaceMs = 12_000;
const holdRunsMax = 3;
const holdStreams = 100;
const holdConnections = 10;
/** These keys are written first, because the first requests of a server need memory that stays in use. */
const warmKeys = 10_000;
const grantClients = 300;
const grantsPerSecondMin = 500;

export async function measureStreamRow(bench: Bench, clusters: Clusters, row: StreamRow): Promise<RowResult> {
  const { quick } = bench.options;
  const { workload, clients, connections, streams, watches } = row;
  const size = quick ? "quick" : "full";
  const full = loadOf(bench.options, {
    ...{ workload, clients, connections, streams, watches },
    requests: quick ? Math.ceil(row.requests / quickShare) : row.requests,
    durationMs: row.requests > 0 ? putsMsMax : durationMs[size],
  });
  await warm(bench, clusters, full);
  return measureRow(bench, clusters, row, (cluster) => measureLoad(bench, cluster, full));
}

/** Starts new servers for each run, because a server does not return all memory that it has used. */
export async function measureHoldRow(bench: Bench, launches: Launches, row: HoldRow): Promise<RowResult> {
  const result = newResult(row);
  for (let run = 0; run < Math.min(bench.options.runs, holdRunsMax); run++) {
    await using clusters = await startClusters(bench, launches, 1);
    for (const cluster of clusters)
      addFigures(result, cluster.side, { perItem: await bytesHeld(bench, cluster, row) });
  }
  return result;
}

async function bytesHeld(bench: Bench, cluster: BenchCluster, row: HoldRow): Promise<number> {
  await fill(bench, cluster, { keys: warmKeys });
  await delay(peaceMs);
  const before = sumOf(cluster, residentBytes);
  const hold = row.holds === "watches" ? holdWatches : holdLeases;
  const after = await hold(bench, cluster, row);
  return (after - before) / row.count;
}

async function holdWatches(bench: Bench, cluster: BenchCluster, { count }: HoldRow): Promise<number> {
  const load = loadOf(bench.options, {
    ...{ workload: "hold-watches", connections: holdConnections },
    ...{ streams: holdStreams, watches: count / holdStreams },
  });
  await using _watches = await startHolding(bench.generator, cluster.endpoints, load);
  await delay(peaceMs);
  return sumOf(cluster, residentBytes);
}

async function holdLeases(bench: Bench, cluster: BenchCluster, row: HoldRow): Promise<number> {
  for (const workload of row.holds === "leases" ? ["grant"] : ["grant", "put-leased"]) {
    await runLoad(
      bench.generator,
      cluster.endpoints,
      loadOf(bench.options, {
        ...{ client: "lean", workload, keys: row.count, clients: grantClients, connections: 30 },
        // Each client sends one request before the count begins.
        ...{ requests: row.count - grantClients, durationMs: (row.count / grantsPerSecondMin) * 1_000 },
      }),
    );
  }
  await delay(peaceMs);
  return sumOf(cluster, residentBytes);
}
