/** Medians, percentiles and confidence intervals. */

/** The middle value, or the mean of the two in the middle. NaN for an empty list. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((left, right) => left - right);
  const middle = Math.floor(sorted.length / 2);
  if (sorted.length % 2 === 1) return sorted[middle]!;
  return (sorted[middle - 1]! + sorted[middle]!) / 2;
}

/** The number of requests with a latency above the previous bucket's `upper` and up to this one. Buckets are in rising order. */
export type LatencyBucket = readonly [upper: number, count: number];

export function countOf(buckets: readonly LatencyBucket[]): number {
  return sum(buckets.map(([, count]) => count));
}

/** The latency that the given share of all requests does not exceed (0.99: all but one of a hundred). */
export function percentile(buckets: readonly LatencyBucket[], share: number): number {
  const wanted = Math.max(1, Math.ceil(countOf(buckets) * share));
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

export interface Interval {
  readonly value: number;
  readonly low: number;
  readonly high: number;
}

/** NaN for an empty list. */
export function geometricMean(values: readonly number[]): number {
  return Math.exp(sum(values.map(Math.log)) / values.length);
}

/** The geometric mean of independent ratios, with Student's confidence interval. One ratio rules nothing out. */
export function ratioInterval(ratios: readonly number[], confidence: number): Interval {
  const logs = ratios.map(Math.log);
  const count = logs.length;
  const mean = sum(logs) / count;
  const error = Math.sqrt(sum(logs.map((log) => (log - mean) ** 2)) / (count - 1) / count);
  const margin = count < 2 ? Infinity : studentBound(count - 1, confidence) * error;
  return { value: Math.exp(mean), low: Math.exp(mean - margin), high: Math.exp(mean + margin) };
}

/**
 * The t that this share of Student's distribution does not exceed in size. With t = √freedom × tan(angle), the density of the angle is
 * proportional to cos(angle)^(freedom − 1).
 */
function studentBound(freedom: number, share: number): number {
  const wanted = share * cosineIntegral(freedom - 1, Math.PI / 2);
  let angle = 0;
  for (let step = Math.PI / 4; step > 1e-9; step /= 2)
    if (cosineIntegral(freedom - 1, angle + step) < wanted) angle += step;
  return Math.sqrt(freedom) * Math.tan(angle);
}

/** Of cos^power from 0 to `angle`. */
function cosineIntegral(power: number, angle: number): number {
  if (power === 0) return angle;
  const rest = power === 1 ? 0 : (power - 1) * cosineIntegral(power - 2, angle);
  return (Math.cos(angle) ** (power - 1) * Math.sin(angle) + rest) / power;
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
