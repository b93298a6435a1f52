/** A worker process for runs of the life cycle. */
import { serveJobs } from "../workers/job-worker.js";
import type { SelfManagedOptions } from "./options.js";
import { type LifecycleResult, simulateLifecycle } from "./simulate-lifecycle.js";
import { Runtime } from "./system/runtime.js";

export interface LifecycleJob {
  readonly options: SelfManagedOptions;
  /** The bundle of the product. It is the same in all jobs of a worker. */
  readonly source: string;
  /** Run the seed twice and compare the traces. */
  readonly twice: boolean;
}

let runtime: Runtime | undefined;

serveJobs(async ({ options, source, twice }: LifecycleJob): Promise<LifecycleResult> => {
  runtime ??= new Runtime(source);
  const result = await simulateLifecycle(options, runtime);
  const isSame = !twice || (await simulateLifecycle(options, runtime)).traceHash === result.traceHash;
  return isSame ? result : { ...result, violation: "determinism: two runs of this seed differ" };
});
