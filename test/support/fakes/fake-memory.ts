/** A process whose memory a test sets, with a budget on it. */

import type { CallContext } from "../../../src/http2/rpc.js";
import { MemoryBudget } from "../../../src/memory/budget.js";
import type { MemorySource } from "../../../src/memory/gauge.js";
import type { MemoryReadings } from "../../../src/memory/readings.js";
import { patientCall } from "./callers.js";

export class FakeMemory implements MemorySource {
  readonly containerBytes: number;
  /** In the heap, and outside of it. A collection frees the garbage. */
  live = { heap: 0, outside: 0 };
  garbageBytes = 0;
  timeMs = 0;
  collections = 0;
  measurements = 0;
  readonly budget: MemoryBudget;

  constructor(readonly heapLimitBytes: number) {
    this.containerBytes = 2 * heapLimitBytes;
    this.budget = new MemoryBudget(this);
  }

  heapBytes(): number {
    this.measurements++;
    return this.live.heap + this.garbageBytes;
  }

  residentBytes(): number {
    return this.live.heap + this.live.outside + this.garbageBytes;
  }

  collect(done: (pauseMs: number) => void): void {
    this.collections++;
    this.garbageBytes = 0;
    done(10);
  }

  readonly nowMs = (): number => this.timeMs;

  /** A call on a connection of its own. */
  call(account = this.budget.open(() => {})): CallContext {
    const call: CallContext = { ...patientCall, account, reserve: (bytes) => account.reserve(call, bytes) };
    return call;
  }
}

/** A container that a test resizes and fills. The heap is large and empty. */
export class FakeReadings implements MemoryReadings {
  readonly heapLimitBytes = 2 ** 32;
  systemBytes = 0;
  containerBytes = 0;
  availableBytes = 0;
  plannedBytes = 0;
  usedBytes = 0;

  constructor(public limitBytes: number) {
    this.refresh();
  }

  refresh(): void {
    this.systemBytes = this.containerBytes = this.availableBytes = this.plannedBytes = this.limitBytes;
  }

  heapBytes = (): number => 0;
  residentBytes = (): number => this.usedBytes;
}
