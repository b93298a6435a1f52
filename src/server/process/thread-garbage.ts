/**
 * Collects the garbage of a thread that keeps a copy of stored data. V8 does not know the container. It would keep deleted data until the
 * heap has doubled, and no other thread can collect it.
 */
import { collectNow } from "../../base/runtime/garbage-collector.js";
import { ProcessReadings } from "../../memory/readings.js";

/** The thread pauses for garbage of the first part of the container, if the process fills more than the second. */
const garbagePart = 1 / 32;
const residentPart = 2 / 3;

/** Returns a function to call after each change, and now and then during other work. `dataBytes`: about the memory of the data that is alive. */
export function threadCollector(containerBytes: number, dataBytes: () => number): () => void {
  // Of this thread's heap.
  const readings = new ProcessReadings("program");
  const otherBytes = (): number => readings.heapBytes() - dataBytes();
  /** The lowest reading since the last collection. */
  let lowestBytes = Number.POSITIVE_INFINITY;
  return () => {
    const bytes = otherBytes();
    lowestBytes = Math.min(lowestBytes, bytes);
    if (bytes - lowestBytes < garbagePart * containerBytes) return;
    if (readings.residentBytes() < residentPart * containerBytes) return;
    collectNow();
    lowestBytes = otherBytes();
  };
}
