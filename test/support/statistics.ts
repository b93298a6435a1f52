/** Medians and percentiles. */

/** The middle value, or the mean of the two in the middle. NaN for an empty list. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((left, right) => left - right);
  const middle = Math.floor(sorted.length / 2);
  if (sorted.length % 2 === 1) return sorted[middle]!;
  return (sorted[middle - 1]! + sorted[middle]!) / 2;
}

/** The number of requests with a latency above the previous bucket's `upper` and up to this one. Buckets are in rising order. */
export type LatencyBucket = readonly [upper: number, count: number];

/** The latency that the given share of all requests does not exceed (0.99: all but one of a hundred). */
export function percentile(buckets: readonly LatencyBucket[], share: number): number {
  let total = 0;
  for (const [, count] of buckets) total += count;
  const wanted = Math.max(1, Math.ceil(total * share));
  let seen = 0;
  for (const [upper, count] of buckets) {
    seen += count;
    if (seen >= wanted) return upper;
  }
  return Number.NaN;
}

/** The same for single values in any order. */
export function percentileOf(values: readonly number[], share: number): number {
  const buckets = values.toSorted((left, right) => left - right).map((value): LatencyBucket => [value, 1]);
  return percentile(buckets, share);
}
