/** The gate's verdicts, on a model of a noisy host. */
import { describe, expect, test } from "vitest";
import { gateMsMax, type Host, judge, pairsMax } from "../../bench/gate/gate.js";
import { type GateRow, gateSeries } from "../../bench/gate/rows.js";
import { findingsOf, type Pair, verdictOf, worstOf } from "../../bench/gate/verdict.js";
import type { TurnFigures } from "../../bench/harness/turns.js";
import { parseOptions } from "../../bench/options.js";
import { steadyRows } from "../../bench/suites/steady-rows.js";
import { seededRandom } from "../../src/base/prng.js";

const all = gateSeries(() => true);
const only = (pattern: RegExp) => gateSeries(({ id }) => pattern.test(id));
const rowOf = (id: string): GateRow => all.flat().find((row) => row.id === id)!;
const theirs: TurnFigures = { throughput: 1, serverCpu: 1, cpu: 1, p50: 1, p99: 1, calls: 1_000 };
const pairOf = (ours: Partial<TurnFigures>): Pair => ({ ours: { ...theirs, ...ours }, theirs });

/** Each series takes `seriesMs`. `measured` has the IDs of each. */
function hostOf(next: (row: GateRow) => Pair, seriesMs = 1) {
  const measured: string[][] = [];
  const host: Host = {
    nowMs: () => measured.length * seriesMs,
    async measure(series, report) {
      measured.push(series.map(({ id }) => id));
      for (const row of series) report(row, next(row));
      return undefined;
    },
  };
  return { ...host, measured };
}

describe("its rows", () => {
  test("it compares with the last release, if no commit is named", () => {
    const release = expect.stringMatching(/^[0-9a-f]{7,}$/);
    expect(parseOptions(["--gate"], "/tmp")).toMatchObject({ mode: "gate", against: release, runs: 3 });
    expect(parseOptions(["--against", "--quick"], "/tmp")).toMatchObject({ against: release, quick: true });
    expect(parseOptions(["--gate", "--against", "HEAD~1"], "/tmp")).toMatchObject({ against: "HEAD~1" });
  });

  test("--only selects among them, and a typo does not open the gate", () => {
    expect(all.flat()).toHaveLength(20);
    expect(all.flat()).toEqual(expect.arrayContaining([...steadyRows]));
    const ids = only(/^commit-tls-.m$/).map((series) => series.map(({ id }) => id));
    expect(ids).toEqual([["commit-tls-3m"], ["commit-tls-5m"]]);
    expect(() => only(/comit/)).toThrow("no row of the gate");
  });

  test("those that share a cluster need the same one, and none gets it warmer than it asks", () => {
    const ageOf = ({ state }: GateRow) => ["cold", "burst", "warm"].indexOf(state as string);
    for (const series of all) {
      for (const row of series) expect(row.setup, row.id).toEqual(series[0]!.setup);
      expect(series.map(ageOf)).toEqual(series.map(ageOf).sort((one, other) => one - other));
      expect(series.slice(1).map(ageOf)).not.toContain(-1);
    }
  });

  test.for([
    ["put-4kb", 1_000, ["throughput", "serverCpu", "p99"]],
    ["hosts-1000", 1_000, ["p50", "serverCpu", "p99"]],
    ["hosts-1000", 100, ["p50", "serverCpu"]],
    ["rest-3m", 0, ["cpu"]],
  ] as const)("%s with %i calls is judged by %j", ([id, calls, figures]) => {
    const findings = findingsOf(rowOf(id), [{ ours: theirs, theirs: { ...theirs, calls } }]);
    expect(findings.map(({ figure }) => figure)).toEqual(figures);
  });
});

