/** A worker process for runs with two places. */
import { serveJobs } from "../job-worker.js";
import type { Promised } from "./findings.js";
import { type PlacesOverrides, placesOptionsOf } from "./options.js";
import { simulatePlaces } from "./simulate-places.js";

export interface PlacesJob {
  readonly seed: number;
  readonly overrides: PlacesOverrides;
  /** Run the seed twice and compare the traces. */
  readonly twice: boolean;
}

export interface PlacesOutcome {
  readonly seed: number;
  /** What has ended the run. */
  readonly violation: string | undefined;
  readonly findings: readonly { readonly promise: Promised; readonly text: string }[];
  readonly simulatedMs: number;
  /** Processor time, in ms. */
  readonly tookMs: number;
  readonly answered: number;
}

async function run({ seed, overrides, twice }: PlacesJob): Promise<PlacesOutcome> {
  const options = placesOptionsOf(seed, overrides);
  const before = process.cpuUsage();
  const { violation, findings, traceHash, simulatedMs, answered } = await simulatePlaces(options);
  const { user, system } = process.cpuUsage(before);
  const isSame = !twice || (await simulatePlaces(options)).traceHash === traceHash;
  return {
    seed,
    violation: isSame ? violation?.message : "determinism: two runs of this seed differ",
    findings: findings.map(({ promise, violation: { message } }) => ({ promise, text: message })),
    simulatedMs,
    tookMs: (user + system) / 1_000,
    answered,
  };
}

serveJobs(run);
