/** What the rows of all kinds have, and the rows for load. */

import type { Network } from "../harness/servers.js";
import type { Target } from "../report/metrics.js";

export interface RowBase {
  /** Chosen by `--only`. */
  readonly id: string;
  readonly title: string;
  readonly targets: readonly Target[];
}

/** The keys that `fill` writes. */
export interface FillPlan {
  readonly keys: number;
  readonly from?: number;
  readonly valueBytes?: number;
}

/** Requests by closed-loop clients. */
export interface LoadRow extends RowBase, Network {
  readonly kind: "load";
  readonly members: 1 | 3;
  readonly workload: string;
  readonly clients: number;
  readonly connections: number;
  /** Writes end after this number, so that both servers store the same amount. 0: the run ends by time, as for reads. */
  readonly requests: number;
  readonly valueBytes: number;
  /** Keys that are written before, and then written or read. */
  readonly keys: number;
  /** Keys in an answer, for pages. */
  readonly limit: number;
  /** Half of the requests a second that the slower server can do. Absent: as many as possible. */
  readonly rate?: "half";
}
