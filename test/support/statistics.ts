/** Medians, percentiles, ratios and targets. */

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

/** All metrics of the benchmark, with their unit and direction. */
export const metrics = {
  throughput: { unit: "/s", better: "more" },
  p50: { unit: "ms", better: "less" },
  p99: { unit: "ms", better: "less" },
  /** CPU time of all members for one request, user and kernel. */
  serverCpu: { unit: "µs", better: "less" },
  /** CPU time of the load generator for one request. It shares the machine with the servers. */
  generatorCpu: { unit: "µs", better: "less" },
  restart: { unit: "ms", better: "less" },
  resident: { unit: "MB", better: "less" },
  /** Of a command of the operator. */
  duration: { unit: "ms", better: "less" },
  /** Highest resident memory during a command: that of the command, and of the member if it takes part. */
  peak: { unit: "MB", better: "less" },
  /** The longest wait of a put during a command. */
  longest: { unit: "ms", better: "less" },
  /** The same of a linearizable get, and of a keep-alive. */
  longestGet: { unit: "ms", better: "less" },
  longestKeepAlive: { unit: "ms", better: "less" },
  /** Resident memory of one watch or lease. */
  perItem: { unit: "B", better: "less" },
  /** Bytes that the members write to disk for each byte of a value that is put. */
  written: { unit: "B", better: "less" },
  /** Requests a second with a token, in percent of those without. */
  withToken: { unit: "%", better: "more" },
  /** The longest time without a successful put while the leader ends. */
  leaderless: { unit: "ms", better: "less" },
  /** CPU time of all members, in percent of one core. */
  cpu: { unit: "%", better: "less" },
} as const;
export type Metric = keyof typeof metrics;

/** The ratio quorate / etcd to reach: at least `bound` if more is better, else at most `bound`. */
export interface Target {
  readonly metric: Metric;
  readonly bound: number;
  /** True: the bound is for quorate's own figure. */
  readonly absolute?: boolean;
}

/** Undefined if one of the servers was not measured. */
export function ratio(ours: number | undefined, theirs: number | undefined): number | undefined {
  if (ours === undefined || theirs === undefined || !(theirs > 0) || Number.isNaN(ours)) return undefined;
  return ours / theirs;
}

export function reaches(target: Target, value: number): boolean {
  return metrics[target.metric].better === "more" ? value >= target.bound : value <= target.bound;
}
