/** The one memory budget of this process. Members that share a process share it. */
import { limits, pressureParts } from "../base/limits.js";
import { hearMemoryNotes } from "../base/memory-notes.js";
import { processMemory } from "../base/process-memory.js";
import { collectInSteps, collectNow } from "../base/runtime/garbage-collector.js";
import { MemoryBudget, MemoryUse } from "../memory/budget.js";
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
    const [tightPart, fullPart] = pressureParts.container;
    const fills = (part: number): boolean =>
      processMemory.residentBytes() >= part * processMemory.containerBytes;
    // Values can be read again, so they go before any client is refused.
    if (fills(fullPart)) processMemory.emptyCache?.();
    const ended = (): void => {
      if (fills(tightPart)) processMemory.returnFreePages?.();
      done(performance.now() - startedMs);
    };
    if (processMemory.heapBytes() > limits.collectedHeapBytesMax) return collectInSteps(ended);
    collectNow();
    ended();
  },
  nowMs: () => performance.now(),
});

hearMemoryNotes((bytes) => clientMemory.note(bytes));
