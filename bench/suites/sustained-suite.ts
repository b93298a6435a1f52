/**
 * Measures the rows of `--warm`, one server after the other. In turns (../harness/turns.ts), a cluster would have its load for only half
 * of the time, and half of its compiling, collecting and flushing would delay the writes of the other server.
 */
import { type Bench, fill, loadOf, measureLoad } from "../harness/measure.js";
import { type BenchCluster, type Launch, type Launches, startBenchCluster } from "../harness/servers.js";
import { type Contender, inRandomOrder, settle, type TurnFigures, takeTurns } from "../harness/turns.js";
import { addFigures, newResult, type RowResult, type Side } from "../report/results.js";
import { pods, secure, smallKubernetes } from "./steady-rows.js";
import { startWork } from "./steady-suite.js";
import type { SustainedRow } from "./sustained-rows.js";

/** The generator reports its latencies after each turn, which pauses the load for 20 ms. With `--quick`, a minute has 4.5 s. */
const turnMs = { full: 10_000, quick: 750 } as const;
export const turnsPerMinute = 60_000 / turnMs.full;
/** The lists end with their row. This limit is for a benchmark that hangs. */
const listsMsMax = 600_000;

type Figures = Partial<TurnFigures> & { readonly duration?: number };

export async function measureSustainedRows(
  bench: Bench,
  launches: Launches,
  rows: readonly SustainedRow[],
  finished: (row: RowResult) => void,
): Promise<void> {
  const results = new Map(rows.map((row) => [row, newResult(row)]));
  try {
    for (let run = 0; run < bench.options.runs; run++)
      for (const [side, launch] of inRandomOrder(Object.entries(launches) as [Side, Launch][]))
        await measureServer(bench, side, launch, results);
  } finally {
    // A late failure must not discard the figures of a quarter of an hour.
    for (const result of results.values()) finished(result);
  }
}

async function measureServer(
  bench: Bench,
  side: Side,
  launch: Launch,
  results: ReadonlyMap<SustainedRow, RowResult>,
): Promise<void> {
  const { directory, quick } = bench.options;
  await using cluster = await startBenchCluster(side, launch, { ...secure, under: directory });
  for (const plan of smallKubernetes.store) await fill(bench, cluster, plan);
  await using work = await startWork(bench, cluster, smallKubernetes, {
    turnMs: turnMs[quick ? "quick" : "full"],
  });
  if (!(await settle([work]))) bench.say(`${side} is still busy with its setup`);
  await followMinutes(work, [...results.keys()], async (row, measure) => {
    const { cpu, p50, p99, calls, duration }: Figures = await (row.pageKeys === undefined
      ? measure()
      : besideLists(bench, cluster, row.pageKeys, measure));
    addFigures(results.get(row)!, side, { cpu, p50, p99, calls, duration });
    bench.say(`${row.id}: ${side} has served minute ${row.minutes[1]}`);
  });
}

/** Keeps the load running up to the last row. `reached` is called at the first minute of each row, and must measure it. */
export async function followMinutes(
  work: Contender,
  rows: readonly SustainedRow[],
  reached: (row: SustainedRow, measure: () => Promise<TurnFigures>) => Promise<void>,
): Promise<void> {
  let served = 0;
  const serveThrough = async (minute: number): Promise<TurnFigures> => {
    const [figures] = await takeTurns([work], (minute - served) * turnsPerMinute);
    served = minute;
    return figures!;
  };
  for (const row of rows) {
    const [first, last] = row.minutes;
    await serveThrough(first - 1);
    await reached(row, () => serveThrough(last));
  }
}

/** The lists follow each other at the leader without a pause, so each write is due during one. `duration` is their mean time. */
async function besideLists(
  bench: Bench,
  cluster: BenchCluster,
  pageKeys: number,
  measure: () => Promise<TurnFigures>,
): Promise<Figures> {
  const lists = loadOf(bench.options, {
    ...{ client: "grpc-go", workload: "walk", ...pods, limit: pageKeys, durationMs: listsMsMax },
  });
  let writing: Promise<TurnFigures> | undefined;
  const { throughput: pagesPerSecond } = await measureLoad(bench, cluster, lists, (stop) => {
    writing = measure();
    writing.then(stop, stop);
  });
  return { ...(await writing), duration: (1_000 * Math.ceil(pods.keys / pageKeys)) / pagesPerSecond };
}
