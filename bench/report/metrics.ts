/** What the benchmark measures, and the targets that compare the two servers. */

/** All metrics of the benchmark, with their unit and direction. */
export const metrics = {
  throughput: { unit: "/s", better: "more" },
  p50: { unit: "ms", better: "less" },
  p99: { unit: "ms", better: "less" },
  /** The number of requests on which p50 and p99 rest. */
  calls: { unit: "requests", better: "more" },
  /** CPU time of all members for one request, user and kernel. */
  serverCpu: { unit: "µs", better: "less" },
  /** CPU time of the load generator for one request. It shares the machine with the servers. */
  generatorCpu: { unit: "µs", better: "less" },
  restart: { unit: "ms", better: "less" },
  resident: { unit: "MB", better: "less" },
  /** Of a command of the operator, or of a list. */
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
