/** Scenarios for the store: the behaviour that clients of etcd rely on, and bugs that similar stores have had. */
import { describe, expect, test, vi } from "vitest";
import { assert } from "../../../src/base/assert.js";
import { finish, type Steps } from "../../../src/base/async/steps.js";
import { emptyBytes } from "../../../src/base/bytes.js";
import { isStoreError } from "../../../src/base/etcd/errors.js";
import { limits } from "../../../src/base/limits.js";
import { decodeKeyValue } from "../../../src/core/mvcc/codec.js";
import { storedKey } from "../../../src/core/mvcc/key-value.js";
import type { RangeResult } from "../../../src/core/mvcc/range/range-result.js";
import {
  type Compare,
  CompareResult,
  CompareTarget,
  type RangeRequest,
  type RequestOp,
  SortOrder,
  SortTarget,
} from "../../../src/core/mvcc/requests.js";
import { TxnReading } from "../../../src/core/mvcc/txn-reading.js";
import { type Bench, del, freshStore, put, range, sliceOf, txn } from "../../support/fakes/mvcc.js";
import { nextSlice, type StoreAtOnce } from "../../support/fakes/store-at-once.js";

const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");
const keysOf = (result: RangeResult): string[] => result.kvs.map((pair) => text(decodeKeyValue(pair).key));
const compare = (key: string, more: Partial<Compare>): Compare => ({
  key: Buffer.from(key),
  rangeEnd: Buffer.alloc(0),
  result: CompareResult.Equal,
  target: CompareTarget.Version,
  operand: undefined,
  ...more,
});
const fails = (code: Parameters<typeof isStoreError>[1]) =>
  expect.toSatisfy((error) => isStoreError(error, code));

function thrown(run: () => unknown): unknown {
  try {
    return { returned: run() };
  } catch (error) {
    return error;
  }
}

/** Carries out a compaction, in the index and in the log. */
function finishCompaction({ store, log }: ReturnType<typeof freshStore>): void {
  while (store.pruneSlice(store.compactedRevision));
  log.compact((record) => store.isAlive(record, store.compactedRevision));
}

describe("revisions", () => {
  test("an empty store is at revision 1; requests that change nothing take no revision; writing the same value again does", () => {
    const { store } = freshStore();
    expect(store.revision).toBe(1);
    expect(store.deleteRange(del("a", "z"))).toEqual({ deleted: 0, prevKvs: [], revision: 1 });
    expect(store.txn(txn({ compares: [compare("a", { result: CompareResult.NotEqual })] }))).toEqual({
      succeeded: false,
      responses: [],
      revision: 1,
    });
    expect(finish(store.deleteKeysInSteps(store.keysOf(5n)))).toBe(1);
    expect(store.put(put("a", "1")).revision).toBe(2);
    expect(store.put(put("a", "1")).revision).toBe(3);
  });

  test("a transaction takes one revision and its writes take sub-revisions", () => {
    const { store, log } = freshStore();
    store.put(put("b", "0"));
    store.txn(
      txn({
        success: [
          { kind: "put", request: put("a", "1") },
          { kind: "deleteRange", request: del("b", "c") },
          { kind: "put", request: put("c", "2") },
        ],
      }),
    );
    expect(log.records.map(({ main, sub, tombstone }) => [main, sub, tombstone])).toEqual([
      [2, 0, false],
      [3, 0, false],
      [3, 1, true],
      [3, 2, false],
    ]);
    expect(store.revision).toBe(3);
    const versions = [0, 2].map((at) => decodeKeyValue(log.records.slice(1)[at]!.keyValue).version);
    expect(versions).toEqual([1, 1]);
  });

  test("the keys of an ended lease are deleted in one revision, in key order, each once", () => {
    const { store, log, leases } = freshStore();
    leases.grant(5n);
    for (const key of ["c", "a", "b"]) store.put(put(key, "v", { lease: 5n }));
    expect(finish(store.deleteKeysInSteps(finish(store.keysOf(5n).sorted())))).toBe(5);
    expect(log.records.slice(3).map(({ keyValue, main, sub }) => [storedKey(keyValue), main, sub])).toEqual([
      ["a", 5, 0],
      ["b", 5, 1],
      ["c", 5, 2],
    ]);
    expect(store.keysOf(5n).length).toBe(0);
  });
});

