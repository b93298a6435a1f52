/** Runs many seeds on all cores, with one worker process per core. */
import { availableParallelism } from "node:os";
import { bundleWorker } from "./bundle.js";
import { JobWorker, type RunJob } from "./job-worker.js";
import type { Outcome, Overrides, RunOptions, Simulator } from "./simulator.js";

export interface SeedRange {
  readonly from: number;
  readonly to: number;
  /** No seed is started after this many milliseconds. */
  readonly limitMs?: number | undefined;
  readonly processes?: number | undefined;
}

/** A seed takes a few seconds. */
const briefSeedsMax = 10;

/** Calls `done` after each run. */
export async function runSeeds<Options extends RunOptions>(
  simulator: Simulator<Options>,
  { from, to, limitMs = Number.POSITIVE_INFINITY, processes = availableParallelism() }: SeedRange,
  overrides: Overrides<Options>,
  done: (outcome: Outcome, options: Options) => void,
): Promise<void> {
  const seeds = to - from + 1;
  const bundle = await bundleWorker(simulator.worker);
  const startedMs = performance.now();
  let next = from;
  const work = async (): Promise<void> => {
    const worker = new JobWorker<RunJob<Options>, Outcome>(bundle.path, { isBrief: seeds <= briefSeedsMax });
    try {
      while (next <= to && performance.now() - startedMs <= limitMs) {
        const options = simulator.optionsOf(next++, overrides);
        done(await worker.run({ options, twice: options.seed % simulator.twiceEvery === 0 }), options);
      }
    } finally {
      worker.stop();
    }
  };
  try {
    await Promise.all(Array.from({ length: Math.min(processes, seeds) }, work));
  } finally {
    await bundle.remove();
  }
}
