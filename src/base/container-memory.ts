/** How much memory this process may use. */
import { processMemory } from "./process-memory.js";

/** The part of the container that bin/limit-heap gives to the heap. */
const heapPart = 0.6;

/** The memory of the machine, or of the control group. An operator who lowers the limit of the heap wants a small process too. */
export function containerBytes(): number {
  return Math.min(processMemory.containerBytes, Math.ceil(processMemory.heapLimitBytes / heapPart));
}

/**
 * For a member that has the process to itself: measures it against `containerBytes`. With a heap that is set smaller than in the smallest
 * container, Node.js itself would fill that.
 */
export function measureAgainstContainer(): void {
  const smallestBytes = 256 * 2 ** 20;
  processMemory.containerBytes = Math.min(
    processMemory.containerBytes,
    Math.max(containerBytes(), smallestBytes),
  );
}