describe("ranges", () => {
  const { store } = freshStore();
  for (const [key, value] of [
    ["a", "3"],
    ["b", "1"],
    ["c", "2"],
    ["b", "1"],
    ["d", "0"],
  ] as const) {
    store.put(put(key, value));
  }

  test("spans: one key, an interval, all keys from one on, all keys, no keys", () => {
    expect(keysOf(store.range(range("b")))).toEqual(["b"]);
    expect(keysOf(store.range(range("b", "d")))).toEqual(["b", "c"]);
    expect(keysOf(store.range(range("c", "\0")))).toEqual(["c", "d"]);
    expect(keysOf(store.range(range("\0", "\0")))).toEqual(["a", "b", "c", "d"]);
    expect(keysOf(store.range(range("c", "c")))).toEqual([]);
    expect(keysOf(store.range(range("d", "a")))).toEqual([]);
  });

  test("count is that of the whole span; limit and filters do not change it", () => {
    const limited = store.range(range("a", "z", { limit: 2 }));
    expect([keysOf(limited), limited.count, limited.more]).toEqual([["a", "b"], 4, true]);
    const filtered = store.range(range("a", "z", { minModRevision: 4, maxCreateRevision: 3 }));
    expect([keysOf(filtered), filtered.count, filtered.more]).toEqual([["b"], 4, false]);
    const counted = store.range(range("a", "z", { countOnly: true, limit: 1 }));
    expect([counted.kvs, counted.count, counted.more]).toEqual([[], 4, false]);
  });

  test("sorts by any target and then applies the limit; with order None sorts only the first limit + 1 keys", () => {
    const by = (sortTarget: number, sortOrder: number, limit = 0) =>
      keysOf(store.range(range("a", "z", { sortTarget, sortOrder, limit }))).join("");
    expect(by(SortTarget.Key, SortOrder.Descend)).toBe("dcba");
    expect(by(SortTarget.Key, SortOrder.Descend, 2)).toBe("dc");
    expect(by(SortTarget.Value, SortOrder.Ascend)).toBe("dbca");
    expect(by(SortTarget.Mod, SortOrder.Descend)).toBe("dbca");
    expect(by(SortTarget.Create, SortOrder.Descend, 1)).toBe("d");
    expect(by(SortTarget.Version, SortOrder.Ascend)).toBe("acdb");
    expect(by(SortTarget.Value, SortOrder.None)).toBe("dbca");
    expect(by(SortTarget.Value, SortOrder.None, 2)).toBe("bc");
  });

  test("in descending order with a limit, the last keys of any span are returned", () => {
    const { store: many } = freshStore();
    for (let number = 0; number < 5_000; number++) many.put(put(String(number).padStart(4, "0"), ""));
    const last = (key: string, end: string, limit: number) =>
      keysOf(many.range(range(key, end, { limit, sortOrder: SortOrder.Descend })));
    expect(last("\0", "\0", 2)).toEqual(["4999", "4998"]);
    expect(last("1", "2", 3)).toEqual(["1999", "1998", "1997"]);
    expect(last("4998", "\0", 3)).toEqual(["4999", "4998"]);
    many.deleteRange(del("1990", "2000"));
    expect(last("1", "2", 2)).toEqual(["1989", "1988"]);
    const before = range("1", "2", { limit: 2, sortOrder: SortOrder.Descend, revision: many.revision - 1 });
    expect(keysOf(many.range(before))).toEqual(["1999", "1998"]);
  });

  test("keys_only returns everything but the value, with the lease that the key had at that revision", () => {
    const bench = freshStore();
    bench.leases.grant(9n);
    bench.store.put(put("k", "1"));
    bench.store.put(put("k", "2", { lease: 9n }));
    bench.store.put(put("k", "3"));
    bench.store.put(put("l", "4", { lease: 9n }));
    const restarted = freshStore({ log: bench.log, leases: bench.leases });
    bench.leases.grant(9n);
    restarted.store.restoreSlice(sliceOf(bench.log.records));
    restarted.store.finishRestore({ revision: 5, compactedRevision: -1 });
    for (const { store } of [bench, restarted]) {
      for (const revision of [2, 3, 4, 5]) {
        for (const request of [range("k", "", { revision }), range("a", "z", { revision })]) {
          const whole = store.range(request).kvs.map(decodeKeyValue);
          const keysOnly = store.range({ ...request, keysOnly: true }).kvs.map(decodeKeyValue);
          expect(keysOnly).toEqual(whole.map((pair) => ({ ...pair, value: emptyBytes })));
        }
      }
      const leases = [2, 3, 4, 5].map((revision) =>
        store.range(range("a", "z", { revision, keysOnly: true })).kvs.map((kv) => decodeKeyValue(kv).lease),
      );
      expect(leases).toEqual([[0n], [9n], [0n], [0n, 9n]]);
    }
  });

  test("reads below the compacted revision and above the current one fail; a read at the compacted one works", () => {
    const bench = freshStore();
    for (let number = 0; number < 5; number++) bench.store.put(put("k", String(number)));
    bench.store.compact(4);
    expect(thrown(() => bench.store.range(range("k", "", { revision: 7 })))).toEqual(fails("FutureRev"));
    expect(thrown(() => bench.store.range(range("k", "", { revision: 3 })))).toEqual(fails("Compacted"));
    finishCompaction(bench);
    expect(decodeKeyValue(bench.store.range(range("k", "", { revision: 4 })).kvs[0]!).version).toBe(3);
  });
});

