/** How much memory this process may use. */
import { totalmem } from "node:os";
import { getHeapStatistics } from "node:v8";
import { limits } from "./limits.js";

/** The part of the container that bin/limit-heap gives to the heap. */
const heapPart = 0.6;

/**
 * The memory of the machine, or of the control group. Node.js does not see the limit of a parent group. The limit of the heap
 * has it, and an operator who lowers that limit wants a small process too.
 */
export function containerBytes(): number {
  const heapBytes = getHeapStatistics().heap_size_limit - limits.youngHeapBytes;
  // 0 means that there is no limit.
  const constrainedBytes = process.constrainedMemory() || Number.POSITIVE_INFINITY;
  return Math.min(totalmem(), constrainedBytes, Math.ceil(heapBytes / heapPart));
}
