/** The owner of the event loop: it decides whose work runs in a turn. See README.md. */

import type { Origin } from "./client.js";
import { FairQueue } from "./fair-queue.js";
import { loopFigures } from "./figures.js";
import { Handshakes } from "./handshakes.js";
import type { LoopPort, LoopReadings, LoopSource } from "./port.js";
import { SlowReads } from "./slow-reads.js";

export class Loop implements LoopPort {
  readonly readings: LoopReadings;
  readonly handshakes: Handshakes;
  readonly reads = new SlowReads();
  private readonly steps = new FairQueue<() => void>();
  private readonly requests = new FairQueue<() => void>();
  /** The time that requests may still take in this turn. Undefined while none has come since a turn with time to spare. */
  private leftMs: number | undefined;
  /** What the last request that had to wait has taken. */
  private lastMs: number = loopFigures.stepMs;

  constructor(private readonly source: LoopSource) {
    this.readings = source;
    this.handshakes = new Handshakes(source);
  }

  nextStep(origin: Origin | undefined): Promise<void> {
    return new Promise((resume) => {
      this.steps.push(origin, resume);
      if (this.steps.size === 1) void this.resumeSteps();
    });
  }

  /** Begins a request that may take a whole step: at once while this turn has time for such requests, and otherwise in its client's order. */
  begin<Result>(origin: Origin, work: () => Result): Result | Promise<Awaited<Result>> {
    const { requests, source } = this;
    if (this.leftMs === undefined) void this.serveRequests();
    if (this.hasTime) {
      const startedMs = source.nowMs();
      try {
        return work();
      } finally {
        this.leftMs! -= source.nowMs() - startedMs;
      }
    }
    return new Promise((resolve, reject) => {
      const run = (): void => {
        try {
          resolve(work() as Awaited<Result>);
        } catch (error) {
          reject(error);
        }
      };
      requests.push(origin, run, this.lastMs);
    });
  }

  /** True if `begin` would not wait. */
  get hasTime(): boolean {
    return this.requests.size === 0 && (this.leftMs === undefined || this.leftMs > 0);
  }

  private async resumeSteps(): Promise<void> {
    const { steps, source } = this;
    do {
      await source.nextTurn();
      steps.shift()!();
    } while (steps.size > 0);
  }

  private async serveRequests(): Promise<void> {
    const { requests, source } = this;
    this.leftMs = loopFigures.stepMs;
    for (let nowMs = source.nowMs(); ; ) {
      const endedMs = nowMs;
      await source.nextTurn();
      nowMs = source.nowMs();
      if (requests.next() === undefined) break;
      // Requests that wait get as much time as all other work had, so long turns do not starve them.
      const untilMs = nowMs + Math.max(loopFigures.stepMs, nowMs - endedMs);
      for (let link = requests.next(); link !== undefined && nowMs < untilMs; link = requests.next()) {
        const startedMs = nowMs;
        requests.take(link);
        link.item();
        nowMs = source.nowMs();
        // A longer time is a pause of the process, which the client has not caused.
        this.lastMs = Math.min(nowMs - startedMs, loopFigures.stepMs);
        requests.charge(link.flow, this.lastMs);
      }
      this.leftMs = Math.min(untilMs - nowMs, loopFigures.stepMs);
    }
    this.leftMs = undefined;
  }
}