describe("a range in slices", () => {
  function manyKeys(count: number): ReturnType<typeof freshStore> {
    const bench = freshStore();
    for (let number = 0; number < count; number++)
      bench.store.put(put(`k${String(number).padStart(6, "0")}`, "v"));
    return bench;
  }

  test("reads one revision although keys are written, deleted and compacted in the meantime", () => {
    const { store } = manyKeys(2 * limits.sliceKeysMax + 10);
    store.compact(store.revision);
    const cursor = store.openRange(range("k", "l"));
    expect([cursor.count, cursor.more]).toEqual([2 * limits.sliceKeysMax + 10, false]);
    const seen: string[] = [];
    for (let slices = 1; ; slices++) {
      const slice = nextSlice(cursor);
      expect(slice.kvs.length).toBeLessThanOrEqual(limits.sliceKeysMax);
      for (const pair of slice.kvs) {
        const { key, value } = decodeKeyValue(pair);
        expect(text(value)).toBe("v");
        seen.push(text(key));
      }
      if (slice.done) {
        expect(slices).toBe(3);
        break;
      }
      store.put(put(`k${seen.length}x`, "new"));
      store.put(put("k004005", `changed ${slices}`));
      store.deleteRange(del("k004"));
      store.pruneSlice(store.compactedRevision);
    }
    expect(seen).toHaveLength(cursor.count);
    expect(new Set(seen).size).toBe(cursor.count);
  });

  test("fails with Compacted after a compaction above its revision, not after one at its revision", () => {
    const { store } = manyKeys(limits.sliceKeysMax + 1);
    const cursor = store.openRange(range("k", "l"));
    store.compact(store.revision);
    expect(nextSlice(cursor).done).toBe(false);
    store.put(put("k", "v"));
    store.compact(store.revision);
    expect(thrown(() => nextSlice(cursor))).toEqual(fails("Compacted"));
  });

  // A member that sorts a million keys in one step is silent for seconds, and is no leader any more afterwards.
  test("looks at few keys in one step, also if it is sorted or filtered", () => {
    const { store } = manyKeys(3 * limits.sliceKeysMax);
    let looked = 0;
    const { index } = store;
    const { visit } = index;
    index.visit = (interval, atMain, examinedMax, visitor) => {
      looked += Math.min(examinedMax, store.keyCount);
      return visit.call(index, interval, atMain, examinedMax, visitor);
    };
    for (const options of [{ sortTarget: SortTarget.Mod }, { minCreateRevision: store.revision }]) {
      const found: Uint8Array[] = [];
      looked = 0;
      const cursor = store.openRange(range("k", "l", { ...options, limit: 1 }));
      for (let done = false; !done; looked = 0) {
        const slice = nextSlice(cursor);
        expect(looked).toBeLessThanOrEqual(limits.sliceKeysMax);
        found.push(...slice.kvs);
        done = slice.done;
      }
      expect(found).toHaveLength(1);
    }
  });

  test("returns fewer pairs in a slice if values are large, and exactly `limit` pairs if sorted", () => {
    const { store } = freshStore();
    const value = "v".repeat(300_000);
    for (let number = 0; number < 20; number++) store.put(put(`k${String(number).padStart(2, "0")}`, value));
    const cursor = store.openRange(range("k", "l", { sortOrder: SortOrder.Descend, limit: 15 }));
    expect([cursor.count, cursor.more]).toEqual([20, true]);
    const sizes: number[] = [];
    const keys: string[] = [];
    for (let done = false; !done;) {
      const slice = nextSlice(cursor);
      done = slice.done;
      sizes.push(slice.kvs.length);
      keys.push(...slice.kvs.map((pair) => text(decodeKeyValue(pair).key)));
    }
    expect(Math.max(...sizes)).toBeLessThanOrEqual(Math.ceil(limits.sliceBytesMax / 300_000));
    expect(keys).toEqual(Array.from({ length: 15 }, (_, at) => `k${19 - at < 10 ? "0" : ""}${19 - at}`));
  });
});

