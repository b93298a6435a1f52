/** Measures mixed loads, the time without a leader, and single clients with few requests. */
import { spawn } from "node:child_process";
import { setTimeout as delay } from "node:timers/promises";
import { connect } from "../../src/client/index.js";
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
  warm,
} from "../harness/measure.js";
import type { BenchCluster, Launches } from "../harness/servers.js";
import { withoutLeader } from "../harness/servers.js";
import { newResult, type RowResult } from "../report/results.js";
import type { LeaderlessRow, MixRow, OrdinaryRow, ProductionRow } from "./production-rows.js";
import { loadKeys } from "./rows.js";

const mixMs = { full: 5_000, quick: 1_500 } as const;
/** At a steady rate, V8 compiles for so long after the load has begun. */
const steadyWarmingMs = { full: 20_000, quick: 1_500 } as const;
const ordinaryMs = { full: 15_000, quick: 4_000 } as const;
const ordinaryRate = 80;
/** So few that writing them does not warm a member. */
const newKeys = 50;
const warmingRequests = 5_000;
const warmingMsMax = 60_000;
const busyLoops = 8;
/** A put begins this often. It is the precision of the time without a leader. */
const putEveryMs = 5;
const beforeSignalMs = 500;
/** etcd needs up to two seconds for an election, and more if nobody wins the first. */
const observedMs = 6_000;

/** Starts new clusters for the row, because some rows end members or need them new. */
export async function measureProductionRow(
  bench: Bench,
  launches: Launches,
  row: ProductionRow,
): Promise<RowResult> {
  const result = newResult(row);
  if (!isNew(row)) await measureOnce(bench, launches, row, result);
  else {
    const oneRun = { ...bench, options: { ...bench.options, runs: 1 } };
    for (let run = 0; run < bench.options.runs; run++) await measureOnce(oneRun, launches, row, result);
  }
  return result;
}

/** True if each run needs servers that have just started. */
function isNew(row: ProductionRow): boolean {
  return row.kind === "ordinary" && row.state === "new";
}

async function measureOnce(
  bench: Bench,
  launches: Launches,
  row: ProductionRow,
  result: RowResult,
): Promise<void> {
  await using clusters = await startClusters(bench, launches, row.kind === "leaderless" ? 3 : row.members);
  const store = row.kind === "mix" ? row : { keys: isNew(row) ? newKeys : loadKeys };
  for (const cluster of Object.values(clusters)) await fill(bench, cluster, store);
  switch (row.kind) {
    case "mix":
      await measureMix(bench, clusters, row, result);
      break;
    case "leaderless":
      await interleave(clusters, bench.options.runs, async (cluster) => {
        addFigures(samplesOf(result, cluster), { leaderless: await leaderlessMs(cluster, row.signal) });
      });
      break;
    case "ordinary":
      await measureOrdinary(bench, clusters, row, result);
  }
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
  const isSteady = loads[0]!.rate > 0;
  if (isSteady) await warm(bench, clusters, asFastAsPossible(loads[0]!));
  // The first run of each server warms it.
  await interleave(clusters, bench.options.runs + 1, async (cluster, run) => {
    const durationMs = (isSteady && run === 0 ? steadyWarmingMs : mixMs)[size];
    const [measured, ...others] = loads.map((load) => ({ ...load, durationMs }));
    const { endpoints } = cluster;
    const watches = loadOf(bench.options, { workload: "hold-resource", streams: watchers });
    const holding = watchers === 0 ? undefined : await startHolding(bench.generator, endpoints, watches);
    try {
      const [{ throughput, p50, p99, serverCpu }, ...summaries] = await Promise.all([
        measureLoad(bench, cluster, measured!),
        ...others.map((load) => runLoad(bench.generator, endpoints, load)),
      ]);
      const samples = samplesOf(result, cluster);
      const beside = summaries.reduce((sum, { requests, seconds }) => sum + requests / seconds, 0);
      const share = throughput / (throughput + beside);
      const figures = { throughput, p50, p99, serverCpu: isSteady ? serverCpu * share : undefined };
      if (run > 0) addFigures(samples, figures);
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

/** Enough of these requests to warm a member that will get few. */
function asFastAsPossible(load: Load): Load {
  return { ...load, rate: 0, requests: warmingRequests, durationMs: warmingMsMax };
}

/** Measures the servers in turns. */
async function measureOrdinary(
  bench: Bench,
  clusters: Clusters,
  { workload, state }: OrdinaryRow,
  result: RowResult,
): Promise<void> {
  const durationMs = bench.options.quick ? ordinaryMs.quick : ordinaryMs.full;
  const keys = state === "new" ? newKeys : loadKeys;
  const load = loadOf(bench.options, { client: "grpc-go", workload, keys, durationMs, rate: ordinaryRate });
  if (state !== "new") await warm(bench, clusters, asFastAsPossible(load));
  const endLoops = state === "busy" ? startLoops(busyLoops) : () => {};
  try {
    await interleave(clusters, bench.options.runs, async (cluster) => {
      const { p50, p99 } = await measureLoad(bench, cluster, load);
      addFigures(samplesOf(result, cluster), { p50, p99 });
    });
  } finally {
    endLoops();
  }
}

/** Processes that compute until the returned function is called, or for ten minutes. */
function startLoops(count: number): () => void {
  const loop = "const end = Date.now() + 600_000; while (Date.now() < end);";
  const loops = Array.from({ length: count }, () =>
    spawn(process.execPath, ["-e", loop], { stdio: "ignore" }),
  );
  return () => {
    for (const running of loops) running.kill("SIGKILL");
  };
}
