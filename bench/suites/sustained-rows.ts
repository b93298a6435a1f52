/** The rows of `--warm`: consecutive minutes of one cluster under Kubernetes' load. */

import type { RowBase } from "./row.js";
import { atMost } from "./steady-rows.js";

export interface SustainedRow extends RowBase {
  readonly kind: "sustained";
  /** The first and the last minute of the load that the row counts. The load begins with minute 1. */
  readonly minutes: readonly [first: number, last: number];
  /** Meanwhile, a client lists all pods again and again, in pages of this size. */
  readonly pageKeys?: number;
}

/** In the order of their minutes. V8 compiles a member's code during the first three. */
export const sustainedRows: readonly SustainedRow[] = [
  {
    ...{ kind: "sustained", id: "kubernetes-500n-first", minutes: [1, 2] },
    title: "Kubernetes, 500 nodes, 3 members with TLS, first two minutes",
    targets: [],
  },
  {
    ...{ kind: "sustained", id: "kubernetes-500n-steady", minutes: [4, 6] },
    title: "Kubernetes, 500 nodes, 3 members with TLS, steady state",
    targets: atMost(1, "cpu", "p50", "p99"),
  },
  {
    // The page size is the default of kubectl and client-go.
    ...{ kind: "sustained", id: "kubernetes-500n-lists", minutes: [7, 8], pageKeys: 500 },
    title: "Kubernetes, 500 nodes, 3 members with TLS, beside paged lists",
    targets: atMost(0.8, "p99"),
  },
];