describe("a verdict", () => {
  test.for([
    [[0.95, 0.96, 0.97], "passed"],
    [[1.2, 1.3, 1.4], "passed"],
    [[0.9, 1.0, 1.1], "undecided"],
    [[0.9, 0.92, 0.94], "undecided"],
    [[0.935, 0.94, 0.945], "slower"],
    [[1, 1, Number.NaN], "undecided"],
  ] as const)("for the speeds %j is %s", ([speeds, verdict]) => {
    expect(verdictOf(speeds, 1.1)).toBe(verdict);
  });

  test.for([
    ["put-4kb", { throughput: 0.94 }, "slower"],
    ["put-4kb", { throughput: 0.96 }, "passed"],
    ["put-4kb", { serverCpu: 1.1 }, "slower"],
    ["put-4kb", { throughput: 2, p99: 1.5 }, "slower"],
    ["hosts-1000", { serverCpu: 1.1, p50: 0.5 }, "slower"],
    ["hosts-1000", { serverCpu: 0.5, p50: 1.1 }, "slower"],
    ["hosts-1000", { p99: 5 }, "slower"],
    ["hosts-1000", { serverCpu: 0.5, p50: 0.5, p99: 0.5 }, "passed"],
    ["hosts-1000", { p50: Number.NaN }, "undecided"],
  ] as const)("%s with %j is %s", ([id, ours, verdict]) => {
    expect(worstOf(findingsOf(rowOf(id), [pairOf(ours), pairOf(ours)]))).toBe(verdict);
  });

  test("one pair of clusters decides nothing, and neither does none", () => {
    for (const pairs of [[], [pairOf({ throughput: 2 })], [pairOf({ throughput: 0.5 })]])
      expect(worstOf(findingsOf(rowOf("put-4kb"), pairs))).toBe("undecided");
  });
});

describe("further pairs", () => {
  test("only a row that has not passed gets them, up to the bound, and then stays undecided", async () => {
    let count = 0;
    const host = hostOf(({ id }) => pairOf(id === "put-4kb" ? { throughput: count++ % 2 ? 2 : 0.5 } : {}));
    const results = await judge(only(/4kb/), 3, host);
    expect(results.map(({ row, pairs, verdict }) => [row.id, pairs.length, verdict])).toEqual([
      ["put-4kb", pairsMax, "undecided"],
      ["list-4kb", 3, "passed"],
    ]);
    expect(worstOf(results)).toBe("undecided");
  });

  test("one unlucky cluster does not close the gate", async () => {
    const p50s = [1.3];
    const host = hostOf(() => pairOf({ p50: p50s.pop() ?? 1 }));
    expect(worstOf(await judge(only(/^commit-tls-3m$/), 3, host))).toBe("passed");
  });

  test("none starts that would end too late, and a row with too few is undecided", async () => {
    const host = hostOf(() => pairOf({}), 0.4 * gateMsMax);
    expect(await judge(only(/^put-4kb/), 3, host)).toMatchObject([{ verdict: "undecided" }]);
    expect(host.measured).toHaveLength(2);
  });

  test("a row that this host cannot measure is undecided, and says why", async () => {
    const host: Host = { nowMs: () => 0, measure: async () => ({ missing: "no FUSE" }) };
    expect(await judge(only(/cloud/), 3, host)).toMatchObject([{ verdict: "undecided", missing: "no FUSE" }]);
  });
});

describe("where a pair of equal clusters differs by up to 6 %", () => {
  async function verdictsAt(speed: number): Promise<readonly string[]> {
    const random = seededRandom(1);
    const host = hostOf(() => pairOf({ throughput: speed * (0.94 + 0.12 * random.fraction()) }));
    const verdicts: string[] = [];
    for (let run = 0; run < 100; run++) verdicts.push(worstOf(await judge(only(/^put-4kb/), 3, host)));
    return verdicts;
  }

  test("an equal build always passes", async () => {
    expect(new Set(await verdictsAt(1))).toEqual(new Set(["passed"]));
  });

  test("one row finds a tenth more time for each call in 95 of 100 runs", async () => {
    const found = (await verdictsAt(1 / 1.1)).filter((verdict) => verdict === "slower");
    expect(found.length).toBeGreaterThanOrEqual(95);
  });
});
