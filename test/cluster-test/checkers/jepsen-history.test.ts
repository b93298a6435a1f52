/** The history of a mixed run of cluster-test/, as the checkers of Jepsen read it. */
import { readdir, readFile, truncate } from "node:fs/promises";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import type { AppendTransaction } from "../../../cluster-test/checkers/append-checker.js";
import { type HistoryBatch, HistoryFile } from "../../../cluster-test/reports/history-file.js";
import { jepsenHistory } from "../../../cluster-test/reports/jepsen-history.js";
import { printHistory } from "../../../cluster-test/reports/print-history.js";
import type { RegisterOperation } from "../../../cluster-test/workloads/registers.js";
import type { Addition, SetRead } from "../../../cluster-test/workloads/sets.js";
import type { ReceivedAnswer, Write } from "../../../cluster-test/workloads/watches.js";
import { tempDirForEachTest } from "../../support/vitest/fixtures.js";

let path: string;
const directory = tempDirForEachTest("history");
beforeEach(() => {
  path = join(directory.path, "history.msgpack");
});

const startedMs = 1_000;
const never = Number.POSITIVE_INFINITY;

async function record(batches: readonly HistoryBatch[]): Promise<void> {
  const file = new HistoryFile(path, { title: "by hand", startedMs });
  for (const batch of batches) file.note(batch);
  await file.close();
}

async function linesOf(): Promise<readonly string[]> {
  const lines: string[] = [];
  for await (const line of jepsenHistory(path)) lines.push(line.edn(lines.length, false));
  return lines;
}

const during = (client: string, from: number, to: number) => ({ client, startedMs: from, endedMs: to });

const appends: readonly AppendTransaction[] = [
  { ...during("c1", 1_001, 1_004), outcome: "done", reads: { x: [] }, appends: { x: 1 } },
  { ...during("c2", 1_002, never), outcome: "unknown", reads: { x: [1] }, appends: { x: 2 } },
  { ...during("c2", 1_006, 1_007), outcome: "failed", reads: { x: [1], y: [] }, appends: { y: 3 } },
  { ...during("c1", 1_008, 1_009), outcome: "done", reads: { x: [1, 2] }, appends: {} },
];
const key = "registers/1/0";
const seenRevision = 0;
const registers: readonly RegisterOperation[] = [
  {
    ...during("c1", 1_010, 1_011),
    action: { kind: "put", key, value: "5" },
    answer: { revision: 9, took: true, seen: undefined },
    seenRevision,
  },
  {
    ...during("c1", 1_012, 1_013),
    action: { kind: "swap", key, expected: "4", value: "6" },
    answer: { revision: 9, took: false, seen: "5" },
    seenRevision,
  },
  {
    ...during("c1", 1_014, 1_015),
    action: { kind: "get", key },
    answer: { revision: 9, took: false, seen: "5" },
    seenRevision,
  },
];
const sets: readonly (Addition | SetRead)[] = [
  { ...during("c1", 1_020, 1_021), kind: "add", set: 0, element: 7, revision: 10 },
  { ...during("c1", 1_022, 1_023), kind: "read", set: 0, revision: 10, elements: [7], serializable: false },
  { ...during("c1", 1_024, 1_025), kind: "read", set: 0, revision: 1, elements: [], serializable: true },
];
const pair = { key: "a", value: "8", createRevision: 11, modRevision: 11, version: 1 };
const watches: readonly (Write | ReceivedAnswer)[] = [
  { ...during("c1", 1_030, 1_031), revision: 11, changes: [{ key: "a", value: "8" }] },
  {
    ...during("client 1", 1_032, 1_032),
    revision: 12,
    events: [
      { kind: "put", pair, previous: undefined },
      { kind: "delete", pair: { ...pair, value: "", modRevision: 12 }, previous: pair },
    ],
  },
];
// The workloads note their operations at different times, so the file is not in the order of time.
const batches: readonly HistoryBatch[] = [
  { workload: "registers", prefix: "registers/1/", notedMs: 1_040, operations: registers },
  { workload: "appends", prefix: "appends/1/", notedMs: 1_041, operations: appends },
  { workload: "sets", prefix: "sets/1/", notedMs: 1_042, operations: sets },
  { workload: "watches", prefix: "watches/1/", notedMs: 1_043, operations: watches },
  { workload: "locks", prefix: "locks/1/", notedMs: 1_044, operations: [during("c1", 1_050, 1_051)] },
];

