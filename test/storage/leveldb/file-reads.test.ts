/** If these fail, many reads at a time return the bytes of another, or take most of the event loop's time. */
import { createHook } from "node:async_hooks";
import { randomBytes } from "node:crypto";
import { mkdir, open, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { poolThreads } from "../../../src/base/async/thread-pool.js";
import { limits } from "../../../src/base/limits.js";
import { FileReads } from "../../../src/storage/leveldb/reads/file-reads.js";
import { storePath } from "../store-path.js";

const content = randomBytes(500_000);

/** Runs `use` once the reader thread takes reads. `readAll` also counts the jobs that the event loop has given to the thread pool. */
async function withThread(
  use: (
    readAll: (parts: readonly (readonly [offset: number, length: number])[]) => Promise<number>,
    reads: FileReads,
    descriptors: { readonly file: number; readonly directory: number },
  ) => Promise<void>,
): Promise<void> {
  const path = await storePath();
  await mkdir(path);
  await writeFile(join(path, "file"), content);
  const [file, directory] = [await open(join(path, "file")), await open(path)];
  const reads = new FileReads();
  let jobs = 0;
  const hook = createHook({
    init: (_id, type) => {
      if (type === "FSREQCALLBACK") jobs++;
    },
  }).enable();
  const readAll: Parameters<typeof use>[0] = async (parts) => {
    jobs = 0;
    const reading = parts.map(async ([offset, length]) => {
      const target = Buffer.alloc(length);
      const read = target.subarray(0, await reads.read(file.fd, offset, target));
      expect(read.equals(content.subarray(offset, offset + length))).toBe(true);
    });
    await Promise.all(reading);
    return jobs;
  };
  try {
    await expect.poll(() => readAll(partsOf(limits.readsAtOnceMax))).toBe(1);
    await use(readAll, reads, { file: file.fd, directory: directory.fd });
  } finally {
    hook.disable();
    await Promise.all([reads.close(), file.close(), directory.close()]);
  }
}

const partsOf = (count: number) => Array.from({ length: count }, (_, at) => [at * 997, 10_000 + at] as const);

test("the reads of a turn cost one job, and those that the thread has no room for one each", () =>
  withThread(async (readAll) => {
    // A thread that is preempted takes the disk for slow, and returns reads.
    await expect.poll(() => readAll(partsOf(limits.readsAtOnceMax + 11))).toBe(11);
    await expect.poll(() => readAll([...partsOf(5), [7, 400_000]])).toBe(2);
    await expect
      .poll(() => readAll([...partsOf(5), [content.length - 5, 100], [content.length + 5, 100]]))
      .toBe(1);
  }));

test("a read that fails in the thread has the error of the system, and the others their bytes", () =>
  withThread(async (readAll, reads, { directory }) => {
    const others = readAll(partsOf(5));
    await expect(reads.read(directory, 0, Buffer.alloc(10))).rejects.toMatchObject({ code: "EISDIR" });
    await others;
  }));

test("the thread pool takes over when the thread ends", () =>
  withThread(async (readAll, reads) => {
    await Promise.all([readAll(partsOf(10)), reads.close()]);
    expect(await readAll(partsOf(10))).toBe(10);
  }));

test("the reads of several members together leave a thread of the pool for the log's sync", () =>
  withThread(async (_readAll, reads, { file }) => {
    const jobs = new Set<number>();
    let jobsMax = 0;
    const hook = createHook({
      init: (id, type) => {
        if (type === "FSREQCALLBACK") jobsMax = Math.max(jobsMax, jobs.add(id).size);
      },
      before: (id) => void jobs.delete(id),
    }).enable();
    onTestFinished(() => void hook.disable());
    const reading = [reads, new FileReads(), new FileReads()].flatMap((member) =>
      Array.from({ length: poolThreads() }, () => member.read(file, 0, Buffer.alloc(100_000))),
    );
    expect(new Set(await Promise.all(reading))).toEqual(new Set([100_000]));
    expect(jobsMax).toBe(Math.floor(0.75 * poolThreads()));
  }));
