/** How many answers came in each second of a run, and how slow the slowest was. It stays when the operations are forgotten. */
import type { Timed } from "../workloads/workload.js";

export class Timeline {
  total = 0;
  /** Without the operations whose outcome is unknown. */
  answered = 0;
  /** By the second of performance.now at which the answer came. */
  private readonly seconds = new Map<number, { answers: number; slowestMs: number }>();

  constructor(operations: readonly Timed[] = []) {
    this.add(operations);
  }

  add(operations: readonly Timed[]): void {
    this.total += operations.length;
    for (const { startedMs, endedMs } of operations) {
      if (!Number.isFinite(endedMs)) continue;
      this.answered++;
      const second = Math.floor(endedMs / 1_000);
      const { answers, slowestMs } = this.at(second);
      this.seconds.set(second, {
        answers: answers + 1,
        slowestMs: Math.max(slowestMs, endedMs - startedMs),
      });
    }
  }

  at(second: number): { readonly answers: number; readonly slowestMs: number } {
    return this.seconds.get(second) ?? { answers: 0, slowestMs: 0 };
  }
}
