/** The program of the backup thread (`extensions/backups/storage/thread/`). It loads each library with the first job that needs it. */

import { opendir } from "node:fs/promises";
import { parentPort } from "node:worker_threads";
import { limits } from "../../../../base/limits.js";
import { exposedCollector } from "../../../../base/runtime/garbage-collector.js";
import { isListed, type ListOptions } from "../object-store.js";
import type { Job, JobMessage } from "./jobs.js";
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

/**
 * Lists a directory in the backup thread. An encrypted one has 650,000 files after a month, and `readdir` would deliver all their names in
 * one turn. `opendir` must not run on the event loop either: where a file system reports no file types, it calls `lstat` synchronously.
 */
async function* listDirectory(directory: string, options: ListOptions): AsyncGenerator<string[]> {
  await using entries = await opendir(directory, { bufferSize: limits.sliceKeysMax });
  const names: string[] = [];
  for (let entry = await entries.read(); entry !== null; entry = await entries.read())
    if (isListed(entry.name, options) && names.push(entry.name) === limits.sliceKeysMax)
      yield names.splice(0);
  yield names;
}
