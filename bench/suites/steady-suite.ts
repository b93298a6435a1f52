/** Measures the rows at a moderate load in turns (../harness/turns.ts), on clusters that are in their first minutes. */
import { setTimeout as delay } from "node:timers/promises";
import { InOrder } from "../../src/base/async/in-order.js";
import { startAll } from "../../test/support/cleanup.js";
import { TestProcess } from "../../test/support/processes/child-process.js";
import { threadsCpuSeconds } from "../../test/support/processes/proc.js";
import type { Missing } from "../../test/support/processes/server-binary.js";
import { floorLaunch } from "../floor/launch.js";
import { startHolding, startTurns, type TurnTiming } from "../harness/generator.js";
import { type Bench, fillAll, loadOf, startClusters } from "../harness/measure.js";
import { type BenchCluster, contenderOf, type Launches, sumOf } from "../harness/servers.js";
import { mountSlowDisk, type SlowDisk } from "../harness/slow-disk.js";
import {
  type Contender,
  inRandomOrder,
  settle,
  type TurnFigures,
  takeTurns,
  turnMs,
} from "../harness/turns.js";
import { addFigures, newResult, type RowResult } from "../report/results.js";
import type { Setup, SteadyRow, Work } from "./steady-rows.js";

/** How clusters are prepared for a row, and how long they are measured. */
export interface Pace {
  /** A burst has so many requests of a row's first load, and at least those of `msMin`. */
  readonly burst: { readonly requests: number; readonly msMin: number };
  /** False: the clusters get their bursts one at a time. */
  readonly isConcurrent: boolean;
  /** Rounds that are not counted. A moderate load runs other code than a burst, and V8 compiles it first. */
  readonly leadInRounds: number;
  /** How long each server has the load in one run. */
  readonly runMs: number;
}

/** Bursts beside each other would starve the members of CPU time, and different servers would react differently. */
const paces: Readonly<Record<"full" | "quick", Pace>> = {
  full: { burst: { requests: 6_000, msMin: 10_000 }, isConcurrent: false, leadInRounds: 2, runMs: 5_000 },
  quick: { burst: { requests: 200, msMin: 0 }, isConcurrent: false, leadInRounds: 2, runMs: 2_000 },
};
const restMs = { full: 10_000, quick: 2_000 } as const;
/** Rows that count their first request wait this long for the work of the start. */
const startMs = 2_000;
/** Background work after the puts has ended then. */
const peaceMs = 12_000;
/** Further runs get new clusters, so that `--runs` does not change what cold means, and one lucky process does not decide. */
const runsPerClusterMax = 3;
/** It ends by itself after ten minutes, if the benchmark is killed. */
const busyLoop = "const end = Date.now() + 600_000; while (Date.now() < end);";

const sizeOf = ({ options }: Bench) => (options.quick ? "quick" : "full");

/** The floor serves puts alone. A lone member can beat it, because it may sync on its event loop. */
export function hasFloor({ setup, loads }: SteadyRow): boolean {
  return setup.members > 1 && loads.length === 1 && loads[0]!.workload === "put";
}

export async function measureSteadyRows(
  bench: Bench,
  launches: Launches,
  rows: readonly SteadyRow[],
  finished: (row: RowResult) => void,
): Promise<void> {
  const floor = bench.options.against === undefined ? { floor: floorLaunch } : {};
  for (const row of rows)
    finished(await measureOnNewClusters(bench, { ...launches, ...(hasFloor(row) && floor) }, row));
}