describe("puts", () => {
  test("prev_kv, ignore_value and ignore_lease use the existing pair", () => {
    const { store, leases } = freshStore();
    leases.grant(3n);
    store.put(put("k", "first", { lease: 3n }));
    const second = store.put(put("k", "", { ignoreValue: true, prevKv: true }));
    expect(text(decodeKeyValue(second.prevKv!).value)).toBe("first");
    expect(store.keysOf(3n).length).toBe(0);
    store.put(put("k", "", { ignoreValue: true, lease: 3n }));
    store.put(put("k", "third", { ignoreLease: true }));
    const pair = decodeKeyValue(store.range(range("k")).kvs[0]!);
    expect([text(pair.value), pair.lease, pair.version, pair.createRevision]).toEqual(["third", 3n, 4, 2]);
    expect([...store.keysOf(3n)]).toEqual(["k"]);
  });

  test("a missing lease (also with a negative id) and a missing key are errors", () => {
    const { store } = freshStore();
    expect(thrown(() => store.put(put("k", "v", { lease: 4n })))).toEqual(fails("LeaseNotFound"));
    expect(thrown(() => store.put(put("k", "v", { lease: -1n })))).toEqual(fails("LeaseNotFound"));
    expect(thrown(() => store.put(put("k", "", { lease: 4n, ignoreValue: true })))).toEqual(
      fails("LeaseNotFound"),
    );
    expect(thrown(() => store.put(put("k", "", { ignoreValue: true })))).toEqual(fails("KeyNotFound"));
    expect(thrown(() => store.put(put("k", "", { ignoreLease: true })))).toEqual(fails("KeyNotFound"));
    expect(store.revision).toBe(1);
  });
});

