/** A worker process. It runs the seeds that its parent process sends. */

import { Violation } from "../checks/violation.js";
import { optionsOf } from "../options.js";
import { simulate } from "../simulation.js";
import { type Job, receivedJob, type SentJob } from "./job.js";
import { serveJobs } from "./job-worker.js";

/** The result of a run, in a form that can be sent to another process. */
export interface Outcome {
  readonly seed: number;
  readonly failure: { readonly check: string; readonly text: string } | undefined;
  readonly traceHash: number;
  readonly simulatedMs: number;
  /** CPU time, in ms. */
  readonly tookMs: number;
  readonly events: number;
  readonly answeredWrites: number;
  readonly linearizableReads: number;
  readonly coverage: readonly (readonly [string, number])[];
}

export async function runJob({ seed, overrides, twice }: Job): Promise<Outcome> {
  const options = optionsOf(seed, overrides);
  const before = process.cpuUsage();
  const result = await simulate(options);
  const { user, system } = process.cpuUsage(before);
  const tookMs = (user + system) / 1_000;
  let { violation } = result;
  if (twice) {
    const again = await simulate(options);
    if (again.traceHash !== result.traceHash) {
      violation = new Violation(
        "determinism",
        `traces ${result.traceHash} and ${again.traceHash} of one seed`,
      );
    }
  }
  const { traceHash, simulatedMs, events, answeredWrites, linearizableReads } = result;
  return {
    seed,
    failure: violation === undefined ? undefined : { check: violation.check, text: violation.message },
    traceHash,
    simulatedMs,
    tookMs,
    events,
    answeredWrites,
    linearizableReads,
    coverage: [...result.coverage.counts],
  };
}

serveJobs((job: SentJob) => runJob(receivedJob(job)));
