/** The figures that docs/reference/performance.md shows. */
import type { Metric } from "./metrics.js";
import type { RowResult } from "./results.js";

/** The bottleneck of a row. The document explains each word. */
type Limit =
  | "client"
  | "cores"
  | "disk"
  | "election"
  | "heartbeats"
  | "network"
  | "runtime"
  | "start-up"
  | "thread"
  | "wake-ups"
  | "warm-up";

export interface PublishedFigure {
  /** Of the row (rows.ts). */
  readonly id: string;
  readonly metric: Metric;
  readonly limit: Limit;
}

function figuresOf(id: string, limit: Limit, ...metrics: readonly Metric[]): readonly PublishedFigure[] {
  return metrics.map((metric) => ({ id, metric, limit }));
}

/** With fewer writes, a p99 is that of less than ten slow ones, and is not published. */
const p99WritesMin = 1_000;

/** The fewest writes on which a p99 of the row rests. 0 if they were not counted. */
export function writesOf({ samples }: RowResult): number {
  return Math.min(...(samples.ours?.calls ?? [0]), ...(samples.etcd?.calls ?? []));
}

export function hasEnoughWrites(row: RowResult, metric: Metric): boolean {
  return metric !== "p99" || writesOf(row) >= p99WritesMin;
}

/** The figures of the document, in its order. Their two runs, `--warm` and `--published`, must be short enough to repeat for each release. */
export const published: readonly PublishedFigure[] = [
  ...figuresOf("kubernetes-500n-first", "warm-up", "cpu", "p50", "p99"),
  ...figuresOf("kubernetes-500n-steady", "wake-ups", "cpu", "p50", "p99"),
  ...figuresOf("kubernetes-500n-lists", "cores", "p50", "p99", "duration"),
  ...figuresOf("kubernetes-5000n", "cores", "cpu", "p50", "p99"),
  ...figuresOf("hosts-1000", "wake-ups", "cpu", "p50"),
  { id: "rest-3m", metric: "cpu", limit: "heartbeats" },
  ...figuresOf("commit-tls-3m", "wake-ups", "cpu", "p50"),
  ...figuresOf("commit-tls-3m-first", "warm-up", "cpu", "p50"),
  ...figuresOf("commit-kubernetes", "wake-ups", "cpu", "p50"),
  ...figuresOf("commit-cloud", "network", "cpu", "p50"),
  { id: "commit-tls-5m", metric: "p50", limit: "wake-ups" },
  { id: "put-tls-3m-100c", metric: "throughput", limit: "cores" },
  { id: "get-tls-3m-100c", metric: "throughput", limit: "cores" },
  { id: "put-1m-1c", metric: "p50", limit: "disk" },
  { id: "put-1m-100c", metric: "throughput", limit: "thread" },
  { id: "put-1m-100c", metric: "serverCpu", limit: "thread" },
  { id: "get-1m-100c", metric: "throughput", limit: "client" },
  { id: "put-4kb", metric: "throughput", limit: "disk" },
  { id: "put-100kb", metric: "throughput", limit: "disk" },
  { id: "get-100kb", metric: "throughput", limit: "client" },
  { id: "watch-10x100", metric: "throughput", limit: "client" },
  { id: "keep-alive-1000c", metric: "throughput", limit: "client" },
  { id: "commit-2ms-follower", metric: "p50", limit: "network" },
  { id: "commit-20ms-follower", metric: "p50", limit: "network" },
  { id: "commit-20ms-leader", metric: "p50", limit: "network" },
  { id: "leaderless-sigkill", metric: "leaderless", limit: "election" },
  { id: "resident-empty", metric: "resident", limit: "runtime" },
  { id: "resident-200k-filled", metric: "resident", limit: "runtime" },
  { id: "restart-200k", metric: "restart", limit: "start-up" },
];
