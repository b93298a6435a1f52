/** Measures mixed loads, and the time without a leader. */
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "../../src/client/index.js";
import { runLoad, startHolding } from "../harness/generator.js";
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
import { withoutLeader } from "../harness/servers.js";
import { newResult, type RowResult } from "../report/results.js";
import type { LeaderlessRow, MixRow, ProductionRow } from "./production-rows.js";
import { loadKeys } from "./rows.js";

const mixMs = { full: 5_000, quick: 1_500 } as const;
/** A put begins this often. It is the precision of the time without a leader. */
const putEveryMs = 5;
const beforeSignalMs = 500;
/** etcd needs up to two seconds for an election, and more if nobody wins the first. */
const observedMs = 6_000;

/** Starts new clusters for the row, because some rows end members. */
export async function measureProductionRow(
  bench: Bench,
  launches: Launches,
  row: ProductionRow,
): Promise<RowResult> {
  const result = newResult(row);
  await using clusters = await startClusters(bench, launches, row.kind === "leaderless" ? 3 : row.members);
  const store = row.kind === "mix" ? row : { keys: loadKeys };
  for (const cluster of Object.values(clusters)) await fill(bench, cluster, store);
  switch (row.kind) {
    case "mix":
      await measureMix(bench, clusters, row, result);
      break;
    case "leaderless":
      await interleave(clusters, bench.options.runs, async (cluster) => {
        addFigures(samplesOf(result, cluster), { leaderless: await leaderlessMs(cluster, row.signal) });
      });
  }
  return result;
}

function samplesOf(result: RowResult, { side }: BenchCluster) {
  result.samples[side] ??= {};
  return result.samples[side];
}

async function measureMix(bench: Bench, clusters: Clusters, row: MixRow, result: RowResult): Promise<void> {
  const size = bench.options.quick ? "quick" : "full";
  const { keys, valueBytes, watchers } = row;
  // The lean client cannot send at a steady rate.
  const loads = row.loads.map((load) =>
    loadOf(bench.options, { client: "grpc-go", keys, valueBytes, ...load }),
  );
  // The first run of each server warms it.
  await interleave(clusters, bench.options.runs + 1, async (cluster, run) => {
    const durationMs = mixMs[size];
    const [measured, ...others] = loads.map((load) => ({ ...load, durationMs }));
    const { endpoints } = cluster;
    const watches = loadOf(bench.options, { workload: "hold-resource", streams: watchers });
    const holding = watchers === 0 ? undefined : await startHolding(bench.generator, endpoints, watches);
    try {
      const [{ throughput, p50, p99 }] = await Promise.all([
        measureLoad(bench, cluster, measured!),
        ...others.map((load) => runLoad(bench.generator, endpoints, load)),
      ]);
      if (run > 0) addFigures(samplesOf(result, cluster), { throughput, p50, p99 });
    } finally {
      await holding?.stop();
    }
  });
}

/** Sends puts to the followers while the leader ends. Returns the longest time between two that succeeded. */
async function leaderlessMs(cluster: BenchCluster, signal: LeaderlessRow["signal"]): Promise<number> {
  const followers = cluster.endpoints.slice(1).map((endpoint) => connect({ endpoints: [endpoint] }));
  let longestMs = 0;
  let succeededAt = Number.NaN;
  const succeeded = (): void => {
    const now = performance.now();
    if (now - succeededAt > longestMs) longestMs = now - succeededAt;
    succeededAt = now;
  };
  let turn = 0;
  const timer = setInterval(() => {
    // Puts fail while there is no leader.
    followers[turn++ % followers.length]!.kv.put("/bench/leaderless", "").then(succeeded, () => {});
  }, putEveryMs);
  try {
    await delay(beforeSignalMs);
    longestMs = 0;
    return await withoutLeader(cluster, signal, async () => {
      await delay(observedMs);
      clearInterval(timer);
      // Counts the time until now if no put has succeeded since.
      succeeded();
      return longestMs;
    });
  } finally {
    clearInterval(timer);
    await Promise.all(followers.map((client) => client.close()));
  }
}