test("a history has the same lines as one of Jepsen", async () => {
  await record(batches);
  expect(await linesOf()).toEqual([
    '{:index 0, :time 1000000, :type :invoke, :process 1, :f :txn, :value [[:r "x" nil] [:append "x" 1]]}',
    '{:index 1, :time 2000000, :type :invoke, :process 2, :f :txn, :value [[:r "x" nil] [:append "x" 2]]}',
    '{:index 2, :time 4000000, :type :ok, :process 1, :f :txn, :value [[:r "x" []] [:append "x" 1]]}',
    '{:index 3, :time 6000000, :type :invoke, :process 3, :f :txn, :value [[:r "x" nil] [:r "y" nil] [:append "y" 3]]}',
    '{:index 4, :time 7000000, :type :fail, :process 3, :f :txn, :value [[:r "x" nil] [:r "y" nil] [:append "y" 3]]}',
    '{:index 5, :time 8000000, :type :invoke, :process 1, :f :txn, :value [[:r "x" nil]]}',
    '{:index 6, :time 9000000, :type :ok, :process 1, :f :txn, :value [[:r "x" [1 2]]]}',
    '{:index 7, :time 10000000, :type :invoke, :process 0, :f :write, :value ["registers/1/0" 5]}',
    '{:index 8, :time 11000000, :type :ok, :process 0, :f :write, :value ["registers/1/0" 5]}',
    '{:index 9, :time 12000000, :type :invoke, :process 0, :f :cas, :value ["registers/1/0" [4 6]]}',
    '{:index 10, :time 13000000, :type :fail, :process 0, :f :cas, :value ["registers/1/0" [4 6]]}',
    '{:index 11, :time 14000000, :type :invoke, :process 0, :f :read, :value ["registers/1/0" nil]}',
    '{:index 12, :time 15000000, :type :ok, :process 0, :f :read, :value ["registers/1/0" 5]}',
    '{:index 13, :time 20000000, :type :invoke, :process 4, :f :add, :value ["sets/1/0" 7]}',
    '{:index 14, :time 21000000, :type :ok, :process 4, :f :add, :value ["sets/1/0" 7]}',
    '{:index 15, :time 22000000, :type :invoke, :process 4, :f :read, :value ["sets/1/0" nil]}',
    '{:index 16, :time 23000000, :type :ok, :process 4, :f :read, :value ["sets/1/0" [7]]}',
    '{:index 17, :time 30000000, :type :invoke, :process 5, :f :write, :value [["a" "8"]]}',
    '{:index 18, :time 31000000, :type :ok, :process 5, :f :write, :value [["a" "8"]]}',
    "{:index 19, :time 32000000, :type :invoke, :process 6, :f :watch, :value nil}",
    '{:index 20, :time 32000000, :type :ok, :process 6, :f :watch, :value {:revision 12, :log [["a" "8"] ["a" nil]]}}',
    // The unanswered request was given up at some time before it was noted. Process 2 has no more operations.
    '{:index 21, :time 41000000, :type :info, :process 2, :f :txn, :value [[:r "x" nil] [:append "x" 2]]}',
  ]);
});

test("each register has a file for a checker that knows one register", async () => {
  await record(batches);
  const into = join(directory.path, "split");
  await printHistory(path, { edn: true, into });
  expect((await readdir(into)).sort()).toEqual([
    "appends.edn",
    "registers-1-0.edn",
    "sets-1-0.edn",
    "watches.edn",
  ]);
  const [first] = (await readFile(join(into, "registers-1-0.edn"), "utf8")).split("\n");
  expect(first).toBe("{:index 0, :time 10000000, :type :invoke, :process 0, :f :write, :value 5}");
});

test("a long history stays in the order of time, and so does one that a kill has cut", async () => {
  const operations = Array.from({ length: 20_000 }, (_, at): AppendTransaction => {
    return {
      ...during(`c${at % 3}`, startedMs + at, startedMs + at + 0.5),
      outcome: "done",
      reads: {},
      appends: { x: at },
    };
  });
  const long = Array.from({ length: 200 }, (_, at): HistoryBatch => {
    const notedMs = startedMs + 100 * (at + 1);
    return {
      workload: "appends",
      prefix: "",
      notedMs,
      operations: operations.slice(100 * at, 100 * (at + 1)),
    };
  });
  await record(long);
  const size = (await readFile(path)).length;
  const timesOf = async () => (await linesOf()).map((line) => Number(/:time (\d+)/.exec(line)![1]));
  const whole = await timesOf();
  expect([whole.length, whole]).toEqual([40_000, whole.toSorted((one, other) => one - other)]);
  await truncate(path, size - 10);
  expect(await timesOf()).toEqual(whole.slice(0, -200));
});