describe("transactions", () => {
  const holds = (store: StoreAtOnce, ...compares: Compare[]) => store.txn(txn({ compares })).succeeded;

  test("a missing key compares as zeros; a compare of its value always fails", () => {
    const { store } = freshStore();
    expect(holds(store, compare("k", { target: CompareTarget.Version }))).toBe(true);
    expect(holds(store, compare("k", { target: CompareTarget.Create }))).toBe(true);
    expect(holds(store, compare("k", { target: CompareTarget.Mod, result: CompareResult.Greater }))).toBe(
      false,
    );
    expect(
      holds(
        store,
        compare("k", { target: CompareTarget.Lease, operand: { kind: "lease", value: 1n }, result: 2 }),
      ),
    ).toBe(true);
    for (const result of [0, 1, 2, 3]) {
      expect(holds(store, compare("k", { target: CompareTarget.Value, result }))).toBe(false);
      expect(
        holds(store, compare("k", { target: CompareTarget.Value, result, rangeEnd: Buffer.from("z") })),
      ).toBe(false);
    }
  });

  test("a compare over a span holds if it holds for every key", () => {
    const { store } = freshStore();
    store.put(put("a", "1"));
    store.put(put("b", "1"));
    store.put(put("b", "2"));
    const span = { rangeEnd: Buffer.from("\0"), target: CompareTarget.Version };
    expect(holds(store, compare("a", { ...span, operand: { kind: "version", value: 1 } }))).toBe(false);
    expect(
      holds(
        store,
        compare("a", { ...span, operand: { kind: "version", value: 3 }, result: CompareResult.Less }),
      ),
    ).toBe(true);
  });

  test("reads in a branch see the writes before them, and answers name the revision they saw", () => {
    const { store } = freshStore();
    store.put(put("k", "old"));
    const result = store.txn(
      txn({
        success: [
          { kind: "range", request: range("k") },
          { kind: "put", request: put("k", "new", { prevKv: true }) },
          { kind: "range", request: range("k") },
          { kind: "range", request: range("k", "", { revision: 2 }) },
          { kind: "txn", request: txn({ success: [{ kind: "deleteRange", request: del("x") }] }) },
        ],
      }),
    );
    const values = result.responses.map((op) =>
      op.kind === "range" ? [text(decodeKeyValue(op.result.kvs![0]!).value), op.result.revision] : op.kind,
    );
    expect(values).toEqual([["old", 2], "put", ["new", 3], ["old", 3], "txn"]);
    expect(result.responses.at(-1)).toMatchObject({
      result: { responses: [{ kind: "deleteRange", result: { deleted: 0, revision: 3 } }] },
    });
    expect(result.revision).toBe(3);
  });

  // Known bug (durability): A write transaction applied in part (3.5.17).
  // etcd 3.5.17: a transaction that failed in the middle kept the writes of its first half.
  test.each([
    ["a put with a missing lease", { kind: "put", request: put("z", "v", { lease: 8n }) }, "LeaseNotFound"],
    [
      "a put with ignore_value on a missing key",
      { kind: "put", request: put("z", "", { ignoreValue: true }) },
      "KeyNotFound",
    ],
    [
      "a range at a future revision",
      { kind: "range", request: range("a", "", { revision: 4 }) },
      "FutureRev",
    ],
    [
      "a range at a compacted revision",
      { kind: "range", request: range("a", "", { revision: 2 }) },
      "Compacted",
    ],
  ] as const)("known bug: applied in part. %s, at the end and nested, writes nothing", (_name, op, code) => {
    const { store, log } = freshStore();
    store.put(put("a", "1"));
    store.put(put("a", "2"));
    store.compact(3);
    const request = txn({
      success: [
        { kind: "put", request: put("b", "1") },
        { kind: "deleteRange", request: del("a") },
        { kind: "txn", request: txn({ success: [{ kind: "put", request: put("c", "1") }, op] }) },
      ],
    });
    expect(thrown(() => store.txn(request))).toEqual(fails(code));
    expect([store.revision, log.records.length]).toEqual([3, 2]);
    expect(keysOf(store.range(range("\0", "\0")))).toEqual(["a"]);
  });

  test("carrying out an older compaction keeps its revisions, although a newer one is decided", () => {
    const { store, log } = freshStore();
    for (let number = 2; number <= 5; number++) store.put(put("k", String(number)));
    const left = (upTo: number) =>
      log.records.filter((record) => store.isAlive(record, upTo)).map(({ main }) => main);
    store.compact(3);
    store.compact(5);
    while (store.pruneSlice(3));
    expect(left(3)).toEqual([3, 4, 5]);
    expect(left(5)).toEqual([5]);
    while (store.pruneSlice(5));
    expect(left(5)).toEqual([5]);
    expect(() => store.isAlive(log.records[0]!, 3)).toThrow();
    expect(() => store.pruneSlice(3)).toThrow();
  });

  // Known bug (durability): Members gave different answers to a range at an old revision in a transaction.
  // etcd #18667: members differed, because the old revision was readable until a member had carried out the
  // compaction.
  test("known bug: members differ. A range at an old revision in a transaction does not depend on pruning", () => {
    const run = (prune: (bench: ReturnType<typeof freshStore>) => void): unknown[] => {
      const bench = freshStore();
      const { store } = bench;
      for (let number = 0; number < 6; number++) store.put(put("k", String(number)));
      store.deleteRange(del("k"));
      store.compact(5);
      prune(bench);
      return [4, 5, 6, 8].map((revision) =>
        thrown(() =>
          store.txn(
            txn({
              success: [
                { kind: "range", request: range("k", "", { revision }) },
                { kind: "put", request: put(`after ${revision}`, "") },
              ],
            }),
          ),
        ),
      );
    };
    const lazy = run(() => {});
    expect(run((bench) => finishCompaction(bench))).toEqual(lazy);
    expect(run(({ store }) => store.pruneSlice(store.compactedRevision))).toEqual(lazy);
    expect(
      run(({ store, log }) => log.compact((record) => store.isAlive(record, store.compactedRevision))),
    ).toEqual(lazy);
    expect(lazy[0]).toEqual(fails("Compacted"));
  });

  test("a put after an open-ended delete in one branch, which etcd allows, creates the key again", () => {
    const bench = freshStore();
    const { store } = bench;
    store.put(put("k", "old"));
    const result = store.txn(
      txn({
        success: [
          { kind: "deleteRange", request: del("k", "\0") },
          { kind: "put", request: put("k", "", { ignoreValue: true }) },
        ],
      }),
    );
    expect(result.revision).toBe(3);
    store.compact(3);
    finishCompaction(bench);
    const pair = decodeKeyValue(store.range(range("k")).kvs[0]!);
    expect([pair.version, pair.createRevision, pair.value.length]).toEqual([1, 3, 0]);
  });
});

