/**
 * Compares the store with a list of all writes (model.ts) under random requests. If one of these tests fails,
 * clients read something that was never written, or cannot read something that was.
 */

import * as fc from "fast-check";
import { afterEach, expect, test, vi } from "vitest";
import { finish, type Steps } from "../../../src/base/async/steps.js";
import { StoreError } from "../../../src/base/etcd/errors.js";
import { limits } from "../../../src/base/limits.js";
import { decodeKeyValue } from "../../../src/core/mvcc/codec.js";
import type { RevisionRecord } from "../../../src/core/mvcc/contract.js";
import type { RangeCursor } from "../../../src/core/mvcc/range/range-cursor.js";
import type { RangeResult } from "../../../src/core/mvcc/range/range-result.js";
import {
  CompareTarget,
  type RangeRequest,
  SortOrder,
  SortTarget,
  type TxnRequest,
} from "../../../src/core/mvcc/requests.js";
import type { LateRange, MeasuredRange, ResponseOp } from "../../../src/core/mvcc/results.js";
import { type Bench, freshStore, MemoryLeases, range, sliceOf } from "../../support/fakes/mvcc.js";
import { nextSlice, type StoreAtOnce } from "../../support/fakes/store-at-once.js";
import { runs } from "../../support/vitest/runs.js";
import { deleteRequest, leaseIds, putRequest, rangeRequest, txnRequest } from "./arbitraries.js";
import { hashByEtcdsRules } from "./hash-model.js";
import { Model, type ModelPair, type ModelResponse } from "./model.js";

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");

function pairOf(bytes: Uint8Array): ModelPair {
  const { key, createRevision, modRevision, version, value, lease } = decodeKeyValue(bytes);
  return { key: text(key), create: createRevision, mod: modRevision, version, value: text(value), lease };
}

function pairsOf(cursor: RangeCursor): readonly Uint8Array[] {
  const kvs: Uint8Array[] = [];
  while (!cursor.nextInto({ take: (pair) => void kvs.push(pair) }));
  return kvs;
}

function rangeOf({ kvs, late, count, more }: RangeResult | LateRange | MeasuredRange): ModelResponse {
  return { kind: "range", kvs: (kvs ?? pairsOf(late!)).map(pairOf), count, more: late?.more ?? more };
}

function responseOf(op: ResponseOp): ModelResponse {
  switch (op.kind) {
    case "range":
      return rangeOf(op.result);
    case "put": {
      const { late, prevKv = late && pairsOf(late)[0] } = op.result;
      return { kind: "put", prevKv: prevKv && pairOf(prevKv) };
    }
    case "deleteRange": {
      const { deleted, prevKvs, late } = op.result;
      return { kind: "deleteRange", deleted, prevKvs: (prevKvs ?? pairsOf(late!)).map(pairOf) };
    }
    case "txn":
      return {
        kind: "txn",
        succeeded: op.result.succeeded,
        responses: op.result.responses.map(responseOf),
      };
    case "none":
      throw new Error("the requests have no such operation");
  }
}

/** Returns the result, or the error code. */
function outcome<Result>(run: () => Result): Result | string {
  try {
    return run();
  } catch (error) {
    if (error instanceof StoreError) return error.detail.code;
    throw error;
  }
}

/** Reads the same range in slices. */
function rangeInSlices(store: StoreAtOnce, request: RangeRequest): ModelResponse {
  const cursor = store.openRange(request);
  const kvs: Uint8Array[] = [];
  for (;;) {
    const slice = nextSlice(cursor);
    kvs.push(...slice.kvs);
    if (slice.done)
      return rangeOf({ kvs, count: cursor.count, more: cursor.more, revision: cursor.revision });
  }
}

type Step =
  | { readonly kind: "range"; readonly request: RangeRequest }
  | { readonly kind: "put"; readonly request: Parameters<StoreAtOnce["put"]>[0] }
  | { readonly kind: "deleteRange"; readonly request: Parameters<StoreAtOnce["deleteRange"]>[0] }
  | { readonly kind: "txn"; readonly request: TxnRequest }
  | { readonly kind: "expire"; readonly lease: bigint }
  | { readonly kind: "compact"; readonly back: number }
  | { readonly kind: "prune" }
  | { readonly kind: "compactLog" }
  | { readonly kind: "restart" };

