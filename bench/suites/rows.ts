/** The rows of the table, with their targets. */

import type { Target } from "../report/metrics.js";
import { commitRows } from "./commit-rows.js";
import { type HeavyRow, heavyRows } from "./heavy-rows.js";
import { type LargeRow, largeRows, type PhaseRow, phaseRows } from "./large-rows.js";
import { ordinaryRows } from "./ordinary-rows.js";
import { type ProductionRow, productionLoadRows, productionRows } from "./production-rows.js";
import type { LoadRow, RowBase } from "./row.js";
import { restRow, type SteadyRow, steadyRows } from "./steady-rows.js";
import { type HoldRow, holdRows, type StreamRow, streamRows } from "./stream-rows.js";
import { type SustainedRow, sustainedRows } from "./sustained-rows.js";

/** A measurement of one member that stores many keys. */
export interface StoreRow extends RowBase {
  readonly kind: "read" | "restart" | "resident";
  readonly keys: 0 | 200_000 | 1_000_000;
  readonly workload: string;
  readonly clients: number;
  readonly limit: number;
  /** Puts of new keys a second while pages are read. */
  readonly backgroundPuts: number;
  /** When memory is measured. */
  readonly moment: "filled" | "read" | "restarted" | "none";
  /** The first version of etcd that has the request. */
  readonly since: readonly [major: number, minor: number];
}

/** Requests with a token, compared with the same requests without authentication. */
export interface TokenRow extends RowBase {
  readonly kind: "token";
  readonly workload: "put" | "get";
}

/** A command of an operator on the store of the rows before. */
export interface OperationRow extends RowBase {
  readonly kind: "operation";
  readonly keys: StoreRow["keys"];
  readonly operation: "save" | "restore" | "defrag";
}

export type Row =
  | SustainedRow
  | SteadyRow
  | LoadRow
  | TokenRow
  | StreamRow
  | StoreRow
  | OperationRow
  | HoldRow
  | ProductionRow
  | HeavyRow
  | LargeRow
  | PhaseRow;

export const valueBytes = 256;
/** Keys that the load rows write and read. */
export const loadKeys = 10_000;

/** 100 clients share 10 connections, and 1,000 share 100, as in etcd's own benchmarks. */
const crowds = [
  { clients: 1, connections: 1, requests: 2_000 },
  { clients: 100, connections: 10, requests: 40_000 },
  { clients: 1_000, connections: 100, requests: 40_000 },
] as const;

function atLeast(bound: number): Target {
  return { metric: "throughput", bound };
}

function loadTargets(workload: string, members: number, clients: number): readonly Target[] {
  if (clients === 1) return workload === "put" && members === 1 ? [{ metric: "p50", bound: 0.7 }] : [];
  switch (workload) {
    case "put":
      return members === 1 ? [atLeast(2.5), { metric: "serverCpu", bound: 0.2 }] : [atLeast(2)];
    case "compare-and-put":
      return [atLeast(2)];
    default:
      return [atLeast(2.5)];
  }
}

const loadWorkloads: readonly {
  readonly workload: string;
  readonly title: string;
  readonly writes: boolean;
}[] = [
  { workload: "put", title: `put ${valueBytes} B`, writes: true },
  { workload: "get", title: "linearizable get", writes: false },
  { workload: "serializable-get", title: "serializable get", writes: false },
  { workload: "compare-and-put", title: "txn compare-and-put", writes: true },
];

function loadRows(): readonly LoadRow[] {
  const rows: LoadRow[] = [];
  for (const members of [1, 3] as const) {
    for (const { workload, title, writes } of loadWorkloads) {
      for (const crowd of crowds) {
        const { clients, connections } = crowd;
        const people = clients === 1 ? "1 client" : `${clients.toLocaleString("en")} clients`;
        rows.push({
          ...{ kind: "load", members, workload, clients, connections },
          id: `${workload}-${members}m-${clients}c`,
          title: `${title}, ${members} member${members === 1 ? "" : "s"}, ${people}`,
          requests: writes ? crowd.requests : 0,
          targets: loadTargets(workload, members, clients),
          ...{ valueBytes, keys: loadKeys, limit: 0 },
        });
      }
    }
  }
  return rows;
}

/** Pages after the first are read at the revision of the first page, while 50 new keys a second are put. */
function storeRows(keys: 200_000 | 1_000_000): readonly StoreRow[] {
  const many = keys.toLocaleString("en");
  const short = keys === 200_000 ? "200k" : "1m";
  const limit = keys === 200_000 ? 1_000 : 500;
  const pages = atLeast(keys === 200_000 ? 50 : 200);
  const common = { kind: "read", keys, clients: 8, limit: 0, backgroundPuts: 0, moment: "none" } as const;
  const restart: Target = { metric: "restart", bound: 0.5 };
  const resident: Target = { metric: "resident", bound: 0.8 };
  const memory = (moment: "filled" | "read" | "restarted", when: string): StoreRow => ({
    ...{ ...common, kind: "resident", workload: "", moment, since: [3, 0] },
    id: `resident-${short}-${moment}`,
    title: `memory, ${many} keys with values of ${valueBytes} B, ${when}`,
    targets: [resident],
  });
  const read = (workload: string, title: string, more: Partial<StoreRow>): StoreRow => ({
    ...{ ...common, workload, title, targets: [], since: [3, 0] },
    id: `${workload}-${short}`,
    ...more,
  });
  const wholeReads: readonly StoreRow[] = [
    read("count", `count of ${many} keys`, { targets: [atLeast(100)] }),
    read("full", `read of all ${many} keys`, { clients: 1, targets: [atLeast(1.5)] }),
    read("full-stream", `read of all ${many} keys by RangeStream`, {
      ...{ clients: 1, targets: [atLeast(1.5)], since: [3, 7] },
    }),
  ];
  return [
    memory("filled", "after the puts"),
    read("page", `page of ${limit.toLocaleString("en")} of ${many} keys`, { limit, targets: [pages] }),
    read("walk", `next page of ${limit.toLocaleString("en")} of ${many} keys, same revision`, {
      ...{ limit, targets: [pages], backgroundPuts: 50 },
    }),
    ...(keys === 200_000 ? wholeReads : wholeReads.slice(0, 1).map((row) => ({ ...row, targets: [] }))),
    ...(keys === 200_000 ? [{ ...memory("read", "after a read of all"), targets: [] }] : []),
    {
      ...{ ...common, kind: "restart", workload: "probe", since: [3, 0], targets: [restart] },
      id: `restart-${short}`,
      title: `restart until the first read, ${many} keys`,
    },
    memory("restarted", "after a restart"),
  ];
}

