/** A worker process for runs with the client library. */
import { serveJobs } from "../workers/job-worker.js";
import { type LibraryOverrides, libraryOptionsOf } from "./options.js";
import { simulateLibrary } from "./simulate-library.js";

export interface LibraryJob {
  readonly seed: number;
  readonly overrides: LibraryOverrides;
  /** Run the seed twice and compare the traces. */
  readonly twice: boolean;
}

export interface LibraryOutcome {
  readonly seed: number;
  readonly violation: string | undefined;
  readonly answered: number;
}

serveJobs(async ({ seed, overrides, twice }: LibraryJob): Promise<LibraryOutcome> => {
  const options = libraryOptionsOf(seed, overrides);
  const { violation, traceHash, answered } = await simulateLibrary(options);
  const isSame = !twice || (await simulateLibrary(options)).traceHash === traceHash;
  return {
    seed,
    answered,
    violation: isSame ? violation?.message : "determinism: two runs of this seed differ",
  };
});
