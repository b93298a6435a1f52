/** If this fails, a member that is full of keys cannot delete them, start again, or install a snapshot. */
import { afterEach, expect, test } from "vitest";
import { isStoreError } from "../../../src/base/etcd/errors.js";
import { KeyLeaf } from "../../../src/core/mvcc/key-leaf.js";
import { fitShares, memoryShares } from "../../../src/memory/shares.js";
import { del, freshStore, put, range, sliceOf } from "./fakes.js";

afterEach(() => fitShares(Number.POSITIVE_INFINITY));

const large = 2 ** 26;

test.each([
  { main: 2 ** 52, sub: large - 1, age: 2 * large - 1, version: large - 1, size: large - 1, isFolded: true },
  { main: 5, sub: 0, age: 0, version: 1, size: 1, isFolded: true },
  { main: 2 ** 40, sub: large, age: 0, version: 1, size: 1, isFolded: false },
  { main: 2 ** 40, sub: 0, age: 2 * large, version: 2, size: 1, isFolded: false },
  { main: 2 ** 40, sub: 0, age: 1, version: large, size: 1, isFolded: false },
  { main: 2 ** 40, sub: 0, age: 0, version: 1, size: large, isFolded: false },
])("a delete takes no memory unless a number is huge, and keeps the revision before it: %j", (given) => {
  const { main, sub, age, version, size, isFolded } = given;
  const before = { main, sub, create: main - age, version };
  const leaf = new KeyLeaf();
  leaf.insert(0, "k");
  leaf.set(0, main, sub, before.create, version, size);
  leaf.delete(0, main + 1, 7);
  expect(leaf.older === undefined).toBe(isFolded);
  const read = () => [leaf.revisionAt(0, main), leaf.sizeAtRevision(0, main), leaf.revisionAt(0, main + 1)];
  const expected = [before, size, { main: main + 1, sub: 7, create: 0, version: 0 }];
  expect([read(), leaf.sizeAt(0)]).toEqual([expected, 0]);
  leaf.prune(main, () => expect.fail("a read at the compacted revision sees it"));
  leaf.retire(0);
  leaf.set(0, main + 2, 0, main + 2, 1, 9);
  expect(read()).toEqual(expected);
});

test("a compaction reports a folded revision once, so that its block is not skipped", () => {
  const leaf = new KeyLeaf();
  leaf.insert(0, "k");
  leaf.set(0, 5, 1, 5, 1, 9);
  leaf.delete(0, 7, 2);
  const droppedAt = (compacted: number): readonly string[] => {
    const dropped: string[] = [];
    leaf.prune(compacted, (main, sub) => void dropped.push(`${main}.${sub}`));
    return dropped;
  };
  expect([6, 7, 8].map(droppedAt)).toEqual([[], ["5.1"], ["7.2"]]);
});

test("a start holds the keys of a bounded number of revisions outside the index", () => {
  const { store, log } = freshStore();
  for (let at = 0; at < 100; at++) store.put(put(`${at}`.padEnd(1_000), ""));
  Object.assign(memoryShares, { restoreRunBytes: 10_000 });
  const next = freshStore({ log }).store;
  next.restoreSlice(sliceOf(log.records));
  expect(next.index.live).toBeGreaterThanOrEqual(90);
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
  Object.assign(memoryShares, { restoreRunBytes: 20_000 });
  const next = freshStore({ log }).store;
  next.restoreSlice(sliceOf(log.records), compactedRevision);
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
