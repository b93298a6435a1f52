/** `npm run bench -- --gate`: is this tree as fast as an earlier release? ../README.md has the method. */
import type { Missing } from "../../test/support/processes/server-binary.js";
import { undecidedStatus } from "../../test/support/verdict.js";
import type { Bench } from "../harness/measure.js";
import type { Launches } from "../harness/servers.js";
import { plainTable } from "../report/table.js";
import { measureSeries } from "./pair.js";
import { type GateRow, gateSeries, type Series } from "./rows.js";
import { confidence, type Finding, findingsOf, type Pair, type Verdict, worstOf } from "./verdict.js";

/** A row that has not passed gets further pairs up to this number, while the time lasts. */
export const pairsMax = 16;
/** No series starts that would end later. With the builds before it, a run takes at most 30 minutes. */
export const gateMsMax = 28 * 60_000;

const statuses: Readonly<Record<Verdict, number>> = { passed: 0, slower: 1, undecided: undecidedStatus };

export interface JudgedRow {
  readonly row: GateRow;
  readonly pairs: readonly Pair[];
  readonly findings: readonly Finding[];
  readonly verdict: Verdict;
  /** Why it could not be measured. */
  readonly missing: string | undefined;
}

export interface Host {
  /** As `measureSeries`. */
  measure(series: Series, measured: (row: GateRow, pair: Pair) => void): Promise<Missing | undefined>;
  nowMs(): number;
}

/** Only a row that has passed ends early. One that looks slower by chance therefore has all further pairs to recover. */
export async function judge(
  all: readonly Series[],
  pairsMin: number,
  host: Host,
): Promise<readonly JudgedRow[]> {
  const endMs = host.nowMs() + gateMsMax;
  const pairs = new Map(all.flat().map((row) => [row, [] as Pair[]]));
  const missing = new Map<Series, string | undefined>();
  const lastMs = new Map<Series, number>();
  const judged = (series: Series, row: GateRow): JudgedRow => {
    const own = pairs.get(row)!;
    const findings = findingsOf(row, own);
    const verdict = own.length < pairsMin ? "undecided" : worstOf(findings);
    return { row, pairs: own, findings, verdict, missing: missing.get(series) };
  };
  for (let pair = 0; pair < Math.max(pairsMin, pairsMax); pair++) {
    for (const series of all) {
      const open = series.filter((row) => judged(series, row).verdict !== "passed");
      const startedMs = host.nowMs();
      if (open.length === 0 || missing.get(series) !== undefined) continue;
      if (startedMs + (lastMs.get(series) ?? 0) > endMs) continue;
      const lack = await host.measure(open, (row, measured) => pairs.get(row)!.push(measured));
      missing.set(series, lack?.missing);
      lastMs.set(series, host.nowMs() - startedMs);
    }
  }
  return all.flatMap((series) => series.map((row) => judged(series, row)));
}

/** Prints the table, and returns the exit status. A failed request or start ends only its series, but fails the run. */
export async function runGate(bench: Bench, launches: Launches): Promise<number> {
  const { only, moderate, runs, against } = bench.options;
  const chosen = gateSeries(({ id, kind }) => only.test(id) && (!moderate || kind === "steady"));
  let hasFailed = false;
  const results = await judge(chosen, runs, {
    nowMs: () => performance.now(),
    measure: (series, measured) =>
      measureSeries(bench, launches, series, (row, pair) => {
        measured(row, pair);
        const speeds = findingsOf(row, [pair]).map(
          ({ figure, speed }) => `${figure} ${speed.value.toFixed(2)}`,
        );
        bench.say(`${row.id}: ${speeds.join(", ")}`);
      }).catch((error: Error) => {
        console.error(error);
        hasFailed = true;
        return { missing: `failed: ${error.message.split("\n")[0]}` };
      }),
  });
  console.log(
    `\nSpeed as a part of that of ${against}, with its ${100 * confidence} % confidence interval:\n`,
  );
  console.log(plainTable([["row", "pairs", "speed", "verdict"], ...results.map(cellsOf)]));
  const passed = results.filter(({ verdict }) => verdict === "passed").length;
  console.log(`\n${worstOf(results)}: ${passed} of ${results.length} rows have passed`);
  return hasFailed ? 1 : statuses[worstOf(results)];
}

function cellsOf({ row, pairs, findings, verdict, missing }: JudgedRow): readonly string[] {
  const speeds = findings.map(({ figure, speed }) => {
    const [value, low, high] = [speed.value, speed.low, speed.high].map((part) => part.toFixed(2));
    return `${figure} ${value} (${low} to ${high})`;
  });
  const causes = findings.filter((finding) => verdict !== "passed" && finding.verdict === verdict);
  const names = causes.map(({ figure }) => figure).join(", ");
  return [
    row.id,
    String(pairs.length),
    missing ?? speeds.join(", "),
    names === "" ? verdict : `${verdict}: ${names}`,
  ];
}
