/** Runs seeds in tests, and searches for planted bugs. */
import { afterAll, beforeAll, expect } from "vitest";
import { cases, isLongRun } from "../../support/vitest/runs.js";
import { type Bundle, bundleWorker } from "./bundle.js";
import { JobWorker, type RunJob } from "./job-worker.js";
import type { Outcome, Overrides, RunOptions, Simulator } from "./simulator.js";

export interface Search {
  /** One of the seeds from 1 to this number must find the bug. */
  readonly seeds: number;
  /** The seed that is tried first, because it finds the bug today. Default: 1. */
  readonly first?: number;
  /** Names of the checks that must report it. A seed does not count if another check ends its run first. */
  readonly foundBy: readonly string[];
}

/**
 * One worker for all tests of a file. A new one costs several seconds: for its bundle, and until V8 has compiled the product.
 * Call this outside of a test. `program`: its file below test/sim.
 */
export function workerOfFile<Job extends object, Result>(program: string, { isBrief = !isLongRun } = {}) {
  let bundle: Bundle | undefined;
  let worker: JobWorker<Job, Result> | undefined;
  beforeAll(async () => {
    bundle = await bundleWorker(program);
    worker = new JobWorker(bundle.path, { isBrief });
  });
  afterAll(async () => {
    worker?.stop();
    await bundle?.remove();
  });
  return (job: Job): Promise<Result> => worker!.run(job);
}

/** Call this outside of a test. */
export function runnerOfFile<Options extends RunOptions>(simulator: Simulator<Options>) {
  const runJob = workerOfFile<RunJob<Options>, Outcome>(simulator.worker);

  function run(seed: number, overrides: Overrides<Options>, { twice = false } = {}): Promise<Outcome> {
    return runJob({ options: simulator.optionsOf(seed, overrides), twice });
  }

  /** Runs a seed that must have no violation. */
  async function passing(seed: number, overrides: Overrides<Options>, { twice = false } = {}) {
    const outcome = await run(seed, overrides, { twice });
    expect(outcome.violations, simulator.describe(simulator.optionsOf(seed, overrides))).toEqual([]);
    return outcome;
  }

  /** Returns the first run that finds the bug in `overrides`, or rejects. */
  async function search({ seeds, first = 1, foundBy }: Search, overrides: Overrides<Options>) {
    for (let tried = 0; tried < seeds; tried++) {
      const seed = ((first - 1 + tried) % seeds) + 1;
      const { violations, simulatedMs } = await run(seed, overrides);
      if (violations.some(({ check }) => foundBy.includes(check))) return { seed, simulatedMs };
    }
    throw new Error(`not found within ${seeds} seeds`);
  }

  /** Fails if the product no longer has what the bug in `overrides` replaces. */
  async function expectPlantable(overrides: Overrides<Options>): Promise<void> {
    for (const { message } of (await run(1, overrides)).violations)
      expect(message).not.toMatch(/cannot plant|TypeError/);
  }

  return { run, passing, search, expectPlantable };
}

/**
 * The bugs that this run searches for: `always`, and in a long run all. Each checker has one in `always` that is cheap, and that most
 * seeds find. So it is still found after a change of the product has given each seed another course.
 */
export function searchedBugs<Bug>(all: readonly Bug[], always: readonly NoInfer<Bug>[]): readonly Bug[] {
  return cases(
    always,
    all.filter((bug) => !always.includes(bug)),
  );
}
