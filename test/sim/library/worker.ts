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
}

serveJobs(async ({ seed, overrides, twice }: LibraryJob): Promise<LibraryOutcome> => {
  const options = libraryOptionsOf(seed, overrides);
  const { violation, traceHash } = await simulateLibrary(options);
  const isSame = !twice || (await simulateLibrary(options)).traceHash === traceHash;
  return { seed, violation: isSame ? violation?.message : "determinism: two runs of this seed differ" };
});
