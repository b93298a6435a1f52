/** The program of the backup thread (`extensions/backups/storage/thread/`). It loads each library with the first job that needs it. */
import { parentPort } from "node:worker_threads";
import { exposedCollector } from "../../../../base/runtime/garbage-collector.js";
import type { Job, JobMessage } from "./jobs.js";
import { listDirectory } from "./list-directory.js";
import { receiveStream, sendStream } from "./port-stream.js";

/** zlib and age allocate a buffer for each chunk. V8 alone would collect them only after tens of megabytes. */
const collectAfterBytes = 8 * 1024 * 1024;
const collect = exposedCollector();
let passedBytes = 0;

async function* collecting<Item>(items: AsyncIterable<Item>): AsyncGenerator<Item> {
  for await (const item of items) {
    if (item instanceof Uint8Array) passedBytes += item.length;
    if (passedBytes >= collectAfterBytes) {
      passedBytes = 0;
      collect({ type: "minor" });
    }
    yield item;
  }
}

async function* run(
  job: Job,
  input: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<unknown> {
  if ("s3" in job) {
    const { runS3Job } = await import("../s3/s3-jobs.js");
    yield* runS3Job(job.s3, job.bucket, input, signal);
  } else if ("directory" in job) {
    yield* listDirectory(job.directory, job.options);
  } else {
    const { runAgeJob } = await import("../encryption/age-jobs.js");
    yield* runAgeJob(job.age, input);
  }
}

parentPort!.on("message", ({ job, input, output }: JobMessage) => {
  const chunks = receiveStream<Uint8Array>(
    input,
    (sent) => new Error(sent?.message ?? "the job was cancelled"),
  );
  const cancelled = new AbortController();
  output.once("close", () => cancelled.abort());
  void sendStream(output, collecting(run(job, collecting(chunks), cancelled.signal)));
});