/** Runs all steps, with `between` after each. Returns the result and the number of steps. */
function counted<Result>(steps: Steps<Result>, between = (): void => {}): readonly [Result, number] {
  for (let count = 1; ; count++) {
    const step = steps.next();
    if (step.done === true) return [step.value, count];
    between();
  }
}

describe("a long transaction", () => {
  const keys = Array.from({ length: 3_000 }, (_, at) => `k${at}`);
  const filled = (): Bench => {
    const bench = freshStore();
    for (const key of keys) bench.store.put(put(key, "old"));
    return bench;
  };

  test("takes many steps, whatever its operations are", () => {
    const { store } = filled();
    const ofAll = (op: (key: string) => RequestOp) => txn({ success: keys.map(op) });
    const stepsMin = keys.length / limits.applyStepKeys;
    const writes = [
      ofAll((key) => ({ kind: "put", request: put(key, "new") })),
      ofAll((key) => ({ kind: "deleteRange", request: del(key) })),
    ];
    const reads = ofAll((key) => ({ kind: "range", request: range(key) }));
    expect(counted(store.readTxn(reads))[1]).toBeGreaterThan(stepsMin);
    for (const request of writes)
      expect(counted(store.txnInSteps(request, () => {}))[1]).toBeGreaterThan(stepsMin);
  });

  test("that only reads sees one revision, although others write and compact between its steps", () => {
    const { store } = filled();
    const { revision } = store;
    const single = keys.map((key): RequestOp => ({ kind: "range", request: range(key) }));
    const span: RequestOp = { kind: "range", request: range("k999", "l") };
    const request = txn({ success: [...single, span] });
    const [result] = counted(store.readTxn(request), () => {
      store.put(put("k999", "new"));
      store.compact(store.revision);
    });
    assert(!(result instanceof TxnReading), "each range is short");
    const values = result.responses.map(
      (op) => op.kind === "range" && text(decodeKeyValue(op.result.kvs![0]!).value),
    );
    expect(new Set(values)).toEqual(new Set(["old"]));
    expect(result.revision).toBe(revision);
    expect(store.revision).toBeGreaterThan(revision);
  });

  test("that only reads a few large values leaves them to be read while they are sent", () => {
    const { store } = freshStore();
    for (const key of ["a", "b"]) store.put(put(key, "x".repeat(limits.answerStepBytes)));
    const [reading] = counted(
      store.readTxn(txn({ success: [{ kind: "range", request: range("a", "c") }] })),
      () => {},
    );
    assert(reading instanceof TxnReading, "the values are too long for one step");
    while (!reading.measure());
    const [response] = reading.result().responses;
    assert(response?.kind === "range", "a range has its answer");
    expect(response.result.unread?.bytes).toBeGreaterThan(2 * limits.answerStepBytes);
    reading.release();
  });

  test("that writes first leaves a large value to be read while it is sent, as one that only reads does", () => {
    const { store } = freshStore();
    store.put(put("a", "x".repeat(limits.answerStepBytes)));
    store.put(put("b", "small"));
    const reads = ["a", "b"].map((key): RequestOp => ({ kind: "range", request: range(key) }));
    const { responses } = store.txn(txn({ success: [{ kind: "put", request: put("c", "1") }, ...reads] }));
    expect(responses.slice(1)).toMatchObject([
      { result: { late: expect.anything(), count: 1 } },
      { result: { kvs: [expect.anything()], count: 1 } },
    ]);
  });

  // They can be more than the memory holds, on each member.
  test("reads no old pairs while it deletes, and no range after its last write", () => {
    const { store, log } = filled();
    const read = vi.spyOn(log, "read");
    const all = range("k", "l");
    const request = txn({
      success: [
        { kind: "put", request: put("j", "1") },
        { kind: "range", request: all },
      ],
    });
    const { responses } = store.txn(request);
    expect(responses[1]).toMatchObject({ result: { late: expect.anything(), count: keys.length } });
    expect(store.deleteRange(del("k", "l", true))).toMatchObject({ deleted: 3_000, late: expect.anything() });
    expect(read).not.toHaveBeenCalled();
  });

  test("reads a bounded number of pairs at once, however many ranges lie between its writes", () => {
    const { store, log } = filled();
    const read = vi.spyOn(log, "read");
    const ranges = (request: RangeRequest): RequestOp[] => Array(60).fill({ kind: "range", request });
    const writes = ["k0", "k1"].map((key): RequestOp => ({ kind: "put", request: put(key, "new") }));
    store.txn(
      txn({
        success: [writes[0]!, ...ranges(range("k", "l")), ...ranges(range("k100", "k101")), writes[1]!],
      }),
    );
    expect(read.mock.calls.length).toBeLessThanOrEqual(limits.txnKeysAtOnceMax);
  });

  // A later entry may use that memory (memory/buffer-pool.ts).
  test("leaves a range to be read later that needs nothing of the request's memory", () => {
    const { store } = filled();
    store.put(put("a", "not in the range"));
    const span = range("k", "l");
    const { responses } = store.txn(txn({ success: [{ kind: "range", request: span }] }));
    const [response] = responses;
    assert(response?.kind === "range" && response.result.late !== undefined, "the range is long");
    span.key.fill(0);
    span.rangeEnd.fill(0);
    const [first] = nextSlice(response.result.late.again()).kvs;
    expect(text(decodeKeyValue(first!).key)).toBe("k0");
  });
});

