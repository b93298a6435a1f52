/** Measures the rows of the table: requests under load, and a store of many keys. */

import { setTimeout as delay } from "node:timers/promises";
import { isAtLeast } from "../../test/support/processes/server-binary.js";
import {
  type Bench,
  type Clusters,
  fill,
  fillAll,
  loadOf,
  measureLoad,
  measureRow,
  startClusters,
  warm,
} from "../harness/measure.js";
import type { Launches } from "../harness/servers.js";
import { measureRestart, residentMb, roomyQuota } from "../harness/servers.js";
import { addFigures, newResult, type RowResult } from "../report/results.js";
import { measureHeavyRow } from "./heavy-suites.js";
import { measureLargeRows } from "./large-suites.js";
import { measureOperationRow } from "./operation-suites.js";
import { measurePhaseRows } from "./phase-suite.js";
import type { ProductionRow } from "./production-rows.js";
import { measureProductionRow } from "./production-suites.js";
import type { LoadRow } from "./row.js";
import type { OperationRow, Row, StoreRow, TokenRow } from "./rows.js";
import { measureSteadyRows } from "./steady-suite.js";
import type { StreamRow } from "./stream-rows.js";
import { measureHoldRow, measureStreamRow } from "./stream-suites.js";
import { measureSustainedRows } from "./sustained-suite.js";
import { measureTokens } from "./token-suite.js";

/** Wait after writes: the server finishes background work and returns free memory. */
const peaceMs = 4_000;
const readMs = { full: 3_000, quick: 700 } as const;
/** Long enough for the slowest request: etcd needs a third of a second for a page out of a million keys. */
const storeReadMs = { full: 4_000, quick: 1_500 } as const;
const writeMsMax = 40_000;
const quickRequests = 5_000;
/** Puts to a new cluster before its rows: V8 compiles the code of a member during its first ten seconds under load. */
const firstRequests = 60_000;
/** The same for large values. */
const firstBytes = 500e6;
/**
 * The puts before those. V8 optimises a function after some thousand calls, and much of a member's code runs once for each batch.
 * A flood has few batches, so that code would still be slow in the rows.
 */
export const smallBatches = { clients: 4, connections: 2, requests: 30_000, durationMs: 15_000 } as const;

/** Calls `finished` after each row. */
export async function measureRows(
  bench: Bench,
  launches: Launches,
  rows: readonly Row[],
  finished: (row: RowResult) => void,
): Promise<void> {
  const sustained = rows.filter((row) => row.kind === "sustained");
  if (sustained.length > 0) await measureSustainedRows(bench, launches, sustained, finished);
  const steady = rows.filter((row) => row.kind === "steady");
  await measureSteadyRows(bench, launches, steady, finished);
  // Rows that need the same store share it.
  const loads = rows.filter((row) => row.kind === "load");
  const storeOf = (row: LoadRow) => [row.members, row.keys, row.valueBytes, row.security, row.linkDelayMs];
  for (const group of grouped(loads, storeOf)) await measureLoads(bench, launches, group, finished);
  const streams = rows.filter((row): row is StreamRow => row.kind === "stream");
  if (streams.length > 0) {
    await using clusters = await startClusters(bench, launches, 1);
    for (const row of streams) finished(await measureStreamRow(bench, clusters, row));
  }
  const tokens = rows.filter((row): row is TokenRow => row.kind === "token");
  if (tokens.length > 0) await measureTokens(bench, launches, tokens, finished);
  const stores = rows.filter(isKeysRow);
  if (stores.length > 0) await measureStores(bench, launches, stores, finished);
  const large = rows.filter((row) => row.kind === "large");
  for (const group of grouped(large, (row) => [row.gigabytes, row.valueBytes]))
    await measureLargeRows(bench, launches, group, finished);
  const phases = rows.filter((row) => row.kind === "phase");
  for (const group of grouped(phases, (row) => [row.pods]))
    await measurePhaseRows(bench, launches, group, finished);
  for (const row of rows) {
    if (row.kind === "heavy") finished(await measureHeavyRow(bench, launches, row));
    if (row.kind === "hold") finished(await measureHoldRow(bench, launches, row));
    if (isProductionRow(row)) finished(await measureProductionRow(bench, launches, row));
  }
}

/** The rows with equal keys, in the order of their first row. */
function grouped<Item>(rows: readonly Item[], keyOf: (row: Item) => readonly unknown[]): readonly Item[][] {
  const keys = rows.map((row) => keyOf(row).join());
  return [...new Set(keys)].map((key) => rows.filter((_, at) => keys[at] === key));
}

