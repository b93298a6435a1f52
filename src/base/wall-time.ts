/**
 * Translates times of the monotonic clock. `performance.timeOrigin` does it too, but it stays when the wall clock is corrected, and
 * `Date.now` has no fractions of a millisecond.
 */
interface Clocks {
  nowMs(): number;
  monotonicMs(): number;
}

export class WallTime {
  private offsetMs = Number.NaN;

  /** `toleranceMs`: a smaller difference between both clocks is none, so that times stay in their order. */
  constructor(
    private readonly toleranceMs: number,
    private readonly clock: Clocks = { nowMs: () => Date.now(), monotonicMs: () => performance.now() },
  ) {}

  /**
   * Milliseconds since 1970 when the monotonic clock was 0. Another value only after a correction of the wall clock, or after the machine
   * was suspended.
   */
  originMs(): number {
    const offsetMs = this.measure();
    if (this.isCurrent(offsetMs)) return this.offsetMs;
    // A thread that is preempted between the two clocks measures too little.
    const confirmedMs = Math.max(offsetMs, this.measure());
    if (!this.isCurrent(confirmedMs)) this.offsetMs = confirmedMs;
    return this.offsetMs;
  }

  private measure(): number {
    return this.clock.nowMs() - this.clock.monotonicMs();
  }

  private isCurrent(offsetMs: number): boolean {
    return Math.abs(offsetMs - this.offsetMs) <= this.toleranceMs;
  }
}
