/** The rows of watches and leases: events and keep-alives on open streams, and the memory of a watch or lease. */

import type { Target } from "../report/metrics.js";
import type { RowBase } from "./row.js";

/** Events or keep-alives on open streams. */
export interface StreamRow extends RowBase {
  readonly kind: "stream";
  readonly workload: "watch" | "watch-all" | "keep-alive";
  /** Clients that put, or that keep a lease alive. */
  readonly clients: number;
  /** Connections of the streams. The clients that put have others. */
  readonly connections: number;
  readonly streams: number;
  readonly watches: number;
  /** Number of puts; 0: the run ends by time. */
  readonly requests: number;
}

/** Memory of one idle watch or lease. Watches are on 100 streams, each with its own key. */
export interface HoldRow extends RowBase {
  readonly kind: "hold";
  readonly holds: "watches" | "leases" | "leasesWithKeys";
  readonly count: number;
}

function atLeast(bound: number): Target {
  return { metric: "throughput", bound };
}

const common = { kind: "stream", connections: 10, streams: 10, watches: 100 } as const;

/**
 * `watch` and `watch-all` watch one key. With `watch-all` the next put waits until all watches have the event, and the latency
 * is that of the last one.
 */
export const streamRows: readonly StreamRow[] = [
  {
    ...{ ...common, workload: "watch", clients: 10, requests: 2_000 },
    id: "watch-10x100",
    title: "events to 1,000 watches of one key",
    targets: [atLeast(1.5)],
  },
  {
    ...{ ...common, workload: "watch-all", clients: 1, streams: 100, requests: 100 },
    id: "watch-key-10k",
    title: "events to 10,000 watches of one key, one put at a time",
    targets: [atLeast(1), { metric: "p50", bound: 1 }],
  },
  {
    ...{ ...common, workload: "keep-alive", clients: 100, watches: 0, requests: 0 },
    id: "keep-alive-100c",
    title: "keep-alives of 100 leases",
    targets: [atLeast(2)],
  },
  {
    ...{ ...common, workload: "keep-alive", clients: 1_000, connections: 100, watches: 0, requests: 0 },
    id: "keep-alive-1000c",
    title: "keep-alives of 1,000 leases",
    targets: [atLeast(2)],
  },
];

const holdTargets: readonly Target[] = [{ metric: "perItem", bound: 1 }];

export const holdRows: readonly HoldRow[] = [
  ...([10_000, 100_000] as const).map(
    (count): HoldRow => ({
      ...{ kind: "hold", holds: "watches", count, targets: holdTargets },
      id: `memory-watch-${count / 1_000}k`,
      title: `memory of a watch, of ${count.toLocaleString("en")}`,
    }),
  ),
  {
    ...{ kind: "hold", holds: "leases", count: 100_000, targets: holdTargets },
    id: "memory-lease-100k",
    title: "memory of a lease, of 100,000",
  },
  {
    ...{ kind: "hold", holds: "leasesWithKeys", count: 100_000, targets: holdTargets },
    id: "memory-lease-key-100k",
    title: "memory of a lease with a key, of 100,000",
  },
];
