/**
 * V8 reports one limit for both generations of its heap, but ends the process when the old one is full. So one of the two sizes must come
 * from the options of the process or thread.
 */
import { totalmem } from "node:os";
import v8 from "node:v8";
import threads, { type ResourceLimits } from "node:worker_threads";

const mib = 1024 * 1024;
/** V8's default for the young generation is up to 96 MiB. It changes between releases, so this is twice that. */
const youngBytesMax = 192 * mib;
/** Where V8 divides the heap by itself, also with --max-heap-size, the young generation is at most this part. */
const youngPartMax = 1 / 10;

interface HeapOptions {
  /** The limit that V8 reports for both generations together. */
  readonly reportedBytes: number;
  /** The flags in the order in which V8 gets them. */
  readonly flags: string;
  /** What --max-old-space-size-percentage refers to. */
  readonly systemBytes: number;
  readonly worker: ResourceLimits | undefined;
}

export function heapOptions(): HeapOptions {
  return {
    reportedBytes: v8.getHeapStatistics().heap_size_limit,
    flags: `${process.env.NODE_OPTIONS} ${process.execArgv.join(" ")}`,
    systemBytes: Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY),
    worker: threads.resourceLimits,
  };
}

export function oldGenerationBytes({ reportedBytes, flags, systemBytes, worker }: HeapOptions): number {
  const flag = (name: string): number =>
    Number([...flags.replaceAll("_", "-").matchAll(RegExp(`-${name}[= ]"?([\\d.]+)`, "g"))].at(-1)?.[1] ?? 0);
  // Three semi-spaces, each rounded up to a power of two.
  const youngBytes = 3 * 2 ** Math.ceil(Math.log2(flag("max-semi-space-size"))) * mib;
  // By precedence. An option that contradicts V8's figure is not in effect: the program may have set it for its children.
  const setBytes = [
    Math.floor((flag("max-old-space-size-percentage") / 100) * systemBytes),
    flag("max-old-space-size") * mib,
    (worker?.maxOldGenerationSizeMb ?? 0) * mib,
  ].find(
    (bytes) => bytes > 0 && bytes < reportedBytes && reportedBytes - bytes <= (youngBytes || youngBytesMax),
  );
  return setBytes ?? reportedBytes - (youngBytes || Math.min(youngBytesMax, reportedBytes * youngPartMax));
}