function isProductionRow(row: Row): row is ProductionRow {
  return ["mix", "leaderless"].includes(row.kind);
}

/** Rows on a store of many keys. */
type KeysRow = StoreRow | OperationRow;

function isKeysRow(row: Row): row is KeysRow {
  return ["read", "restart", "resident", "operation"].includes(row.kind);
}

async function measureLoads(
  bench: Bench,
  launches: Launches,
  rows: readonly LoadRow[],
  finished: (row: RowResult) => void,
): Promise<void> {
  const { members, keys, valueBytes, linkDelayMs } = rows[0]!;
  await using clusters = await startClusters(bench, launches, members, {
    ...rows[0]!,
    extraArgs: roomyQuota,
  });
  if (!bench.options.quick) {
    await warm(bench, clusters, loadOf(bench.options, { ...smallBatches, keys }));
    const requests = Math.min(firstRequests, Math.ceil(firstBytes / valueBytes));
    // Over a delayed link, few clients would spend the warm-up waiting.
    const clients = linkDelayMs === undefined ? 50 : 300;
    const first = { keys, valueBytes, requests, clients, connections: 5, durationMs: writeMsMax };
    await warm(bench, clusters, loadOf(bench.options, first));
  }
  await fillAll(bench, clusters, { keys, valueBytes });
  for (const row of rows) finished(await measureLoadRow(bench, clusters, row));
}

async function measureLoadRow(bench: Bench, clusters: Clusters, row: LoadRow): Promise<RowResult> {
  const { quick } = bench.options;
  const full = loadOf(bench.options, {
    // The lean client cannot send at a steady rate.
    client: row.rate === undefined ? bench.options.client : "grpc-go",
    ...{ workload: row.workload, clients: row.clients, connections: row.connections, limit: row.limit },
    ...{ keys: row.keys, valueBytes: row.valueBytes },
    requests: quick ? Math.min(row.requests, quickRequests) : row.requests,
    durationMs: row.requests > 0 ? writeMsMax : quick ? readMs.quick : readMs.full,
  });
  // Servers usually run for days, so they are measured warm.
  const warming = { ...full, requests: Math.ceil(full.requests / 2), durationMs: full.durationMs / 2 };
  const perSecond = await warm(bench, clusters, warming);
  const load = row.rate === "half" ? { ...full, rate: Math.floor(perSecond / 2) } : full;
  return measureRow(bench, clusters, row, (cluster) => measureLoad(bench, cluster, load));
}

async function measureStores(
  bench: Bench,
  launches: Launches,
  rows: readonly KeysRow[],
  finished: (row: RowResult) => void,
): Promise<void> {
  await using clusters = await startClusters(bench, launches, 1);
  let filled = 0;
  for (const keys of [0, 200_000, 1_000_000] as const) {
    const chosen = rows.filter((row) => row.keys === keys);
    if (chosen.length === 0) continue;
    for (const cluster of clusters) {
      if (keys === 0) break;
      bench.say(`putting keys up to ${keys} into ${cluster.side}`);
      await fill(bench, cluster, { keys, from: filled });
    }
    filled = keys;
    await delay(peaceMs);
    for (const row of chosen) {
      if (row.kind === "operation") finished(await measureOperationRow(bench, clusters, row));
      else finished(await measureStoreRow(bench, clusters, row));
    }
  }
}

async function measureStoreRow(bench: Bench, clusters: Clusters, row: StoreRow): Promise<RowResult> {
  const able = clusters.filter(({ binary }) => isAtLeast(binary.version, row.since[0], row.since[1]));
  switch (row.kind) {
    case "resident": {
      await delay(peaceMs);
      const result = newResult(row);
      for (const cluster of able) addFigures(result, cluster.side, { resident: residentMb(cluster) });
      return result;
    }
    case "restart":
      return measureRow(bench, able, row, async (cluster) => {
        const restart = await measureRestart(cluster, bench.generator);
        await delay(peaceMs / 4);
        return { restart };
      });
    case "read":
      return measureStoreRead(bench, able, row);
  }
}

async function measureStoreRead(bench: Bench, clusters: Clusters, row: StoreRow): Promise<RowResult> {
  const { keys, workload, clients, limit, backgroundPuts } = row;
  const durationMs = bench.options.quick ? storeReadMs.quick : storeReadMs.full;
  const full = loadOf(bench.options, {
    ...{ keys, workload, clients, connections: Math.min(clients, 4), limit, backgroundPuts, durationMs },
  });
  await warm(bench, clusters, { ...full, durationMs: durationMs / 2 });
  return measureRow(bench, clusters, row, (cluster) => measureLoad(bench, cluster, full));
}
