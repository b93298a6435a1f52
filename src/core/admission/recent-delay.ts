/** How long a call takes once it has started. Calls are refused by this figure, so neither a cold start nor a few pauses of the host may raise it. */

const roundTrips = 5;

export class RecentDelay {
  /** The shortest delay of the last round trips. */
  ms = 0;
  private readonly delaysMs: number[] = new Array(roundTrips).fill(0);
  private endedMs = Number.NEGATIVE_INFINITY;

  /** Calls that overlap suffer the same pause, so they count as one round trip. */
  note(startedMs: number, nowMs: number): void {
    if (startedMs < this.endedMs) return;
    this.endedMs = nowMs;
    this.delaysMs.shift();
    this.delaysMs.push(nowMs - startedMs);
    this.ms = Math.min(...this.delaysMs);
  }
}