describe("compaction", () => {
  test("compacted revisions must rise and must not be in the future", () => {
    const { store } = freshStore();
    store.put(put("k", "v"));
    expect(store.compactedRevision).toBe(-1);
    expect(thrown(() => store.compact(3))).toEqual(fails("FutureRev"));
    expect(thrown(() => store.compact(-1))).toEqual(fails("Compacted"));
    store.compact(0);
    expect(thrown(() => store.compact(0))).toEqual(fails("Compacted"));
    store.compact(2);
    expect(thrown(() => store.compact(1))).toEqual(fails("Compacted"));
    expect(store.compactedRevision).toBe(2);
  });

  test("a tombstone at the compacted revision stays; the next compaction drops it", () => {
    const bench = freshStore();
    const { store, log } = bench;
    store.put(put("k", "v"));
    store.deleteRange(del("k"));
    store.put(put("other", "v"));
    store.compact(3);
    finishCompaction(bench);
    expect(log.records.map(({ main }) => main)).toEqual([3, 4]);
    store.compact(4);
    finishCompaction(bench);
    expect(log.records.map(({ main }) => main)).toEqual([4]);
  });

  // Known bug (durability): The revision went down after a crash during a compaction.
  // etcd #17780: compaction had dropped the newest revision, a tombstone. After a restart, new writes reused
  // old revisions.
  test("known bug: the revision went down. A restart after compaction of the newest tombstones keeps counting", () => {
    const bench = freshStore();
    const { store, log } = bench;
    store.put(put("k", "v"));
    store.deleteRange(del("k"));
    store.put(put("k", "v"));
    store.deleteRange(del("k"));
    store.compact(5);
    finishCompaction(bench);
    log.compact((record) => !record.tombstone);
    expect(log.records).toEqual([]);
    const next = freshStore({ log });
    next.store.finishRestore({ revision: 5, compactedRevision: 5 });
    expect([next.store.revision, next.store.compactedRevision]).toEqual([5, 5]);
    expect(next.store.put(put("k", "v")).revision).toBe(6);
    expect(thrown(() => next.store.range(range("k", "", { revision: 4 })))).toEqual(fails("Compacted"));
  });

  test("a compaction can be finished after a restart", () => {
    const bench = freshStore();
    const { store, log } = bench;
    for (let number = 0; number < 10; number++) store.put(put("k", String(number)));
    store.compact(9);
    const next = freshStore({ log });
    next.store.restoreSlice(sliceOf(log.records));
    next.store.finishRestore({ revision: 11, compactedRevision: 9 });
    finishCompaction(next);
    expect(log.records.map(({ main }) => main)).toEqual([9, 10, 11]);
  });
});

test("a restored key whose lease has ended has no lease, and can get another one", () => {
  const { store, log, leases } = freshStore();
  leases.grant(1n);
  leases.grant(2n);
  store.put(put("a", "v", { lease: 1n }));
  store.put(put("b", "v", { lease: 2n }));
  const next = freshStore({ log });
  next.leases.grant(2n);
  next.store.restoreSlice(sliceOf(log.records));
  next.store.finishRestore({ revision: store.revision, compactedRevision: -1 });
  expect([next.store.leased.count, ...next.store.keysOf(2n)]).toEqual([1, "b"]);
  next.store.put(put("a", "v", { lease: 2n }));
  expect([...next.store.keysOf(2n)].sort()).toEqual(["a", "b"]);
});
