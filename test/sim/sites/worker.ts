/** A worker process for runs with two sites. */
import { serveJobs } from "../workers/job-worker.js";
import type { Promised } from "./findings.js";
import { type SitesOverrides, sitesOptionsOf } from "./options.js";
import { simulateSites } from "./simulate-sites.js";

export interface SitesJob {
  readonly seed: number;
  readonly overrides: SitesOverrides;
  /** Run the seed twice and compare the traces. */
  readonly twice: boolean;
  /** The run ends as soon as one of these is broken. */
  readonly sought?: readonly Promised[];
}

export interface SitesOutcome {
  readonly seed: number;
  /** What has ended the run. */
  readonly violation: string | undefined;
  readonly findings: readonly { readonly promise: Promised; readonly text: string }[];
  readonly simulatedMs: number;
  /** CPU time, in ms. */
  readonly tookMs: number;
  readonly answered: number;
}

async function run({ seed, overrides, twice, sought }: SitesJob): Promise<SitesOutcome> {
  const options = sitesOptionsOf(seed, overrides);
  const before = process.cpuUsage();
  const { violation, findings, traceHash, simulatedMs, answered } = await simulateSites(options, sought);
  const { user, system } = process.cpuUsage(before);
  const isSame = !twice || (await simulateSites(options, sought)).traceHash === traceHash;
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
