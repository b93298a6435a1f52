/**
 * Runs random requests on two stores: one has all values in memory, and the other has them on disk. If this fails, a result depends on
 * the cache, so members diverge, or a request blocks the event loop on the disk.
 */
import * as fc from "fast-check";
import { afterEach, expect, test } from "vitest";
import { waitOver } from "../../../src/base/async/next-turn.js";
import { type Steps, waitIn } from "../../../src/base/async/steps.js";
import { StoreError } from "../../../src/base/etcd/errors.js";
import { checkTxnWrites } from "../../../src/core/mvcc/checks.js";
import type { RevisionLog } from "../../../src/core/mvcc/contract.js";
import { RangeCursor } from "../../../src/core/mvcc/range/range-cursor.js";
import type { RequestOp } from "../../../src/core/mvcc/requests.js";
import { MvccStore } from "../../../src/core/mvcc/store.js";
import { MemoryOrderedStore } from "../../support/fakes/memory-ordered-store.js";
import { MemoryLeases, MemoryLog, put } from "../../support/fakes/mvcc.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { openOn } from "../../support/store-fixture.js";
import { changeLimits, restoreLimits } from "../../support/vitest/changed-limits.js";
import { runs } from "../../support/vitest/runs.js";
import { deleteRequest, leaseIds, putRequest, rangeRequest, txnRequest } from "./arbitraries.js";

afterEach(restoreLimits);

function storeOn(log: RevisionLog): MvccStore {
  const leases = new MemoryLeases();
  for (const id of leaseIds) leases.grant(id);
  const store = new MvccStore({ log, leases });
  // With it, the store is larger than the cache.
  store.put(put("\0", "x".repeat(10_000)));
  store.put(put("\0", ""));
  for (const key of ["a", "ab", "b", "c", "d"]) store.put(put(key, key.repeat(20), { lease: leaseIds[0] }));
  return store;
}

async function waited<Result>(steps: Steps<Result>): Promise<Result> {
  for (let step = steps.next(); ; step = steps.next()) {
    if (step.done === true) return step.value;
    const wait = waitIn(step.value);
    if (wait !== undefined) await waitOver(wait);
  }
}

/** A result with the pairs of its cursors, and with bytes as texts. */
async function shown(value: unknown): Promise<unknown> {
  if (value instanceof Uint8Array) return Buffer.from(value).toString("latin1");
  if (value instanceof RangeCursor) {
    const kvs: Uint8Array[] = [];
    while (!value.nextInto({ take: (pair) => void kvs.push(pair) }, 3))
      if (value.waitsFor !== undefined) await waitOver(value.waitsFor);
    return shown({ kvs, more: value.more, count: value.count });
  }
  if (typeof value !== "object" || value === null) return value;
  const fields: unknown[] = [];
  for (const [name, field] of Object.entries(value)) fields.push([name, await shown(field)]);
  return fields;
}

async function outcomeOf(store: MvccStore, op: Exclude<RequestOp, { kind: "none" }>): Promise<unknown> {
  try {
    if (op.kind === "range") return await shown(store.openRange(op.request));
    if (op.kind === "deleteRange") return await shown(await waited(store.deleteRangeInSteps(op.request)));
    if (op.kind === "put") {
      const steps = store.putAfterFetch(op.request);
      return await shown(steps === undefined ? store.put(op.request) : await waited(steps));
    }
    checkTxnWrites(op.request);
    return await shown(await waited(store.txnInSteps(op.request)));
  } catch (error) {
    if (error instanceof StoreError) return error.message;
    throw error;
  }
}

const request = fc.oneof(
  rangeRequest.map((request) => ({ kind: "range" as const, request })),
  putRequest.map((request) => ({ kind: "put" as const, request })),
  deleteRequest.map((request) => ({ kind: "deleteRange" as const, request })),
  txnRequest.map((request) => ({ kind: "txn" as const, request })),
);

const layouts = fc.record({
  blockBytesMax: fc.constant(150),
  blockInFileBytesMin: fc.constantFrom(1, 100),
  headPairBytesMin: fc.constantFrom(1, 1_000),
  headsPartMax: fc.constant(9),
  fetchBytesMax: fc.constantFrom(1, 60, 1_000),
  applyStepKeys: fc.constantFrom(2, 250),
});

test("requests have the same results with values on disk, and wait for them instead of blocking", async () => {
  expect(testMemory.pool.overwritesFree).toBe(true);
  let waits = 0;
  const property = fc.property(layouts, fc.array(request, { minLength: 10 }), async (layout, ops) => {
    changeLimits(layout);
    const ordered = new MemoryOrderedStore();
    const log = await openOn(ordered, 9_000);
    const blocks = (): never => expect.fail("a read blocks on the disk");
    const { read } = ordered.blockDisk;
    ordered.getSync = blocks;
    ordered.blockDisk.readSync = blocks;
    ordered.blockDisk.read = (...args) => {
      waits++;
      return read.apply(ordered.blockDisk, args);
    };
    const [cold, warm] = [storeOn(log), storeOn(new MemoryLog())];
    for (const [at, op] of ops.entries()) {
      log.seal({ index: at + 1, term: 1 });
      await log.flush();
      log.dropUnread();
      log.dropUnread();
      expect(await outcomeOf(cold, op)).toEqual(await outcomeOf(warm, op));
    }
  });
  await fc.assert(property, { numRuns: runs(200) });
  expect(waits).toBeGreaterThan(20);
});
