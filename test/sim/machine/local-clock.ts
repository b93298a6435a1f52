/**
 * The clock of one process. It drifts, its wall clock can jump, and it continues while the process is paused. While the machine is
 * suspended, only its wall clock goes on.
 */
import type { Clock } from "../../../src/core/ports/clock.js";
import type { Owner, Scheduler } from "../scheduler.js";

/** Slowest and fastest rate of a clock, in local seconds per true second. Real clocks are far more exact. */
export const clockRates = { slowest: 0.85, fastest: 1.15 } as const;

/** A timer that is early by less, ms, had a clock with another rate. */
const suspendedMsMin = 20;

/** The clock of one machine. The nemesis changes its rate and its wall clock. */
export class MachineClock {
  /** Time of the steady clock at `sinceUs`. */
  private baseMs = 0;
  private sinceUs = 0;

  constructor(
    /** Local seconds per true second. */
    private rate: number,
    /** Time of the wall clock at virtual time 0, in ms. */
    public wallMs: number,
  ) {}

  /** The time of the steady clock, which drifts but never jumps. */
  steadyMs(nowUs: number): number {
    return this.baseMs + (Math.max(0, nowUs - this.sinceUs) / 1_000) * this.rate;
  }

  changeRate(rate: number, nowUs: number): void {
    this.suspend(nowUs, Math.max(nowUs, this.sinceUs));
    this.rate = rate;
  }

  /** The steady clock stands still until `untilUs`. */
  suspend(nowUs: number, untilUs: number): void {
    this.baseMs = this.steadyMs(nowUs);
    this.sinceUs = untilUs;
  }

  isSuspended(nowUs: number): boolean {
    return nowUs < this.sinceUs;
  }

  /** It goes on now, if it stands still. */
  resume(nowUs: number): void {
    this.sinceUs = Math.min(this.sinceUs, nowUs);
  }

  /** Converts local ms to true µs at the current rate. Rounded up, so that no timer fires early. */
  trueUs(localMs: number): number {
    return Math.ceil((localMs * 1_000) / this.rate);
  }
}

export class LocalClock implements Clock {
  private readonly startedMs: number;

  constructor(
    private readonly scheduler: Scheduler,
    private readonly owner: Owner,
    private readonly machine: MachineClock,
  ) {
    this.startedMs = machine.steadyMs(scheduler.nowUs);
  }

  nowMs(): number {
    return Math.floor(this.machine.wallMs + this.scheduler.nowUs / 1_000);
  }

  monotonicMs(): number {
    return this.machine.steadyMs(this.scheduler.nowUs) - this.startedMs;
  }

  every(intervalMs: number, fire: () => void): () => void {
    let stopped = false;
    const next = (): void => {
      if (stopped) return;
      fire();
      this.wait(intervalMs, next);
    };
    this.wait(intervalMs, next);
    return () => {
      stopped = true;
    };
  }

  after(delayMs: number, fire: () => void): () => void {
    let stopped = false;
    this.wait(delayMs, () => {
      if (!stopped) fire();
    });
    return () => {
      stopped = true;
    };
  }

  private wait(localMs: number, action: () => void): void {
    const dueMs = this.monotonicMs() + localMs;
    this.scheduler.after(this.machine.trueUs(localMs), this.owner, () => {
      // The clock has stood still meanwhile.
      const leftMs = dueMs - this.monotonicMs();
      if (leftMs > suspendedMsMin) this.wait(leftMs, action);
      else action();
    });
  }
}
