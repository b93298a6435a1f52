/** The rows of the gate, which users feel most. Starting and warming a cluster takes longer than measuring it, so rows share one. */

import type { Load } from "../harness/generator.js";
import type { FillPlan, LoadRow } from "../suites/row.js";
import { rows } from "../suites/rows.js";
import type { Setup, SteadyRow } from "../suites/steady-rows.js";
import type { StreamRow } from "../suites/stream-rows.js";

/** Clients that send as fast as they are answered. */
export interface FloodRow {
  readonly kind: "flood";
  readonly id: string;
  readonly setup: Setup;
  /** "new": the flood is the cluster's first load. */
  readonly state: "new" | "warm";
  readonly store: readonly FillPlan[];
  readonly load: Partial<Load>;
}

export type GateRow = SteadyRow | FloodRow;

/** Rows with equal setups, in the order in which a cluster serves them. Those that need a new or cold cluster come first. */
export type Series = readonly GateRow[];

function floodOf(row: LoadRow | StreamRow): FloodRow {
  const { id, workload, clients, connections } = row;
  const common = { kind: "flood", id, state: "warm" } as const;
  if (row.kind === "stream") {
    const load = { workload, clients, connections, streams: row.streams, watches: row.watches };
    return { ...common, setup: { members: 1 }, store: [], load };
  }
  const { members, keys, valueBytes, limit } = row;
  const load = { workload, clients, connections, keys, valueBytes, limit };
  return { ...common, setup: { members }, store: [{ keys, valueBytes }], load };
}

function rowOf(id: string): GateRow {
  const row = rows.find((each) => each.id === id);
  if (row?.kind === "steady") return row;
  if (row?.kind === "load" || row?.kind === "stream") return floodOf(row);
  throw new Error(`the gate cannot measure the row ${id}`);
}

/** A member that is saturated from its start. */
const firstFlood: FloodRow = {
  ...(rowOf("put-1m-100c") as FloodRow),
  ...{ id: "put-1m-100c-first", state: "new", store: [] },
};

const allSeries: readonly Series[] = [
  [
    ...["commit-tls-3m-first", "hosts-1000", "kubernetes-500n", "kubernetes-5000n"],
    ...["commit-tls-3m", "commit-kubernetes"],
  ].map(rowOf),
  [rowOf("commit-cloud")],
  [rowOf("commit-tls-5m")],
  ["rest-3m", "put-3m-100c", "get-3m-100c"].map(rowOf),
  [
    firstFlood,
    ...["put-1m-1c", "put-1m-100c", "get-1m-100c", "keep-alive-1000c", "watch-10x100"].map(rowOf),
    ...["put-4kb", "list-4kb", "put-100kb"].map(rowOf),
  ],
];

/** The series of the rows whose IDs match. */
export function gateSeries(isChosen: (row: GateRow) => boolean): readonly Series[] {
  const chosen = allSeries.map((series) => series.filter(isChosen)).filter((series) => series.length > 0);
  if (chosen.length === 0) throw new Error("no row of the gate matches the options");
  return chosen;
}
