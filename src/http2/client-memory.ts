/** The one memory budget of this process. Members that share a process share it. */
import { limits, pressureParts } from "../base/limits.js";
import { MemoryBudget } from "../base/memory-budget.js";
import { processMemory } from "../base/process-memory.js";
import { collectInSteps, collectNow } from "../base/runtime/garbage-collector.js";

export const clientMemory = new MemoryBudget({
  ...processMemory,
  get containerBytes() {
    return processMemory.containerBytes;
  },
  collect(done) {
    const startedMs = performance.now();
    const ended = (): void => {
      const [tightPart] = pressureParts.container;
      if (processMemory.residentBytes() >= tightPart * processMemory.containerBytes)
        processMemory.returnFreePages?.();
      done(performance.now() - startedMs);
    };
    if (processMemory.heapBytes() > limits.collectedHeapBytesMax) return collectInSteps(ended);
    collectNow();
    ended();
  },
  nowMs: () => performance.now(),
});
