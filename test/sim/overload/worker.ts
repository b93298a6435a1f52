/** A worker process. It runs the floods and the drawn cases that its parent sends. */

import { serveJobs } from "../runner/job-worker.js";
import type { OverloadOptions } from "./options.js";
import { type OverloadBug, planted } from "./planted.js";
import { judgeCase } from "./simulate-case.js";
import { simulateOverload } from "./simulate-overload.js";

export type OverloadJob = { readonly bug?: OverloadBug | undefined } & (
  | { readonly seed: number; readonly isSuspect: boolean }
  | { readonly flood: Partial<OverloadOptions> }
);

serveJobs((job: OverloadJob) =>
  "flood" in job ? planted(job.bug, () => simulateOverload(job.flood)) : judgeCase(job.seed, job),
);
