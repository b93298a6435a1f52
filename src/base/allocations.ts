/**
 * Reports large allocations outside the heap, for which V8 has no event. Any function may copy bytes, so this belongs to the allocator
 * (bytes.ts), and no port could carry it. The listener may collect garbage and empty the caches before the note returns.
 */
import { limits } from "./limits.js";

let listener: ((bytes: number) => void) | undefined;

/** Only the composition root sets the listener. */
export function setAllocationListener(hear: (bytes: number) => void): void {
  listener = hear;
}

/**
 * Reports that `bytes` are about to be allocated outside the heap, where V8 lets tens of megabytes pile up. One call with a key of a megabyte
 * copies it twenty times.
 */
export function noteAllocation(bytes: number): void {
  if (bytes >= limits.notedAllocationBytesMin) listener?.(bytes / limits.allocatedBytesPerNoted);
}