const emptyMemberRow: StoreRow = {
  ...{ kind: "resident", keys: 0, workload: "", clients: 0, limit: 0, backgroundPuts: 0, moment: "none" },
  ...{ id: "resident-empty", title: "memory, empty member", since: [3, 0], targets: [] },
};

/** Values as Kubernetes (1 to 20 KB) and configurations (up to a megabyte) have them. A page has a megabyte at most. */
const valueSizes = [
  { bytes: 1_000, name: "1 KB", keys: 10_000, puts: 20_000, limit: 500, putTarget: 1.5 },
  { bytes: 4_000, name: "4 KB", keys: 10_000, puts: 20_000, limit: 250, putTarget: 1.5 },
  { bytes: 10_000, name: "10 KB", keys: 5_000, puts: 10_000, limit: 100, putTarget: 1.5 },
  { bytes: 100_000, name: "100 KB", keys: 500, puts: 1_500, limit: 10, putTarget: 1 },
  { bytes: 1_400_000, name: "1.4 MB", keys: 50, puts: 120, limit: 0, putTarget: 1 },
] as const;

/** With fewer clients the batches are smaller, and the time of a sync counts more. */
const fewClientsTargets: Readonly<Record<string, number>> = { "4 KB": 1.3, "100 KB": 1.2 };

function valueRows(): readonly LoadRow[] {
  return valueSizes.flatMap(({ bytes, name, keys, puts, limit, putTarget }) => {
    const common = {
      kind: "load",
      members: 1,
      clients: 50,
      connections: 5,
      valueBytes: bytes,
      keys,
    } as const;
    const id = name.replace(" ", "").toLowerCase();
    const put: LoadRow = {
      ...{
        ...common,
        workload: "put",
        requests: puts,
        limit: 0,
        id: `put-${id}`,
        title: `put ${name}, 1 member, 50 clients`,
      },
      // Below 10 KB, what is written for a request as such matters more than its value.
      targets: [
        atLeast(putTarget),
        ...(bytes < 10_000 ? [] : [{ metric: "written", bound: 2.5, absolute: true } as const]),
      ],
    };
    const fewTarget = fewClientsTargets[name];
    const few = {
      ...put,
      clients: 16,
      connections: 4,
      id: `put-${id}-16c`,
      title: `put ${name}, 16 clients`,
    };
    const allPuts = fewTarget === undefined ? [put] : [put, { ...few, targets: [atLeast(fewTarget)] }];
    const get: LoadRow = {
      ...{
        ...common,
        workload: "get",
        requests: 0,
        limit: 0,
        id: `get-${id}`,
        title: `get ${name}, 1 member, 50 clients`,
      },
      targets: [atLeast(1)],
    };
    const page: LoadRow = {
      ...{ ...get, workload: "page", limit, id: `list-${id}` },
      title: `list of ${limit} values of ${name}, 50 clients`,
    };
    return limit === 0 ? [...allPuts, get] : [...allPuts, get, page];
  });
}

const tokenRows = (["put", "get"] as const).map(
  (workload): TokenRow => ({
    ...{ kind: "token", workload, id: `${workload}-token` },
    title: `${workload} with a token, of the rate without, 100 clients`,
    targets: [{ metric: "withToken", bound: 95, absolute: true }],
  }),
);

/** Of a million keys. */
const operationRows: readonly OperationRow[] = [
  {
    ...{ kind: "operation", keys: 1_000_000, operation: "save", id: "snapshot-save-1m" },
    title: "snapshot save, 1,000,000 keys",
    targets: [],
  },
  {
    ...{ kind: "operation", keys: 1_000_000, operation: "restore", id: "snapshot-restore-1m" },
    title: "snapshot restore, 1,000,000 keys",
    targets: [],
  },
  {
    ...{ kind: "operation", keys: 1_000_000, operation: "defrag", id: "defrag-1m" },
    title: "puts during defrag, 1,000,000 keys",
    // No request may wait longer for it.
    targets: [{ metric: "longest", bound: 50, absolute: true }],
  },
];

export const rows: readonly Row[] = [
  ...sustainedRows,
  ...steadyRows,
  restRow(1),
  ...commitRows,
  ...ordinaryRows,
  ...loadRows(),
  ...tokenRows,
  ...productionLoadRows,
  ...valueRows(),
  ...streamRows,
  emptyMemberRow,
  ...storeRows(200_000),
  ...storeRows(1_000_000),
  ...operationRows,
  ...holdRows,
  ...productionRows,
  ...heavyRows,
  ...largeRows,
  ...phaseRows,
];
