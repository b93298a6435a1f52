/** The program of the backup thread. It loads each library with the first job that needs it. */
import { parentPort } from "node:worker_threads";
import type { Job, JobMessage } from "./jobs.js";
import { receiveStream, sendStream } from "./port-stream.js";

async function* run(
  job: Job,
  input: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<unknown> {
  if ("s3" in job) yield* (await import("../s3/s3-jobs.js")).runS3Job(job.s3, job.bucket, input, signal);
  else yield* (await import("../encryption/age-jobs.js")).runAgeJob(job.age, input);
}

parentPort!.on("message", ({ job, input, output }: JobMessage) => {
  const chunks = receiveStream<Uint8Array>(input, () => new Error("the input has failed"));
  const cancelled = new AbortController();
  output.once("close", () => cancelled.abort());
  void sendStream(output, run(job, chunks, cancelled.signal));
});
