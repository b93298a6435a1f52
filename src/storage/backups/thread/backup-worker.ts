/** The program of the backup thread. It loads each library with the first job that needs it. */
import { parentPort } from "node:worker_threads";
import type { Job, JobMessage } from "./jobs.js";
import { receiveStream, sendStream } from "./port-stream.js";

async function* run(job: Job, input: AsyncIterable<Uint8Array>): AsyncGenerator<unknown> {
  yield* (await import("../encryption/age-jobs.js")).runAgeJob(job.age, input);
}

parentPort!.on("message", ({ job, input, output }: JobMessage) => {
  const chunks = receiveStream<Uint8Array>(input, () => new Error("the input has failed"));
  void sendStream(output, run(job, chunks));
});
