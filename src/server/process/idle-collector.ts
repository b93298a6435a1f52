/**
 * Decides when an idle member collects garbage: after each busy time. V8 collects only when it needs room, and memory
 * outside its heap hardly counts for that, so the garbage of a busy time would stay in memory.
 */

import v8 from "node:v8";
import { limits } from "../../base/limits.js";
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
 * Checks at each sample whether to call `collect`, until the returned function is called. `cachedBytes` is the memory that a
 * cache takes. What the cache drops is garbage from then on, but V8 reports as much memory as before.
 */
export function startIdleCollector(collect: () => void, cachedBytes: () => number): () => void {
  let idle = 0;
  let aliveBytes = 0;
  let collecting = false;
  let collected = false;
  const look = ({ cpuPart }: Sample): void => {
    // `process.memoryUsage()` fails on a Linux without /proc.
    const { used_heap_size: heapBytes, external_memory: externalBytes } = v8.getHeapStatistics();
    const besideCacheBytes = heapBytes + externalBytes - cachedBytes();
    if (collecting) {
      // This interval contains the CPU time of the collection, so it says nothing about the load.
      collecting = false;
      aliveBytes = besideCacheBytes;
      return;
    }
    idle = cpuPart < idleShare ? idle + 1 : 0;
    if (idle < idleIntervals) return;
    // Collecting a larger heap would pause the member long enough to disturb clients or an election.
    if (heapBytes > limits.collectedHeapBytesMax) return;
    const quiet = idle >= quietIntervals;
    const isSecond = collected && quiet;
    const worthBytes = quiet ? limits.quietGarbageBytesMin : limits.idleGarbageBytesMin;
    if (!isSecond && besideCacheBytes < aliveBytes + worthBytes) return;
    collected = !isSecond;
    idle = 0;
    collect();
    collecting = true;
  };
  return processLoop.samples.watch(look);
}
