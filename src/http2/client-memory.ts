/** The one memory budget of this process. Members that share a process share it. */
import { limits, pressureParts } from "../base/limits.js";
import { MemoryBudget, MemoryUse } from "../base/memory-budget.js";
import { processMemory } from "../base/process-memory.js";
import { collectInSteps, collectNow } from "../base/runtime/garbage-collector.js";
import { http2Limits } from "./limits.js";

export const clientMemory: MemoryBudget = new MemoryBudget({
  ...processMemory,
  get containerBytes() {
    return processMemory.containerBytes;
  },
  residentBytes() {
    const connections = clientMemory.bytesByUse[MemoryUse.Connections]! / http2Limits.connectionBytes;
    return processMemory.residentBytes() + connections * http2Limits.socketKernelBytes;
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

processMemory.noteGarbage = (bytes) => clientMemory.note(bytes);
