/**
 * npm run sim -- --seed N            runs one seed and prints the end of its trace; shrinks a failing run
 * npm run sim -- --seeds A..B        runs many seeds on all cores and prints the progress
 *
 *   --minutes M     starts no new seed after M minutes
 *   --seconds S     simulated seconds with load and faults; default 30
 *   --members N     1, 3 or 5; by default the seed decides
 *   --faults a,b    kinds of faults, or "none"; by default the seed decides
 *   --bug NAME      plants a bug (planted-bugs.ts)
 *   --trace         prints the whole trace, including every message and request
 *   --whole         does not shrink a failing run
 *   --spec DIR      writes a trace of each seed into DIR, for the TLA+ specification of Raft
 *
 * npm run sim -- --sites --help    for two clusters, of which one follows the other
 * npm run sim -- --library --help   for programs that use the client library
 * npm run sim -- --lifecycle --help for lost volumes, twins and restores
 * npm run sim -- --overload --help  for more load than the members have CPU time for
 */
import { execFileSync } from "node:child_process";
import { parseArgs } from "node:util";
import { type PlantedBug, plantedBugs } from "../support/planted/planted-bugs.js";
import { printHelpIfAsked } from "../support/script-help.js";
import { describeOptions, type Fault, faults, type Overrides, optionsOf } from "./options.js";
import { shrink } from "./shrink.js";
import { type SimResult, simulate } from "./simulation.js";
import { writeSpecTraces } from "./tla/spec-run.js";
import { runSeeds, type Summary } from "./workers/run-seeds.js";

const progressIntervalMs = 2_000;
const linesPrinted = 100;

if (process.argv.includes("--sites") || process.argv.includes("--places")) {
  await import("./sites/main.js");
  process.exit();
}
if (process.argv.includes("--library")) {
  await import("./library/main.js");
  process.exit();
}
if (process.argv.includes("--lifecycle")) {
  await import("./lifecycle/main.js");
  process.exit();
}
if (process.argv.includes("--overload")) {
  await import("./overload/main.js");
  process.exit();
}
printHelpIfAsked(import.meta.url);
const { values } = parseArgs({
  // vite-node does not remove the separator "--".
  args: process.argv.slice(2).filter((argument) => argument !== "--"),
  options: {
    seed: { type: "string" },
    seeds: { type: "string" },
    minutes: { type: "string" },
    seconds: { type: "string" },
    members: { type: "string" },
    faults: { type: "string" },
    bug: { type: "string" },
    trace: { type: "boolean" },
    whole: { type: "boolean" },
    spec: { type: "string" },
  },
});

function overrides(): Overrides {
  const { seconds, members, bug } = values;
  if (bug !== undefined && !plantedBugs.includes(bug as PlantedBug)) {
    throw new Error(`unknown bug ${bug}; choose one of ${plantedBugs.join(", ")}`);
  }
  return {
    durationMs: seconds === undefined ? undefined : Number(seconds) * 1_000,
    members: members === undefined ? undefined : Number(members),
    faults: values.faults === undefined ? undefined : chosenFaults(values.faults),
    bug: bug as PlantedBug | undefined,
    verbose: values.trace,
  };
}

function chosenFaults(list: string): ReadonlySet<Fault> {
  if (list === "none") return new Set();
  const names = list.split(",");
  const unknown = names.filter((name) => !faults.includes(name as Fault));
  if (unknown.length > 0)
    throw new Error(`unknown fault ${unknown.join(", ")}; choose from ${faults.join(", ")}`);
  return new Set(names as Fault[]);
}

function commit(): string {
  const git = (...command: string[]): string => execFileSync("git", command, { encoding: "utf8" }).trim();
  try {
    return (
      git("rev-parse", "--short", "HEAD") +
      (git("status", "--porcelain", "src", "test/sim") === "" ? "" : " with changes")
    );
  } catch {
    return "unknown";
  }
}

function print(result: SimResult, tookMs: number): void {
  console.log(result.lines.slice(values.trace === true ? 0 : -linesPrinted).join("\n"));
  const { options, simulatedMs, events, answeredWrites, linearizableReads, traceHash } = result;
  console.log(describeOptions(options));
  console.log(
    `commit ${commit()}; ${simulatedMs / 1_000} simulated seconds in ${tookMs.toFixed(0)} ms, ${events} events, ` +
      `${answeredWrites} writes and ${linearizableReads} linearizable reads answered, trace ${traceHash.toString(16)}`,
  );
  console.log(result.violation?.message ?? "no violation");
}

async function replay(seed: number): Promise<void> {
  const startedMs = performance.now();
  const result = await simulate(optionsOf(seed, overrides()));
  print(result, performance.now() - startedMs);
  if (result.violation === undefined) return;
  process.exitCode = 1;
  if (values.whole === true) return;
  console.log("\nshrunk:");
  print(await shrink(result), performance.now() - startedMs);
}

function seedsIn(range: string): readonly [from: number, to: number] {
  const [from, to] = range.split("..").map(Number);
  if (from === undefined || to === undefined || !(from <= to))
    throw new Error("--seeds takes a range: 1..1000");
  return [from, to];
}

async function runMany(range: string): Promise<void> {
  const [from, to] = seedsIn(range);
  const limitMs = Number(values.minutes ?? Number.POSITIVE_INFINITY) * 60_000;
  const startedMs = performance.now();
  let saidMs = 0;
  const line = (summary: Summary): string => {
    const tookS = (performance.now() - startedMs) / 1_000;
    const speed = summary.simulatedMs / summary.tookMs;
    return (
      `${summary.runs} of ${to - from + 1} seeds, ${(summary.simulatedMs / 3_600_000).toFixed(1)} simulated hours in ${tookS.toFixed(0)} s ` +
      `(${speed.toFixed(0)} times real time on one core), ${summary.answeredWrites} writes, ` +
      `${summary.linearizableReads} linearizable reads, ${summary.failures.length} failed`
    );
  };
  let failuresSaid = 0;
  const progress = (summary: Summary): void => {
    for (const { seed, failure } of summary.failures.slice(failuresSaid))
      console.log(`seed ${seed} failed: ${failure?.text}`);
    failuresSaid = summary.failures.length;
    if (performance.now() - saidMs < progressIntervalMs) return;
    saidMs = performance.now();
    process.stdout.write(process.stdout.isTTY === true ? `\r${line(summary)}` : `${line(summary)}\n`);
  };
  const summary = await runSeeds({
    from,
    to,
    overrides: overrides(),
    limitMs,
    stopAtFailure: false,
    progress,
  });
  console.log(`\ncommit ${commit()}: ${line(summary)}`);
  for (const { seed, failure } of summary.failures.sort((a, b) => a.seed - b.seed)) {
    console.log(`\n${failure?.text}\n  ${describeOptions(optionsOf(seed, overrides()))}`);
  }
  const never = summary.coverage.neverHit();
  console.log(never.length === 0 ? "\nall cases were reached" : `\nnever reached:\n  ${never.join("\n  ")}`);
  if (summary.failures.length > 0) process.exitCode = 1;
}

if (values.spec !== undefined) {
  const [from, to] = seedsIn(values.seeds ?? `${values.seed ?? 1}..${values.seed ?? 1}`);
  const seeds = Array.from({ length: to - from + 1 }, (_, at) => from + at);
  await writeSpecTraces(seeds, overrides(), values.spec);
} else if (values.seeds !== undefined) await runMany(values.seeds);
else await replay(Number(values.seed ?? 1));
