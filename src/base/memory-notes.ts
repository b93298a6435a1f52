/**
 * Brings the next measurement of memory (memory/gauge.ts) nearer, for work that no connection counts. The measurement may collect garbage
 * and empty the caches before the note returns.
 */
import { limits } from "./limits.js";

let listener: ((bytes: number) => void) | undefined;

/** For the memory budget of the process. */
export function hearMemoryNotes(hear: (bytes: number) => void): void {
  listener = hear;
}

/** So many bytes were handled, which may have left many times as much garbage. */
export function noteGarbage(bytes: number): void {
  listener?.(bytes);
}

/**
 * So many bytes are about to be allocated outside the heap, where V8 lets tens of megabytes pile up. One call with a key of a megabyte
 * copies it twenty times.
 */
export function noteAllocation(bytes: number): void {
  if (bytes >= limits.notedAllocationBytesMin) listener?.(bytes / limits.allocatedBytesPerNoted);
}