const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 4, arbitrary: rangeRequest.map((request): Step => ({ kind: "range", request })) },
  { weight: 8, arbitrary: putRequest.map((request): Step => ({ kind: "put", request })) },
  { weight: 3, arbitrary: deleteRequest.map((request): Step => ({ kind: "deleteRange", request })) },
  { weight: 4, arbitrary: txnRequest.map((request): Step => ({ kind: "txn", request })) },
  { weight: 1, arbitrary: fc.constantFrom(...leaseIds).map((lease): Step => ({ kind: "expire", lease })) },
  { weight: 2, arbitrary: fc.integer({ min: -2, max: 6 }).map((back): Step => ({ kind: "compact", back })) },
  { weight: 1, arbitrary: fc.constant<Step>({ kind: "prune" }) },
  { weight: 1, arbitrary: fc.constant<Step>({ kind: "compactLog" }) },
  { weight: 1, arbitrary: fc.constant<Step>({ kind: "restart" }) },
);

const usualLimits = { ...limits };
afterEach(() => {
  Object.assign(limits, usualLimits);
});

/** Reads that could see a transaction that is running, because they use what the index knows about its newest revisions. */
const readsBetweenSteps: readonly RangeRequest[] = [
  range("\0", "\0"),
  range("\0", "\0", { countOnly: true }),
  range("\0", "\0", { keysOnly: true }),
  range("\0", "\0", { limit: 2, sortOrder: SortOrder.Descend }),
  range("\0", "\0", { limit: 2, sortOrder: SortOrder.Descend, sortTarget: SortTarget.Mod }),
];

/** A store and its model. Both get the same requests. */
class StoreWithModel {
  readonly model = new Model();
  /** All records that were ever appended. The simple form of etcd's hash rules needs them. */
  readonly written: RevisionRecord[] = [];
  bench: Bench = freshStore();

  constructor() {
    for (const lease of leaseIds) {
      this.bench.leases.grant(lease);
      this.model.leases.add(lease);
    }
  }

  run(next: Step): void {
    const { store, log } = this.bench;
    const { model } = this;
    const appended = log.records.at(-1);
    switch (next.kind) {
      case "range": {
        const expected = outcome(() => model.range(next.request));
        expect(outcome(() => rangeOf(store.range(next.request)))).toEqual(expected);
        expect(outcome(() => rangeInSlices(store, next.request))).toEqual(expected);
        break;
      }
      case "put": {
        const run = () => responseOf({ kind: "put", result: store.put(next.request) });
        expect(outcome(run)).toEqual(outcome(() => model.put(next.request)));
        break;
      }
      case "deleteRange": {
        const run = () =>
          responseOf({ kind: "deleteRange", result: this.inSteps(store.deleteRangeInSteps(next.request)) });
        expect(outcome(run)).toEqual(outcome(() => model.deleteRange(next.request)));
        break;
      }
      case "txn": {
        const run = () => responseOf({ kind: "txn", result: this.inSteps(store.txnInSteps(next.request)) });
        expect(outcome(run)).toEqual(outcome(() => model.txn(next.request)));
        break;
      }
      case "expire": {
        const keys = finish(store.keysOf(next.lease).sorted());
        this.inSteps(store.deleteKeysInSteps(keys));
        model.deleteKeys([...keys]);
        break;
      }
      case "compact": {
        const revision = model.revision - next.back;
        expect(outcome(() => store.compact(revision))).toEqual(outcome(() => model.compact(revision)));
        break;
      }
      case "prune":
        store.pruneSlice(store.compactedRevision);
        break;
      case "compactLog":
        log.compact((record) => store.isAlive(record, store.compactedRevision));
        return;
      case "restart":
        this.restart();
        return;
    }
    const from = appended === undefined ? 0 : log.records.indexOf(appended) + 1;
    this.written.push(...log.records.slice(from));
  }

  /** Runs a transaction. Between its steps, the store must look as before it. */
  private inSteps<Result>(steps: Steps<Result>): Result {
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      this.checkNewest();
    }
  }

  /** Replaces the store by one restored from the log, in slices of three records. */
  private restart(): void {
    const { store, log } = this.bench;
    const leases = new MemoryLeases();
    for (const lease of leaseIds) leases.grant(lease);
    const next = freshStore({ log, leases });
    for (let at = 0; at < log.records.length; at += 3)
      next.store.restoreSlice(sliceOf(log.records.slice(at, at + 3)));
    const { revision, compactedRevision } = store;
    next.store.finishRestore({ revision, compactedRevision });
    this.bench = next;
  }

  private checkNewest(): void {
    const { store } = this.bench;
    const { model } = this;
    expect(store.revision).toBe(model.revision);
    expect(store.keyCount).toBe(model.at(model.revision).length);
    for (const request of readsBetweenSteps)
      expect(rangeOf(store.range(request))).toEqual(model.range(request));
    for (const lease of leaseIds) {
      const expected = model.at(model.revision).filter((pair) => pair.lease === lease);
      expect([...store.keysOf(lease)].sort()).toEqual(expected.map((pair) => pair.key));
    }
  }

  /** Checks that everything readable equals the model. */
  check(): void {
    const { store, log } = this.bench;
    const { model } = this;
    this.checkNewest();
    expect(store.compactedRevision).toBe(model.compacted);
    for (let revision = Math.max(1, model.compacted); revision <= model.revision; revision++) {
      const request = range("\0", "\0", { revision });
      expect(rangeOf(store.range(request))).toEqual(model.range(request));
    }
    for (let revision = Math.max(0, model.compacted); revision <= model.revision; revision++) {
      const hash = store.openHash(revision);
      hash.feed(log.records);
      const hashRevision = revision === 0 ? model.revision : revision;
      const expected = hashByEtcdsRules(this.written, model.compacted, hashRevision);
      expect(hash.result()).toEqual({ hash: expected, compactRevision: model.compacted, hashRevision });
    }
  }
}

