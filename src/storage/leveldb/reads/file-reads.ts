/**
 * Positional reads that do not block the event loop.
 *
 * A job in the thread pool costs the event loop more than a short read from the page cache would, because it wakes a thread. So short
 * reads that overlap go to a reader thread, all of a turn in one message, and the next message waits for its answer. The thread reads into
 * shared memory, one read after the other. When they have to wait for the disk, it gives the rest to the thread pool, so that the disk gets
 * them all at once. It returns those for which no thread of the pool was free, and they wait for one (pool-reads.ts).
 *
 * The thread starts with the first large batch. Until it runs, and if it cannot, the thread pool takes every read.
 */
import { Worker } from "node:worker_threads";
import { limits } from "../../../base/limits.js";
import { type Read, readInPool, releasePoolThread, reservePoolThread } from "./pool-reads.js";

/** Longer reads are worth a job of their own, and need no copy then. A block of short pairs fits. */
const slotBytes = 96 * 1024;
/** The thread takes 10 MB, which a member with few reads from disk does without. */
const firstBatchReadsMin = 8;

/** A read in a message to the thread. `at` is its offset in the shared memory. */
type Order = [descriptor: number, offset: number, length: number, at: number, hasPoolThread: 0 | 1];

let threadFailure: unknown;

/** Why a reader thread of this process could not start or has crashed; undefined if none has. */
export function readerThreadFailure(): unknown {
  return threadFailure;
}

export class FileReads {
  private underWay = 0;
  private batch: Read[] = [];
  private isScheduled = false;
  private thread: ReaderThread | undefined;

  /** Reads into `target`. As `fs.read`, it may read fewer bytes, and reads none at the end of the file. */
  read(descriptor: number, offset: number, target: Uint8Array): Promise<number> {
    return new Promise((resolve, reject) => {
      const done: Read["done"] = (error, bytes) => {
        this.underWay--;
        if (error === null) resolve(bytes);
        else reject(error);
      };
      const wanted = { descriptor, offset, target, done };
      if (this.underWay++ === 0 || target.length > slotBytes) return readInPool(wanted);
      this.batch.push(wanted);
      this.schedule();
    });
  }

  async close(): Promise<void> {
    await this.thread?.close();
  }

  private schedule(): void {
    if (this.isScheduled || this.batch.length === 0) return;
    this.isScheduled = true;
    setImmediate(() => this.handOver());
  }

  private handOver(): void {
    this.isScheduled = false;
    if (this.thread?.isBusy === true) return;
    const { batch } = this;
    this.batch = [];
    if (batch.length >= firstBatchReadsMin) this.thread ??= new ReaderThread(() => this.schedule());
    this.thread?.take(batch);
    for (const wanted of batch) readInPool(wanted);
  }
}

class ReaderThread {
  /** True from a message to the next answer. */
  isBusy = false;
  private readonly memory = Buffer.from(new SharedArrayBuffer(limits.readsAtOnceMax * slotBytes));
  /** Offsets in `memory`. There are none unless the thread runs. */
  private free: number[] = [];
  private readonly reading = new Map<number, { readonly wanted: Read; readonly hasPoolThread: boolean }>();
  private readonly worker: Worker | undefined;

  constructor(private readonly hasRoom: () => void) {
    try {
      // As text, it needs no file beside each bundle. It gets none of the program's preloads, and leaves its streams alone.
      const options = { eval: true, execArgv: [], env: {}, stdout: true, stderr: true };
      const resourceLimits = { maxYoungGenerationSizeMb: 3 };
      this.worker = new Worker(`(${serveReads})(require)`, {
        ...options,
        resourceLimits,
        workerData: this.memory,
      });
    } catch (error) {
      threadFailure = error;
      return;
    }
    this.worker.once("online", () => {
      this.free = Array.from({ length: limits.readsAtOnceMax }, (_, slot) => slot * slotBytes);
    });
    this.worker.on("message", (results: number[]) => this.finish(results));
    this.worker.on("error", (error) => {
      threadFailure = error;
    });
    this.worker.once("exit", () => {
      this.finish([...this.reading.keys()].flatMap((at) => [at, -1]));
      this.free = [];
    });
    this.worker.unref();
  }

  /** Removes from `batch` as many reads as it has room for. */
  take(batch: Read[]): void {
    const orders: number[] = [];
    for (const wanted of batch.splice(0, this.free.length)) {
      const at = this.free.pop()!;
      const hasPoolThread = reservePoolThread();
      this.reading.set(at, { wanted, hasPoolThread });
      orders.push(wanted.descriptor, wanted.offset, wanted.target.length, at, Number(hasPoolThread));
    }
    if (orders.length === 0) return;
    this.isBusy = true;
    this.worker?.ref();
    this.worker?.postMessage(orders);
  }

  async close(): Promise<void> {
    // The last answer must not let the process end before the thread has.
    this.worker?.removeAllListeners("message");
    await this.worker?.terminate();
  }

  /** `results`: for each read its offset in `memory`, and its bytes or −1. */
  private finish(results: readonly number[]): void {
    for (let next = 0; next < results.length; next += 2) {
      const at = results[next]!;
      const bytes = results[next + 1]!;
      const { wanted, hasPoolThread } = this.reading.get(at)!;
      if (hasPoolThread) releasePoolThread();
      this.reading.delete(at);
      this.free.push(at);
      // A read that has failed fails there again, with its error.
      if (bytes < 0) readInPool(wanted);
      else {
        // `set` would copy shared memory word by word.
        this.memory.copy(wanted.target, 0, at, at + bytes);
        wanted.done(null, bytes);
      }
    }
    if (this.reading.size === 0) this.worker?.unref();
    this.isBusy = false;
    this.hasRoom();
  }
}

/** The program of the thread. It runs from its text, so it can use nothing else of this file. */
function serveReads(load: NodeJS.Require): void {
  const fs: typeof import("node:fs") = load("node:fs");
  const threads: typeof import("node:worker_threads") = load("node:worker_threads");
  const memory: Uint8Array = threads.workerData;
  const port = threads.parentPort!;
  // A read from the page cache takes a few µs, and one from the fastest disks about this long.
  const cachedMsMax = 0.06;
  // One may be slow because the thread was preempted.
  const slowReadsMax = 2;
  let results: number[] = [];
  const answer = (): void => {
    if (results.length > 0) port.postMessage(results);
    results = [];
  };
  port.on("message", (orders: number[]) => {
    for (let next = 0, slowReads = 0; next < orders.length; next += 5) {
      const [descriptor, offset, length, at, hasPoolThread] = orders.slice(next, next + 5) as Order;
      if (slowReads === slowReadsMax) {
        if (hasPoolThread === 0) results.push(at, -1);
        else
          fs.read(descriptor, memory, at, length, offset, (error, bytes) => {
            if (results.push(at, error === null ? bytes : -1) === 2) setImmediate(answer);
          });
        continue;
      }
      const startedMs = performance.now();
      try {
        results.push(at, fs.readSync(descriptor, memory, at, length, offset));
      } catch {
        results.push(at, -1);
      }
      if (performance.now() - startedMs > cachedMsMax) slowReads++;
    }
    answer();
  });
}
