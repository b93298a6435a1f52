/** If this fails, a member that is full of keys cannot delete them, start again, or install a snapshot. */

import { afterEach, expect, test } from "vitest";
import { finish } from "../../../src/base/async/steps.js";
import { isStoreError } from "../../../src/base/etcd/errors.js";
import { KeyIndex } from "../../../src/core/mvcc/key-index/key-index.js";
import { del, freshStore, put, range, sliceOf } from "../../support/fakes/mvcc.js";
import { changeLimits, restoreLimits } from "../../support/vitest/changed-limits.js";

afterEach(() => restoreLimits());

const everything = Number.POSITIVE_INFINITY;

test("an empty index has no pages, and one of a hundred keys a few kilobytes", () => {
  const index = new KeyIndex();
  expect(index.pageBytes).toBe(0);
  for (let at = 0; at < 100; at++) index.put(`key/${at}`, at + 2, 0);
  expect(index.pageBytes).toBeLessThan(4_096);
});

test.each([
  { order: "ascending", factor: 1, count: 200_000, keyBytes: 8 },
  { order: "descending", factor: 199_999, count: 200_000, keyBytes: 8 },
  { order: "mixed", factor: 7_919, count: 200_000, keyBytes: 8 },
  { order: "mixed", factor: 7_919, count: 5_000, keyBytes: 4_000 },
  { order: "mixed", factor: 7, count: 20, keyBytes: 1_400_000 },
])(
  "keys of $keyBytes bytes in $order order take little more, also when deleted, and nothing when compacted",
  (given) => {
    const { factor, count, keyBytes } = given;
    const index = new KeyIndex();
    const keyAt = (at: number): string => `${(at * factor) % count}`.padStart(8).padEnd(keyBytes);
    const ids = Array.from({ length: count }, (_, at) =>
      index.restore(keyAt(at), at + 2, 0, at + 2, 1, keyBytes),
    );
    const fullBytes = index.pageBytes;
    expect(fullBytes / count).toBeLessThan(1.1 * keyBytes + 26);
    for (const [at, id] of ids.entries()) if (at % 20 > 0) index.tombstone(id, count + 2, at);
    expect(index.pageBytes - fullBytes).toBeLessThan(12 * count + 2 ** 20);
    index.prune("", count + 3, everything);
    expect(index.pageBytes).toBeLessThan(fullBytes / 2);
    for (const [at, id] of ids.entries()) if (at % 20 === 0) index.tombstone(id, count + 4, at);
    index.prune("", count + 5, everything);
    expect(index.pageBytes).toBe(0);
  },
);

test("a compaction joins sparse leaves", () => {
  const index = new KeyIndex();
  for (let at = 0; at < 1_000; at++) index.put(`${1_000 + at}`, 2, at);
  for (let at = 0; at < 1_000; at++) if (at % 100 > 0) index.tombstone(index.idOf(`${1_000 + at}`), 3, at);
  index.prune("", 4, everything);
  // A slice ends only between leaves.
  expect(index.prune("", 4, 1)).toBeUndefined();
});

test("a list of a lease's keys outlives their deletion, and never names the keys that get their IDs", () => {
  const { store, leases } = freshStore();
  leases.grant(-5n);
  for (const key of ["b", "a"]) store.put(put(key, "", { lease: -5n }));
  const keys = finish(store.keysOf(-5n).sorted());
  const revision = finish(store.deleteKeysInSteps(keys));
  expect([...keys]).toEqual(["a", "b"]);
  store.index.prune("", revision + 1, everything);
  expect(store.pageBytes).toBe(0);
  for (const key of ["c", "d"]) store.put(put(key, ""));
  expect(() => [...keys]).toThrow(expect.toSatisfy((error) => isStoreError(error, "Compacted")));
});

test("a start does not load what an unfinished compaction had dropped from memory", () => {
  const { store, log } = freshStore();
  for (let at = 0; at < 300; at++) {
    store.put(put(`gone/${at}`, ""));
    store.put(put("kept", `${at}`));
    store.deleteRange(del(`gone/${at}`));
  }
  const compactedRevision = store.put(put("last", "")).revision;
  const { revision } = store.put(put("kept", "newest"));
  const next = freshStore({ log }).store;
  changeLimits({ restoreRunBytes: 1_000 });
  next.restoreSlice(sliceOf(log.records), compactedRevision);
  expect(next.index.live).toBeGreaterThan(0);
  expect(next.pageBytes).toBeLessThan(store.pageBytes / 10);
  next.finishRestore({ revision, compactedRevision });
  expect([next.index.newestUpTo("gone/0", revision), next.index.get("kept", 3)]).toEqual([
    undefined,
    undefined,
  ]);
  for (const at of [compactedRevision, revision]) {
    const all = range("\0", "\0", { revision: at });
    expect(next.range(all)).toEqual(store.range(all));
  }
});

test("a read that began before the index was freed fails, and does not end early", () => {
  const { store } = freshStore();
  store.put(put("a", ""));
  const cursor = store.openRange(range("a", "z"));
  store.index.close();
  const stopped = expect.toSatisfy((error) => isStoreError(error, "Stopped"));
  expect(() => cursor.nextInto({ take: () => {} })).toThrow(stopped);
  expect(() => store.range(range("a", "z", { countOnly: true }))).toThrow(stopped);
  expect(store.keyCount).toBe(0);
});
