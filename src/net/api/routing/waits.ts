import type { Clock } from "../../../core/ports/clock.js";

/** Calls that wait for a policy to change. */
export class WaitingCalls {
  private readonly ends = new Set<() => void>();

  constructor(private readonly clock: Pick<Clock, "after">) {}

  /** Resolves after `ms`, or at the next `release`. */
  atMost(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        cancel();
        this.ends.delete(end);
        resolve();
      };
      const cancel = this.clock.after(ms, end);
      this.ends.add(end);
    });
  }

  release(): void {
    for (const end of [...this.ends]) end();
  }
}