async function measureOnNewClusters(bench: Bench, launches: Launches, row: SteadyRow): Promise<RowResult> {
  const { setup, state } = row;
  const { runs } = bench.options;
  const result = newResult(row);
  const mounted = await diskFor(bench, setup);
  if (mounted !== undefined && "missing" in mounted) return { ...result, leftOut: mounted.missing };
  await using disk = mounted;
  const runsPerCluster = typeof state === "string" ? runsPerClusterMax : 1;
  for (let left = runs; left > 0; left -= runsPerCluster) {
    // This is also the order in which they are filled and warmed.
    const shuffled = Object.fromEntries(inRandomOrder(Object.entries(launches)));
    await using clusters = await startClusters(bench, shuffled, setup.members, { ...setup, disk });
    // The floor has no store.
    const storing = clusters.filter(({ side }) => side !== "floor");
    for (const plan of row.store) await fillAll(bench, storing, plan);
    const pace = paces[sizeOf(bench)];
    const figures = await measureSteady(bench, clusters, row, Math.min(left, runsPerCluster), pace);
    for (const [at, { side }] of clusters.entries()) {
      const { cpu, p50, p99, calls } = figures[at]!;
      addFigures(result, side, { cpu, p50, p99, calls });
    }
  }
  return result;
}

/** Undefined if the setup uses the host's disk. */
export async function diskFor(
  { generator, options }: Bench,
  { syncMs }: Setup,
): Promise<SlowDisk | Missing | undefined> {
  return syncMs === undefined ? undefined : mountSlowDisk(generator, options.directory, syncMs);
}

/** Idle servers do not disturb each other, so they need no turns. */
async function atRest(bench: Bench, clusters: readonly BenchCluster[], runs: number) {
  await delay(peaceMs);
  const read = () => clusters.map((cluster) => sumOf(cluster, threadsCpuSeconds));
  const [before, startedMs] = [read(), performance.now()];
  await delay(runs * restMs[sizeOf(bench)]);
  const seconds = (performance.now() - startedMs) / 1_000;
  return read().map((used, at) => ({ cpu: (100 * (used - before[at]!)) / seconds }));
}

/** Returns the figures of each cluster over all runs. */
export async function measureSteady(
  bench: Bench,
  clusters: readonly BenchCluster[],
  row: SteadyRow,
  runs: number,
  { burst, isConcurrent, leadInRounds, runMs }: Pace,
): Promise<readonly Partial<TurnFigures>[]> {
  const { state, loads, busyLoops = 0 } = row;
  if (loads.length === 0) return atRest(bench, clusters, runs);
  const warmUpMs =
    state === "burst" ? Math.max(burst.msMin, Math.round((1_000 * burst.requests) / loads[0]!.rate)) : 0;
  const start = (cluster: BenchCluster) => startWork(bench, cluster, row, { turnMs, warmUpMs });
  const oneAtATime = new InOrder();
  await using works = await startAll(clusters, (cluster) =>
    isConcurrent ? start(cluster) : oneAtATime.run(() => start(cluster)),
  );
  if (typeof state === "string" && !(await settle(works)))
    bench.say(`${row.id}: a cluster is still busy with its setup, which distorts the figures`);
  await using _loops = await startAll(
    Array.from({ length: busyLoops }),
    async () => new TestProcess(process.execPath, ["-e", busyLoop]),
  );
  await (typeof state === "string" ? takeTurns(works, leadInRounds) : delay(startMs));
  const spanMs = typeof state === "string" || bench.options.quick ? runMs : state.firstMs;
  return await takeTurns(works, (runs * spanMs) / turnMs);
}

export async function startWork(
  bench: Bench,
  cluster: BenchCluster,
  { loads, watchers }: Work,
  timing: TurnTiming,
): Promise<Contender & AsyncDisposable> {
  const { generator, options } = bench;
  const { endpoints, processes } = cluster;
  const common = { client: "grpc-go", tls: processes.tls } as const;
  const watches = loadOf(options, { ...common, workload: "hold-resource", streams: watchers ?? 0 });
  const holding = watchers === undefined ? undefined : await startHolding(generator, endpoints, watches);
  const started = await Promise.all(
    loads.map((load) => startTurns(generator, endpoints, loadOf(options, { ...load, ...common }), timing)),
  );
  const turn = async () => (await Promise.all(started.map((load) => load.turn())))[0]!;
  return contenderOf(cluster, turn, holding === undefined ? started : [holding, ...started]);
}
