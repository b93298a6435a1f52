/** Waits for the state of a member without polling: conditions are tested after each turn, and when a part reports a change. */
import type { Clock } from "../../core/ports/clock.js";

interface WaitLimits {
  readonly signal?: AbortSignal | undefined;
  readonly limitMs?: number;
}

interface Waiter {
  readonly test: () => boolean;
  readonly end: (isMet: boolean) => void;
}

export class Conditions {
  private readonly waiters = new Set<Waiter>();
  private isClosed = false;

  /** `onWaiters` is called after `hasWaiters` may have changed. */
  constructor(
    private readonly clock: Clock,
    private readonly onWaiters?: () => void,
  ) {}

  get hasWaiters(): boolean {
    return this.waiters.size > 0;
  }

  /** Resolves with true as soon as `test` holds; with false after `limitMs`, when `signal` aborts, and when the member stops. */
  until(test: () => boolean, { signal, limitMs = Number.POSITIVE_INFINITY }: WaitLimits): Promise<boolean> {
    if (test()) return Promise.resolve(true);
    if (this.isClosed || signal?.aborted === true) return Promise.resolve(false);
    return new Promise((resolve) => {
      const giveUp = (): void => waiter.end(false);
      const stopTimer = Number.isFinite(limitMs) ? this.clock.after(Math.max(0, limitMs), giveUp) : undefined;
      const waiter: Waiter = {
        test,
        end: (isMet) => {
          this.waiters.delete(waiter);
          this.onWaiters?.();
          signal?.removeEventListener("abort", giveUp);
          stopTimer?.();
          resolve(isMet);
        },
      };
      signal?.addEventListener("abort", giveUp);
      this.waiters.add(waiter);
      this.onWaiters?.();
    });
  }

  /** Resolves after `delayMs`, or earlier when `signal` aborts. */
  async sleep(delayMs: number, signal: AbortSignal): Promise<void> {
    await this.until(() => false, { signal, limitMs: delayMs });
  }

  check(): void {
    if (this.waiters.size === 0) return;
    for (const waiter of this.waiters) if (waiter.test()) waiter.end(true);
  }

  close(): void {
    this.isClosed = true;
    for (const waiter of this.waiters) waiter.end(false);
  }
}
