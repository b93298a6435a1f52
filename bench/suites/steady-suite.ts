/** Measures the rows at a moderate load in turns (../harness/turns.ts), on new clusters or on clusters that have run for ten minutes. */
import { setTimeout as delay } from "node:timers/promises";
import { InOrder } from "../../src/base/async/in-order.js";
import { TestProcess } from "../../test/support/processes/child-process.js";
import { threadsCpuSeconds } from "../../test/support/processes/proc.js";
import { makeTempDir } from "../../test/support/temp-dir.js";
import { floorLaunch } from "../floor/launch.js";
import { startHolding, startTurns } from "../harness/generator.js";
import { addFigures, type Bench, type Clusters, fill, loadOf, startClusters } from "../harness/measure.js";
import { type BenchCluster, contenderOf, type Launches, sumOf } from "../harness/servers.js";
import { mountSlowDisk } from "../harness/slow-disk.js";
import {
  type Contender,
  inRandomOrder,
  settle,
  startAll,
  type TurnFigures,
  takeTurns,
  turnMs,
} from "../harness/turns.js";
import { newResult, type RowResult } from "../report/results.js";
import type { Setup, SteadyRow, Work } from "./steady-rows.js";

/** How long each server has the load in one run. */
const runMs = { full: 5_000, aged: 10_000, quick: 2_000 } as const;
const restMs = { full: 10_000, quick: 2_000 } as const;
const ageMs = { full: 600_000, quick: 4_000 } as const;
/** A warm-up has so many requests of a row's first load, and at least those of `msMin`. */
const warmUp = { full: { requests: 6_000, msMin: 10_000 }, quick: { requests: 200, msMin: 0 } } as const;
/** Rounds that are not counted. A moderate load runs other code than a warm-up, and V8 compiles it first. */
const leadInRounds = 2;
/** Rows that count their first request wait this long for the work of the start. */
export const startMs = 2_000;
/** Background work after the puts has ended then. */
const peaceMs = 12_000;
/** Further runs get new clusters, so that `--runs` does not change what cold means, and one lucky process does not decide. */
const runsPerClusterMax = 3;
/** It ends by itself after ten minutes, if the benchmark is killed. */
const busyLoop = "const end = Date.now() + 600_000; while (Date.now() < end);";

type Finished = (row: RowResult) => void;

const sizeOf = ({ options }: Bench) => (options.quick ? "quick" : "full");

/** The floor serves puts alone. A lone member can beat it, because it may sync on its event loop. */
export function hasFloor({ setup, loads }: SteadyRow): boolean {
  return setup.members > 1 && loads.length === 1 && loads[0]!.workload === "put";
}

export async function measureSteadyRows(
  bench: Bench,
  launches: Launches,
  rows: readonly SteadyRow[],
  finished: Finished,
): Promise<void> {
  const directory = await makeTempDir("bench-floor");
  try {
    const floor = bench.options.against === undefined ? { floor: await floorLaunch(directory.path) } : {};
    for (const row of rows)
      finished(await measureOnNewClusters(bench, { ...launches, ...(hasFloor(row) && floor) }, row));
  } finally {
    await directory.remove();
  }
}

async function measureOnNewClusters(bench: Bench, launches: Launches, row: SteadyRow): Promise<RowResult> {
  const { setup, state } = row;
  const { runs, directory } = bench.options;
  const result = newResult(row);
  const mounted =
    setup.syncMs === undefined ? undefined : await mountSlowDisk(bench.generator, directory, setup.syncMs);
  if (mounted !== undefined && "missing" in mounted) return { ...result, leftOut: mounted.missing };
  await using disk = mounted;
  const runsPerCluster = typeof state === "string" ? runsPerClusterMax : 1;
  for (let left = runs; left > 0; left -= runsPerCluster) {
    // This is also the order in which they are filled and warmed.
    const shuffled = Object.fromEntries(inRandomOrder(Object.entries(launches)));
    await using clusters = await startClusters(bench, shuffled, setup.members, { ...setup, disk });
    await fillStores(bench, clusters, [row]);
    await measureRow(bench, clusters, row, Math.min(left, runsPerCluster), result);
  }
  return result;
}

