/**
 * Decides when an idle member collects garbage: after each busy time. V8 collects only when it needs room, and memory
 * outside its heap hardly counts for that, so the garbage of a busy time would stay in memory.
 *
 * A member with a hundred writes a second also counts as idle, and fills its young generation every other second. So the young generation is
 * collected first, and the whole heap only if that was not enough.
 */

import v8 from "node:v8";
import { limits } from "../../base/limits.js";
import type { GarbageCollector } from "../../base/runtime/garbage-collector.js";
import { processLoop } from "../../loop/process-loop.js";
import type { Sample } from "../../loop/samples.js";

/** The interval between two samples is idle if the member used less of one core than this: heartbeats and a few requests. */
const idleShare = 0.05;
const idleIntervals = 3;
/**
 * Idle intervals before a second collection, or before one that frees little: V8 shrinks its young generation after some
 * seconds with few allocations.
 */
const quietIntervals = 15;

/**
 * Checks at each sample whether to collect, until the returned function is called. `cachedBytes` is the memory that a
 * cache takes. What the cache drops is garbage from then on, but V8 reports as much memory as before.
 */
export function startIdleCollector(collector: GarbageCollector, cachedBytes: () => number): () => void {
  let idle = 0;
  let aliveBytes = 0;
  let collecting = false;
  let collected = false;
  const measure = () => {
    // `process.memoryUsage()` fails on a Linux without /proc.
    const { used_heap_size: heapBytes, external_memory: externalBytes } = v8.getHeapStatistics();
    return { heapBytes, besideCacheBytes: heapBytes + externalBytes - cachedBytes() };
  };
  const look = ({ cpuPart }: Sample): void => {
    if (collecting) {
      // This interval contains the CPU time of the collection, so it says nothing about the load.
      collecting = false;
      aliveBytes = measure().besideCacheBytes;
      return;
    }
    idle = cpuPart < idleShare ? idle + 1 : 0;
    if (idle < idleIntervals) return;
    const { heapBytes, besideCacheBytes } = measure();
    // Collecting a larger heap would pause the member long enough to disturb clients or an election.
    if (heapBytes > limits.collectedHeapBytesMax) return;
    const quiet = idle >= quietIntervals;
    const isSecond = collected && quiet;
    const worthBytes = aliveBytes + (quiet ? limits.quietGarbageBytesMin : limits.idleGarbageBytesMin);
    if (!isSecond && besideCacheBytes < worthBytes) return;
    idle = 0;
    collector.collectYoung();
    if (!isSecond && measure().besideCacheBytes < worthBytes) return;
    collected = !isSecond;
    collector.collectAll();
    collecting = true;
  };
  return processLoop.samples.watch(look);
}