test.each([
  { name: "with the usual steps" },
  { name: "with sorted ranges in steps of one key", sliceKeysMax: 1 },
  { name: "with sorted ranges in steps of two keys", sliceKeysMax: 2 },
  { name: "with transactions in steps of one key", applyStepKeys: 1 },
  { name: "with transactions in steps of two keys", applyStepKeys: 2 },
  { name: "with all pairs of transactions read afterwards", txnKeysAtOnceMax: 0, answerStepBytes: 0 },
])(
  "any sequence of requests, compactions and restarts gives the same answers as a list of all writes, $name",
  async ({ name: _, ...changed }) => {
    Object.assign(limits, changed);
    await fc.assert(
      fc.property(fc.array(step, { minLength: 1, maxLength: 40 }), (steps) => {
        const pair = new StoreWithModel();
        for (const next of steps) pair.run(next);
        pair.check();
      }),
      { numRuns: runs(400) },
    );
  },
);

test("the order in which index and log are pruned does not change any read", async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 5, maxLength: 30 }), fc.boolean(), (steps, logFirst) => {
      const pair = new StoreWithModel();
      for (const next of steps) pair.run(next);
      const { store, log } = pair.bench;
      if (logFirst) log.compact((record) => store.isAlive(record, store.compactedRevision));
      while (store.pruneSlice(store.compactedRevision));
      const alive = log.records.filter((record) => store.isAlive(record, store.compactedRevision));
      if (logFirst) expect(alive).toEqual(log.records);
      log.compact((record) => store.isAlive(record, store.compactedRevision));
      pair.check();
      pair.run({ kind: "restart" });
      pair.check();
    }),
    { numRuns: runs(200) },
  );
});

test("a transaction that fails leaves no trace", async () => {
  await fc.assert(
    fc.property(fc.array(putRequest, { maxLength: 10 }), txnRequest, (puts, request) => {
      const pair = new StoreWithModel();
      for (const first of puts) pair.run({ kind: "put", request: first });
      const { store, log } = pair.bench;
      const before = {
        revision: store.revision,
        records: log.records.length,
      };
      const failed = typeof outcome(() => store.txn(request)) === "string";
      fc.pre(failed);
      expect({
        revision: store.revision,
        records: log.records.length,
      }).toEqual(before);
      pair.check();
    }),
    { numRuns: runs(100) },
  );
});

test("a member at which no client waits writes and refuses the same, and reads no pair for the answer", async () => {
  await fc.assert(
    fc.property(fc.array(putRequest, { maxLength: 10 }), txnRequest, (puts, request) => {
      const [awaited, unawaited] = [true, false].map((isAwaited) => {
        const pair = new StoreWithModel();
        for (const first of puts) pair.run({ kind: "put", request: first });
        const { store, log } = pair.bench;
        const read = vi.spyOn(log, "read");
        const revision = outcome(() => finish(store.txnInSteps(request, undefined, isAwaited)).revision);
        return { state: { revision, records: log.records }, reads: read.mock.calls.length };
      });
      expect(unawaited!.state).toEqual(awaited!.state);
      if (!needsPairs(request)) expect(unawaited!.reads).toBe(0);
    }),
    { numRuns: runs(300) },
  );
});

/** True if the writes depend on stored values. */
function needsPairs({ compares, success, failure }: TxnRequest): boolean {
  return (
    compares.some(({ target }) => target === CompareTarget.Value || target === CompareTarget.Lease) ||
    [...success, ...failure].some((op) =>
      op.kind === "txn"
        ? needsPairs(op.request)
        : op.kind === "put" && (op.request.ignoreValue || op.request.ignoreLease),
    )
  );
}