/** All clusters age at the same time. Each setup must have a load for that. */
export async function measureAgedRows(
  bench: Bench,
  launches: Launches,
  rows: readonly SteadyRow[],
  finished: Finished,
): Promise<void> {
  const rowsOf = (setup: Setup) => rows.filter((row) => row.setup === setup);
  const rateOf = (row: SteadyRow) => row.loads[0]?.rate ?? 0;
  const started = new Map<Setup, Clusters & AsyncDisposable>();
  try {
    for (const setup of new Set(rows.map((row) => row.setup))) {
      const clusters = await startClusters(bench, launches, setup.members, setup);
      started.set(setup, clusters);
      await fillStores(bench, clusters, [setup.ageing!, ...rowsOf(setup)]);
    }
    await age(bench, started);
    // The first setup has most rows. It comes last, when the other clusters are gone.
    for (const [setup, aged] of [...started].toReversed()) {
      await using clusters = aged;
      started.delete(setup);
      // Lower rates come first, because a higher one warms the cluster further.
      for (const row of rowsOf(setup).sort((one, other) => rateOf(one) - rateOf(other))) {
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
  const spanMs = ageMs[sizeOf(bench)];
  bench.say(`the clusters age for ${spanMs / 1_000} s`);
  const loaded = [...started].filter(([{ ageing }]) => ageing!.loads.length > 0);
  const loads = loaded.flatMap(([{ ageing }, clusters]) =>
    Object.values(clusters).map(async (cluster) => {
      await using work = await startWork(bench, cluster, ageing!, 0);
      for (const endMs = performance.now() + spanMs; performance.now() < endMs; ) await work.turn();
    }),
  );
  await Promise.all([delay(spanMs), ...loads]);
}

async function fillStores(bench: Bench, clusters: Clusters, works: readonly Work[]): Promise<void> {
  // The floor has no store.
  const storing = Object.values(clusters).filter(({ side }) => side !== "floor");
  for (const plan of new Set(works.flatMap(({ store }) => store)))
    for (const cluster of storing) await fill(bench, cluster, plan);
}

/** All runs on the same clusters make one sample. */
async function measureRow(
  bench: Bench,
  clusters: Clusters,
  row: SteadyRow,
  runs: number,
  { samples }: RowResult,
): Promise<void> {
  const all = Object.values(clusters);
  const figures: readonly Partial<TurnFigures>[] = await (row.loads.length === 0
    ? atRest(bench, all, runs)
    : underLoad(bench, all, row, runs));
  for (const [at, { side }] of all.entries()) {
    samples[side] ??= {};
    const { cpu, p50, p99 } = figures[at]!;
    addFigures(samples[side], { cpu, p50, p99 });
  }
}

/** Idle servers do not disturb each other, so they need no turns. */
export async function atRest(bench: Bench, clusters: readonly BenchCluster[], runs: number) {
  await delay(peaceMs);
  const read = () => clusters.map((cluster) => sumOf(cluster, threadsCpuSeconds));
  const [before, startedMs] = [read(), performance.now()];
  await delay(runs * restMs[sizeOf(bench)]);
  const seconds = (performance.now() - startedMs) / 1_000;
  return read().map((used, at) => ({ cpu: (100 * (used - before[at]!)) / seconds }));
}

async function underLoad(
  bench: Bench,
  clusters: readonly BenchCluster[],
  row: SteadyRow,
  runs: number,
): Promise<readonly TurnFigures[]> {
  const { state, loads, busyLoops = 0 } = row;
  const { quick, warm: isAged } = bench.options;
  const { requests, msMin } = warmUp[sizeOf(bench)];
  const warmUpMs =
    state === "warm" && !isAged ? Math.max(msMin, Math.round((1_000 * requests) / loads[0]!.rate)) : 0;
  // Warm-ups beside each other would starve the members of CPU time, and different servers would react differently.
  const oneAtATime = new InOrder();
  await using works = await startAll(clusters, (cluster) =>
    oneAtATime.run(() => startWork(bench, cluster, row, warmUpMs)),
  );
  if (typeof state === "string" && !(await settle(works)))
    bench.say(`${row.id}: a cluster is still busy with its setup, which distorts the figures`);
  const loops = Array.from({ length: busyLoops }, () => new TestProcess(process.execPath, ["-e", busyLoop]));
  try {
    await (typeof state === "string" ? takeTurns(works, leadInRounds) : delay(startMs));
    const fullMs = typeof state === "string" ? runMs[isAged ? "aged" : "full"] : state.firstMs;
    return await takeTurns(works, (runs * (quick ? runMs.quick : fullMs)) / turnMs);
  } finally {
    await Promise.all(loops.map((loop) => loop.kill()));
  }
}

export async function startWork(
  bench: Bench,
  cluster: BenchCluster,
  { loads, watchers }: Work,
  warmUpMs: number,
): Promise<Contender & AsyncDisposable> {
  const { generator, options } = bench;
  const { endpoints, processes } = cluster;
  const common = { client: "grpc-go", tls: processes.tls } as const;
  const watches = loadOf(options, { ...common, workload: "hold-resource", streams: watchers ?? 0 });
  const holding = watchers === undefined ? undefined : await startHolding(generator, endpoints, watches);
  const started = await Promise.all(
    loads.map((load) =>
      startTurns(generator, endpoints, loadOf(options, { ...load, ...common }), { turnMs, warmUpMs }),
    ),
  );
  const turn = async () => (await Promise.all(started.map((load) => load.turn())))[0]!;
  return contenderOf(cluster, turn, holding === undefined ? started : [holding, ...started]);
}
