/**
 * Measures a series of rows on a new pair of clusters: one of this tree, and one of the other build. Both are started, filled and warmed
 * at the same time. One after the other, the first would rest meanwhile, and only the second would collect its garbage during the turns.
 */

import { startAll } from "../../test/support/cleanup.js";
import type { Missing } from "../../test/support/processes/server-binary.js";
import { startTurns } from "../harness/generator.js";
import { type Bench, fill, loadOf, measureLoad } from "../harness/measure.js";
import {
  type BenchCluster,
  contenderOf,
  type Launches,
  roomyQuota,
  startBenchCluster,
} from "../harness/servers.js";
import { inRandomOrder, type TurnFigures, takeTurns } from "../harness/turns.js";
import { diskFor, measureSteady, type Pace } from "../suites/steady-suite.js";
import { smallBatches } from "../suites/suites.js";
import type { FloodRow, GateRow, Series } from "./rows.js";
import type { Pair } from "./verdict.js";

/** A flood has thousands of calls in a turn, so its turns can be shorter than those of a moderate load. */
const floodTurnMs = 200;
/** `leadIn` rounds are not counted: V8 compiles the code for the load in them. */
const floodRounds = { leadIn: 3, counted: 15 } as const;
/** The burst is a third of the table's. Each pair needs its own, and further pairs narrow an interval more than longer bursts do. */
const pace: Pace = {
  burst: { requests: 2_000, msMin: 0 },
  isConcurrent: true,
  leadInRounds: 1,
  runMs: 5_000,
};

/** Calls `measured` after each row. Returns what the host lacks for the series. */
export async function measureSeries(
  bench: Bench,
  launches: Launches,
  series: Series,
  measured: (row: GateRow, pair: Pair) => void,
): Promise<Missing | undefined> {
  const { setup } = series[0]!;
  const { options } = bench;
  const mounted = await diskFor(bench, setup);
  if (mounted !== undefined && "missing" in mounted) return mounted;
  await using disk = mounted;
  const settings = { ...setup, disk, extraArgs: roomyQuota, under: options.directory };
  const sides = inRandomOrder(["ours", "etcd"] as const);
  await using clusters = await startAll(sides, (side) => startBenchCluster(side, launches[side]!, settings));
  const inBoth = (work: (cluster: BenchCluster) => Promise<unknown>) => Promise.all(clusters.map(work));
  const firstWarmFlood = series.find((row) => row.kind === "flood" && row.state === "warm");
  for (const row of series) {
    if (row === firstWarmFlood)
      await inBoth((cluster) => measureLoad(bench, cluster, loadOf(options, smallBatches)));
    for (const plan of row.store) await inBoth((cluster) => fill(bench, cluster, plan));
    const figures = await (row.kind === "flood"
      ? measureFlood(bench, clusters, row)
      : measureSteady(bench, clusters, row, 1, pace));
    measured(row, { ours: figures[sides.indexOf("ours")]!, theirs: figures[sides.indexOf("etcd")]! });
  }
  return undefined;
}

async function measureFlood(
  bench: Bench,
  clusters: readonly BenchCluster[],
  row: FloodRow,
): Promise<readonly TurnFigures[]> {
  const load = loadOf(bench.options, { ...row.load, client: "grpc-go" });
  await using floods = await startAll(clusters, async (cluster) => {
    const flood = await startTurns(bench.generator, cluster.endpoints, load, { turnMs: floodTurnMs });
    return contenderOf(cluster, () => resumed(cluster, flood.turn), [flood]);
  });
  try {
    for (const cluster of clusters) signalLoneMember(cluster, "SIGSTOP");
    if (row.state === "warm") await takeTurns(floods, floodRounds.leadIn);
    return await takeTurns(floods, floodRounds.counted);
  } finally {
    for (const cluster of clusters) signalLoneMember(cluster, "SIGCONT");
  }
}

/**
 * A lone member is stopped outside its turns. So it compiles, collects and compacts in its own time, as in a flood without pauses.
 * Several members would take that for a fault.
 */
async function resumed<Result>(cluster: BenchCluster, turn: () => Promise<Result>): Promise<Result> {
  signalLoneMember(cluster, "SIGCONT");
  const result = await turn();
  signalLoneMember(cluster, "SIGSTOP");
  return result;
}

function signalLoneMember({ processes }: BenchCluster, signal: "SIGSTOP" | "SIGCONT"): void {
  if (processes.members.length === 1) processes.signal(0, signal);
}
