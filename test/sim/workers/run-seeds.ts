/** Runs many seeds on all cores, with one worker process per core. */
import { Coverage } from "../checks/coverage.js";
import type { Overrides } from "../options.js";
import { forEachSeed, type SeedRange } from "./each-seed.js";
import { sentJob } from "./job.js";
import type { Outcome } from "./worker.js";

export interface SeedRun extends SeedRange {
  readonly overrides: Overrides;
  /** Stops at the first failure. */
  readonly stopAtFailure: boolean;
  readonly progress?: ((summary: Summary) => void) | undefined;
}

export interface Summary {
  runs: number;
  simulatedMs: number;
  /** CPU time, in ms. */
  tookMs: number;
  answeredWrites: number;
  linearizableReads: number;
  readonly failures: Outcome[];
  readonly coverage: Coverage;
}

/** One seed in this many runs twice. Both runs must have the same trace. */
const twiceEvery = 100;

export async function runSeeds(run: SeedRun): Promise<Summary> {
  const { overrides, stopAtFailure, progress } = run;
  const summary: Summary = {
    runs: 0,
    simulatedMs: 0,
    tookMs: 0,
    answeredWrites: 0,
    linearizableReads: 0,
    failures: [],
    coverage: new Coverage(),
  };
  await forEachSeed(run, {
    program: "workers/worker.ts",
    jobOf: (seed) => sentJob({ seed, overrides, twice: seed % twiceEvery === 0 }),
    done: (outcome: Outcome) => {
      add(summary, outcome);
      progress?.(summary);
    },
    isOver: () => stopAtFailure && summary.failures.length > 0,
  });
  return summary;
}

function add(summary: Summary, outcome: Outcome): void {
  summary.runs++;
  summary.simulatedMs += outcome.simulatedMs;
  summary.tookMs += outcome.tookMs;
  summary.answeredWrites += outcome.answeredWrites;
  summary.linearizableReads += outcome.linearizableReads;
  summary.coverage.merge(outcome.coverage);
  if (outcome.failure !== undefined) summary.failures.push(outcome);
}
