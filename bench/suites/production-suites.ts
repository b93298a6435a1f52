/** Measures mixed loads, and the time without a leader. */
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "../../src/client/index.js";
import { startAll } from "../../test/support/cleanup.js";
import { runLoad, startHolding } from "../harness/generator.js";
import { type Bench, fillAll, loadOf, measureLoad, measureRow, startClusters } from "../harness/measure.js";
import type { BenchCluster, Launches } from "../harness/servers.js";
import { withoutLeader } from "../harness/servers.js";
import type { Figures, RowResult } from "../report/results.js";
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
  await using clusters = await startClusters(bench, launches, row.kind === "leaderless" ? 3 : row.members);
  const store = row.kind === "mix" ? row : { keys: loadKeys };
  await fillAll(bench, clusters, store);
  if (row.kind === "mix")
    return await measureRow(bench, clusters, row, (cluster) => measureMix(bench, cluster, row), {
      warmUpRuns: 1,
    });
  return await measureRow(bench, clusters, row, async (cluster) => ({
    leaderless: await leaderlessMs(cluster, row.signal),
  }));
}

async function measureMix(bench: Bench, cluster: BenchCluster, row: MixRow): Promise<Figures> {
  const durationMs = mixMs[bench.options.quick ? "quick" : "full"];
  const { keys, valueBytes, watchers } = row;
  // The lean client cannot send at a steady rate.
  const [measured, ...others] = row.loads.map((load) =>
    loadOf(bench.options, { client: "grpc-go", keys, valueBytes, ...load, durationMs }),
  );
  const { endpoints } = cluster;
  const watches = loadOf(bench.options, { workload: "hold-resource", streams: watchers });
  await using _watches = watchers === 0 ? undefined : await startHolding(bench.generator, endpoints, watches);
  const [{ throughput, p50, p99 }] = await Promise.all([
    measureLoad(bench, cluster, measured!),
    ...others.map((load) => runLoad(bench.generator, endpoints, load)),
  ]);
  return { throughput, p50, p99 };
}

/** Sends puts to the followers while the leader ends. Returns the longest time between two that succeeded. */
async function leaderlessMs(cluster: BenchCluster, signal: LeaderlessRow["signal"]): Promise<number> {
  await using followers = await startAll(cluster.endpoints.slice(1), async (endpoint) =>
    connect({ endpoints: [endpoint], learnEndpoints: false }),
  );
  let longestMs = 0;
  let succeededAt = Number.NaN;
  const succeeded = (): void => {
    const now = performance.now();
    if (now - succeededAt > longestMs) longestMs = now - succeededAt;
    succeededAt = now;
  };
  let turn = 0;
  using timer = setInterval(() => {
    // Puts fail while there is no leader.
    followers[turn++ % followers.length]!.kv.put("/bench/leaderless", "").then(succeeded, () => {});
  }, putEveryMs);
  await delay(beforeSignalMs);
  longestMs = 0;
  return await withoutLeader(cluster, signal, async () => {
    await delay(observedMs);
    clearInterval(timer);
    // Counts the time until now if no put has succeeded since.
    succeeded();
    return longestMs;
  });
}
