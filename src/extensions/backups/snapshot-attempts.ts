/** Spaces the snapshots that failures cause, because each reads the whole store. The wait doubles while they follow one another. */
import type { Clock } from "../../core/ports/clock.js";

const waitMsMax = 600_000;

export class SnapshotAttempts {
  /** True from the beginning of an attempt until it has succeeded. */
  hasFailed = false;
  private startedMs = Number.NEGATIVE_INFINITY;
  private waitMs = 0;

  constructor(
    private readonly firstWaitMs: number,
    private readonly clock: Pick<Clock, "monotonicMs">,
  ) {}

  /** Begins an attempt, or returns false if it is too early. `isScheduled`: false for a snapshot that only a gap in the log asks for. */
  tryToBegin({ isScheduled }: { readonly isScheduled: boolean }): boolean {
    const nowMs = this.clock.monotonicMs();
    const isRetry = (this.hasFailed || !isScheduled) && nowMs - this.startedMs < 2 * waitMsMax;
    if (isRetry && nowMs - this.startedMs < this.waitMs) return false;
    this.waitMs = isRetry ? Math.min(2 * this.waitMs, waitMsMax) : this.firstWaitMs;
    this.startedMs = nowMs;
    this.hasFailed = true;
    return true;
  }

  succeeded(): void {
    this.hasFailed = false;
  }

  /** The next attempt may begin at once. */
  forget(): void {
    this.startedMs = Number.NEGATIVE_INFINITY;
    this.hasFailed = false;
  }
}
