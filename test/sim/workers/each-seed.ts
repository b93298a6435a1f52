/** Runs many seeds on all cores, with one worker process per core. */
import { availableParallelism } from "node:os";
import { bundleWorker } from "./bundle.js";
import { JobWorker } from "./job-worker.js";

export interface SeedRange {
  readonly from: number;
  readonly to: number;
  /** No seed is started after this many milliseconds. */
  readonly limitMs: number;
  readonly processes?: number | undefined;
}

export interface SeedJobs<Job, Outcome> {
  /** The program of the workers, below test/sim. */
  readonly program: string;
  jobOf(seed: number): Job;
  done(outcome: Outcome): void;
  /** True if no further seed shall run. */
  isOver(): boolean;
}

/** A seed takes a few seconds. */
const briefSeedsMax = 10;

export async function forEachSeed<Job extends object, Outcome>(
  { from, to, limitMs, processes = availableParallelism() }: SeedRange,
  jobs: SeedJobs<Job, Outcome>,
): Promise<void> {
  const seeds = to - from + 1;
  const bundle = await bundleWorker(jobs.program);
  const startedMs = performance.now();
  let next = from;
  const work = async (): Promise<void> => {
    const worker = new JobWorker<Job, Outcome>(bundle.path, { isBrief: seeds <= briefSeedsMax });
    try {
      while (next <= to && performance.now() - startedMs <= limitMs && !jobs.isOver())
        jobs.done(await worker.run(jobs.jobOf(next++)));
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
