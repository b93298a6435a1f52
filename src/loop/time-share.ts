/**
 * A part of each turn, for the work in two queues. It grows with the other work of the turn, within bounds, so long turns starve
 * nobody. The queues get equal halves of it. Alternating would not do: a list takes as long as thousands of idle streams.
 */

import { FairQueue } from "./fair-queue.js";
import { loopFigures } from "./figures.js";
import type { LoopSource } from "./port.js";

export type WorkQueue = FairQueue<() => void>;

export class TimeShare {
  /** The first of them begins. */
  readonly queues: readonly [WorkQueue, WorkQueue] = [new FairQueue(), new FairQueue()];
  /** The time that the work which runs now has begun at. Undefined while none of this share runs. */
  runningSinceMs: number | undefined;
  /** What the last work has taken. */
  lastMs: number = loopFigures.stepMs;
  isOpen = false;

  constructor(
    private readonly bounds: {
      readonly partOfOthers: number;
      readonly msMin: number;
      readonly msMax: number;
    },
    private readonly source: LoopSource,
    /** Called after each turn with work, with the time that is left of it. Resolves in the next turn that may have work. */
    private readonly served: (leftMs: number) => Promise<void>,
  ) {}

  get size(): number {
    return this.queues[0].size + this.queues[1].size;
  }

  /** Serves the queues from the next turn on, until a turn finds them empty. */
  open(): void {
    if (!this.isOpen) void this.serve();
  }

  private async serve(): Promise<void> {
    const { source, bounds } = this;
    const [first, second] = this.queues;
    this.isOpen = true;
    // The time that the second queue has had more than the first.
    let owedMs = 0;
    let busyMs = source.nowMs() - source.idleMs();
    await source.nextTurn();
    while (first.next() !== undefined || second.next() !== undefined) {
      const nowMs = source.nowMs();
      const othersMs = nowMs - source.idleMs() - busyMs;
      const untilMs = nowMs + Math.min(Math.max(bounds.msMin, bounds.partOfOthers * othersMs), bounds.msMax);
      do {
        if (first.size === 0 || second.size === 0) owedMs = 0;
        const isFirst = first.size > 0 && owedMs >= 0;
        await this.serveNext(isFirst ? first : second);
        owedMs += isFirst ? -this.lastMs : this.lastMs;
      } while (this.size > 0 && source.nowMs() < untilMs);
      busyMs = source.nowMs() - source.idleMs();
      await this.served(untilMs - source.nowMs());
    }
    this.isOpen = false;
  }

  private async serveNext(queue: WorkQueue): Promise<void> {
    const { source } = this;
    const startedMs = source.nowMs();
    const link = queue.next()!;
    queue.take(link);
    this.runningSinceMs = startedMs;
    link.item();
    // Its answer is sent, and counts in memory, before the next one is made.
    await source.settled();
    this.runningSinceMs = undefined;
    // A longer time is a pause of the process, which the client has not caused.
    this.lastMs = Math.max(Math.min(source.nowMs() - startedMs, loopFigures.stepMs), loopFigures.costMsMin);
    queue.charge(link.flow, this.lastMs);
  }
}
