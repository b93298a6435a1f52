/** Rows of small requests beside one heavy request, with three members. */

import type { Target } from "../report/metrics.js";
import type { RowBase } from "./row.js";

/** The longest wait of small gets, puts and keep-alives while the heavy request runs. */
export interface HeavyRow extends RowBase {
  readonly kind: "heavy";
  readonly request: "delete" | "read-and-put" | "read" | "revoke" | "compact";
  /** Keys that the request deletes, reads or drops. */
  readonly keys: number;
}

const targets: readonly Target[] = [
  { metric: "longestGet", bound: 50, absolute: true },
  { metric: "longestKeepAlive", bound: 50, absolute: true },
];

function row(request: HeavyRow["request"], keys: number, title: string): HeavyRow {
  return { kind: "heavy", request, keys, id: `beside-${request}`, title: `beside ${title}`, targets };
}

export const heavyRows: readonly HeavyRow[] = [
  row("delete", 300_000, "a delete of 300,000 keys"),
  row("read-and-put", 100_000, "a transaction that reads 100,000 keys and writes one"),
  row("read", 100_000, "a transaction that reads 100,000 keys"),
  row("revoke", 300_000, "the end of a lease with 300,000 keys"),
  row("compact", 300_000, "a compaction that drops 300,000 keys"),
];
