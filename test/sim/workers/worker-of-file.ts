/** One worker for all tests of a file. A new one costs several seconds: for its bundle, and until V8 has compiled the product. */
import { afterAll, beforeAll } from "vitest";
import { isLongRun } from "../../support/vitest/runs.js";
import { type Bundle, bundleWorker } from "./bundle.js";
import { JobWorker } from "./job-worker.js";

/** Call this outside of a test. `program`: its file below test/sim. */
export function workerOfFile<Job extends object, Outcome>(program: string): (job: Job) => Promise<Outcome> {
  let bundle: Bundle | undefined;
  let worker: JobWorker<Job, Outcome> | undefined;
  beforeAll(async () => {
    bundle = await bundleWorker(program);
    worker = new JobWorker(bundle.path, { isBrief: !isLongRun });
  });
  afterAll(async () => {
    worker?.stop();
    await bundle?.remove();
  });
  return (job) => worker!.run(job);
}
