/** The owner of the event loop: it decides whose work runs in a turn. See README.md. */

import type { Origin } from "./client.js";
import { loopFigures } from "./figures.js";
import { Handshakes } from "./handshakes.js";
import type { LoopPort, LoopReadings, LoopSource } from "./port.js";
import { Rests } from "./rests.js";
import { Samples } from "./samples.js";
import { SlowReads } from "./slow-reads.js";
import { TimeShare, type WorkQueue } from "./time-share.js";

const atOnce = Promise.resolve();

export class Loop implements LoopPort {
  readonly readings: LoopReadings;
  readonly samples: Samples;
  readonly handshakes: Handshakes;
  readonly reads = new SlowReads();
  /** Open streams have a queue apart from new requests, so that no number of lists costs a lease, or holds back their answers. */
  private readonly calls: TimeShare;
  /** The member's own long work has a queue apart from that of clients, because writes wait for its flushes. */
  private readonly slices: TimeShare;
  private backlogMs = Number.NEGATIVE_INFINITY;
  private readonly rests: Rests;
  private areWritesInFlight = false;
  /** The time that requests may still take in this turn, while `calls` is open. */
  private leftMs = 0;

  constructor(private readonly source: LoopSource) {
    const { slicesPart, stepMs, waitingMsMax } = loopFigures;
    this.readings = source;
    this.samples = new Samples(source);
    this.handshakes = new Handshakes(source);
    this.rests = new Rests(source);
    this.slices = new TimeShare(
      { partOfOthers: slicesPart, msMin: source.sliceMs, msMax: stepMs },
      source,
      () => this.afterSlices(),
    );
    this.calls = new TimeShare({ partOfOthers: 1, msMin: stepMs, msMax: waitingMsMax }, source, (leftMs) => {
      this.leftMs = Math.min(leftMs, stepMs);
      if (this.calls.size > 0) this.backlogMs = source.nowMs();
      return source.nextTurn();
    });
  }

  readonly nextStep = (origin?: Origin): Promise<void> => {
    const { slices, source } = this;
    const { runningSinceMs } = slices;
    if (runningSinceMs !== undefined && source.nowMs() - runningSinceMs < source.sliceMs) return atOnce;
    const [own, clients] = slices.queues;
    slices.open();
    if (origin !== undefined) this.rests.end();
    return new Promise((resume) => (origin === undefined ? own : clients).push(origin, resume, 0));
  };

  /** Begins a request that may take a whole step: at once while this turn has time for such requests, and otherwise in its client's order. */
  begin<Result>(origin: Origin, work: () => Result): Result | Promise<Awaited<Result>> {
    const { calls, source } = this;
    this.openCalls();
    if (this.hasTime) {
      const startedMs = source.nowMs();
      try {
        return work();
      } finally {
        this.leftMs -= source.nowMs() - startedMs;
      }
    }
    const turn = new Promise<void>((resume) => this.requests.push(origin, resume, calls.lastMs));
    return turn.then(work) as Promise<Awaited<Result>>;
  }

  nextShare(origin: Origin | undefined): Promise<void> {
    const [streams] = this.calls.queues;
    this.openCalls();
    // Its cost is charged afterwards. That of another stream is no estimate: a send takes as long as thousands of keep-alives.
    return new Promise((resume) => streams.push(origin, resume, 0));
  }

  noteWrites(areInFlight: boolean): void {
    this.areWritesInFlight = areInFlight;
  }

  get isOverloaded(): boolean {
    return this.source.nowMs() - this.backlogMs < loopFigures.overloadedMs;
  }

  /** True if `begin` would not wait. */
  get hasTime(): boolean {
    return !this.calls.isOpen || (this.requests.size === 0 && this.leftMs > 0);
  }

  private get requests(): WorkQueue {
    return this.calls.queues[1];
  }

  /** Only the member's own work sleeps, and never while that of a client waits. */
  private afterSlices(): Promise<void> {
    const [own, clients] = this.slices.queues;
    const givesWay = this.areWritesInFlight && own.size > 0 && clients.size === 0;
    return givesWay ? this.rests.take() : this.source.nextTurn();
  }

  private openCalls(): void {
    if (!this.calls.isOpen) this.leftMs = loopFigures.stepMs;
    this.calls.open();
  }
}
