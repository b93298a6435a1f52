/**
 * The memory of this process, as the system and V8 report it.
 *
 * V8 reports one limit for both generations, but ends the process when the old one is full. The size of the young one
 * differs between releases: up to 48 MiB with Node.js 20, and up to 192 MiB with Node.js 24.
 */
import { readFileSync } from "node:fs";
import { totalmem } from "node:os";
import v8 from "node:v8";
import threads from "node:worker_threads";
import { cgroupLimitBytes } from "./cgroup-limit.js";
import { residentBytes } from "./resident-bytes.js";

const mib = 1024 * 1024;
const youngBytesMax = 192 * mib;
/** Without flags, the young generation is at most this part of the heap. */
const youngPartMax = 1 / 10;

/** `flags`: those of the process, in the order in which V8 gets them. */
export function oldGenerationBytes(heapLimitBytes: number, flags: string): number {
  const bytesOf = (name: string): number =>
    Number([...flags.matchAll(new RegExp(`--max.${name}.space.size=(\\d+)`, "g"))].at(-1)?.[1] ?? 0) * mib;
  const oldBytes = bytesOf("old");
  if (oldBytes > 0 && oldBytes < heapLimitBytes && heapLimitBytes - oldBytes <= youngBytesMax)
    return oldBytes;
  const youngBytes = 3 * bytesOf("semi") || Math.min(youngBytesMax, heapLimitBytes * youngPartMax);
  return Math.max(heapLimitBytes - youngBytes, oldBytes < heapLimitBytes ? oldBytes : 0);
}

/** Without the pages of files, which the kernel takes back when it needs them. */
function anonymousBytes(): number {
  try {
    const kib = /^RssAnon:\s*(\d+)/m.exec(readFileSync("/proc/self/status", "latin1"))?.[1];
    return kib === undefined ? residentBytes() : Number(kib) * 1024;
  } catch {
    return residentBytes();
  }
}

/** `containerBytes` is what the system says, unless a member that has the process to itself knows better. */
export const processMemory = {
  heapLimitBytes: Math.min(
    oldGenerationBytes(
      v8.getHeapStatistics().heap_size_limit,
      `${process.env.NODE_OPTIONS} ${process.execArgv.join(" ")}`,
    ),
    // The client loads this file too, also under Bun and Deno, which lack parts of Node.js.
    (threads.resourceLimits?.maxOldGenerationSizeMb ?? Number.POSITIVE_INFINITY) * mib,
  ),
  containerBytes: Math.min(totalmem(), cgroupLimitBytes()),
  /** Stored data that other threads keep a copy of. Their heaps cannot be collected from here, so they count it themselves. */
  copiedBytes: 0,
  /** What the long keys of watches leave empty in the pages of the heap (heap-pages.ts). */
  watchGapBytes: 0,
  heapBytes(): number {
    let bytes = processMemory.watchGapBytes;
    for (const { space_name, space_used_size } of v8.getHeapSpaceStatistics())
      if (space_name !== "new_space") bytes += space_used_size;
    return bytes;
  },
  residentBytes: anonymousBytes,
  /** Set by a member that has the process to itself. */
  emptyCache: undefined as (() => void) | undefined,
  /** A member sets it (server/process/free-pages.ts). */
  returnFreePages: undefined as (() => void) | undefined,
};
