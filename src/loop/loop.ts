/** The owner of the event loop: it decides whose work runs in a turn. See README.md. */

import type { Origin } from "./client.js";
import { FairQueue } from "./fair-queue.js";
import { loopFigures } from "./figures.js";
import { Handshakes } from "./handshakes.js";
import type { LoopPort, LoopReadings, LoopSource } from "./port.js";
import { Samples } from "./samples.js";
import { SlowReads } from "./slow-reads.js";

export class Loop implements LoopPort {
  readonly readings: LoopReadings;
  readonly samples: Samples;
  readonly handshakes: Handshakes;
  readonly reads = new SlowReads();
  private readonly steps = new FairQueue<() => void>();
  private readonly requests = new FairQueue<() => void>();
  /** Open streams have a queue of their own, so that no number of lists costs a lease, or holds back the answers that they have made. */
  private readonly streams = new FairQueue<() => void>();
  private backlogMs = Number.NEGATIVE_INFINITY;
  /** The time that requests may still take in this turn. Undefined while none has come since a turn with time to spare. */
  private leftMs: number | undefined;
  /** What the last request that had to wait has taken. */
  private lastMs: number = loopFigures.stepMs;

  constructor(private readonly source: LoopSource) {
    this.readings = source;
    this.samples = new Samples(source);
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

  nextShare(origin: Origin | undefined): Promise<void> {
    if (this.leftMs === undefined) void this.serveRequests();
    // Its cost is charged afterwards. That of another stream is no estimate: a send takes as long as thousands of keep-alives.
    return new Promise((resume) => this.streams.push(origin, resume, 0));
  }

  get isOverloaded(): boolean {
    return this.source.nowMs() - this.backlogMs < loopFigures.overloadedMs;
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
    const { requests, streams, source } = this;
    this.leftMs = loopFigures.stepMs;
    // The time that requests have had more than streams. Alternating would not do: a list takes as long as thousands of idle streams.
    let owedMs = 0;
    for (let endedMs = source.nowMs(); ; endedMs = source.nowMs()) {
      await source.nextTurn();
      if (requests.next() === undefined && streams.next() === undefined) break;
      const nowMs = source.nowMs();
      // Work that waits gets as much time as all other work had, so long turns do not starve it.
      const untilMs =
        nowMs + Math.min(Math.max(loopFigures.stepMs, nowMs - endedMs), loopFigures.waitingMsMax);
      while (requests.size + streams.size > 0 && source.nowMs() < untilMs) {
        if (requests.size === 0 || streams.size === 0) owedMs = 0;
        const isStream = streams.size > 0 && owedMs >= 0;
        await this.serveNext(isStream ? streams : requests);
        owedMs += isStream ? -this.lastMs : this.lastMs;
      }
      this.leftMs = Math.min(untilMs - source.nowMs(), loopFigures.stepMs);
      if (requests.size + streams.size > 0) this.backlogMs = source.nowMs();
    }
    this.leftMs = undefined;
  }

  private async serveNext(queue: FairQueue<() => void>): Promise<void> {
    const { source } = this;
    const startedMs = source.nowMs();
    const link = queue.next()!;
    queue.take(link);
    link.item();
    // Its answer is sent, and counts in memory, before the next one is made.
    await source.settled();
    // A longer time is a pause of the process, which the client has not caused.
    this.lastMs = Math.min(source.nowMs() - startedMs, loopFigures.stepMs);
    queue.charge(link.flow, this.lastMs);
  }
}
