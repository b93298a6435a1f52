/**
 * Counts durations in buckets that are fine enough for percentiles: a result is at most an eighth too high or too low. The counts
 * only grow, so a reader subtracts older ones, and several readers do not disturb each other.
 *
 * Buckets count microseconds. Each doubling has four of them: 4, 5, 6, 7, then 8–9, 10–11, 12–13, 14–15, then 16–19 and so on.
 */
const longestUs = 2 ** 30;

export class DurationCounts {
  /** The number of durations in each bucket. */
  readonly counts: number[] = [];

  add(durationMs: number): void {
    const bucket = bucketOf(durationMs);
    while (this.counts.length <= bucket) this.counts.push(0);
    this.counts[bucket]!++;
  }
}

function bucketOf(durationMs: number): number {
  const us = Math.trunc(Math.min(durationMs * 1_000, longestUs));
  if (us < 4) return us;
  const doublings = 31 - Math.clz32(us);
  return 4 * (doublings - 1) + ((us >>> (doublings - 2)) & 3);
}

/** The lowest duration of a bucket. */
function startUs(bucket: number): number {
  return bucket < 4 ? bucket : (4 + (bucket & 3)) * 2 ** ((bucket >> 2) - 1);
}

export function countsSince(now: readonly number[], before: readonly number[]): readonly number[] {
  return now.map((count, bucket) => count - (before[bucket] ?? 0));
}

export function countOf(counts: readonly number[]): number {
  return counts.reduce((sum, count) => sum + count, 0);
}

/** The duration in ms that `share` of all do not exceed: 0.99 for p99. Undefined without any. */
export function percentileMs(counts: readonly number[], share: number): number | undefined {
  const wanted = share * countOf(counts);
  let before = 0;
  for (const [bucket, count] of counts.entries()) {
    if (count > 0 && before + count >= wanted) {
      const [start, end] = [startUs(bucket), startUs(bucket + 1)];
      return (start + ((wanted - before) / count) * (end - start)) / 1_000;
    }
    before += count;
  }
  return undefined;
}
