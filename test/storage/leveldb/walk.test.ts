/**
 * Watches read history with `walk`, which must visit every revision once and in order. If it skipped one between the
 * pending revisions and the blocks, a watch would miss an event forever.
 */
import { expect, test } from "vitest";
import { equalBytes } from "../../../src/base/bytes.js";
import type { WatchedWrite } from "../../../src/core/mvcc/watch/event-batch.js";
import { writeOf } from "../../../src/core/mvcc/watch/long-events.js";
import type { LevelRevisionStore } from "../../../src/storage/leveldb/revision-store.js";
import { MemoryOrderedStore } from "../../support/fakes/memory-ordered-store.js";
import { bytesOf, fill, openOn } from "../../support/store-fixture.js";

function walked(
  store: LevelRevisionStore,
  fromMain: number,
  max = Number.POSITIVE_INFINITY,
): readonly string[] {
  const texts: string[] = [];
  store.walk(fromMain, ({ main, sub, tombstone, keyValue }) => {
    if (!equalBytes(keyValue, bytesOf(main, sub, keyValue.length)))
      throw new Error(`${main}.${sub} is damaged`);
    texts.push(`${main}.${sub}${tombstone ? "t" : ""}`);
    return texts.length < max;
  });
  return texts;
}

function names(from: number, to: number): readonly string[] {
  return Array.from({ length: Math.max(to - from + 1, 0) }, (_, at) => `${from + at}.0`);
}

test("visits the blocks and then the unflushed revisions, from any start", async () => {
  const store = await openOn(new MemoryOrderedStore());
  await fill(store, 2, 500);
  for (let main = 501; main <= 520; main++) store.append(main, 0, false, bytesOf(main, 0, 300));
  store.append(521, 0, false, bytesOf(521, 0, 9));
  store.append(521, 1, true, bytesOf(521, 1, 9));
  for (const from of [0, 2, 3, 217, 218, 219, 500, 501, 520]) {
    expect(walked(store, from)).toEqual([...names(Math.max(from, 2), 520), "521.0", "521.1t"]);
  }
  expect(walked(store, 521)).toEqual(["521.0", "521.1t"]);
  expect(walked(store, 522)).toEqual([]);
  expect(walked(store, 499, 3)).toEqual(["499.0", "500.0", "501.0"]);
});

test("lends an unflushed value without a copy, and an event outlives its memory", async () => {
  const store = await openOn(new MemoryOrderedStore());
  const memory = store.allocate(300);
  memory.set(bytesOf(2, 0, 300));
  store.append(2, 0, false, memory);
  const writes: WatchedWrite[] = [];
  store.walk(2, (record) => {
    expect(record.keyValue.buffer === memory.buffer).toBe(true);
    return writes.push(writeOf(record, "key")) > 0;
  });
  memory.fill(0);
  expect(equalBytes(writes[0]!.keyValue, bytesOf(2, 0, 300))).toBe(true);
});

test("continues inside a revision that fills several blocks, before and after its flush", async () => {
  const store = await openOn(new MemoryOrderedStore());
  for (let sub = 0; sub < 600; sub++) store.append(2, sub, false, bytesOf(2, sub, 300));
  const subsFrom = (fromSub: number): readonly number[] => {
    const subs: number[] = [];
    store.walk(2, ({ sub }) => subs.push(sub) < 2, fromSub);
    return subs;
  };
  const starts = [0, 217, 218, 599, 600];
  const expected = [[0, 1], [217, 218], [218, 219], [599], []];
  expect(starts.map(subsFrom)).toEqual(expected);
  store.seal({ index: 2, term: 1 });
  await store.flush();
  expect(starts.map(subsFrom)).toEqual(expected);
});

test("is complete at every step of a flush and of a compaction of older revisions", async () => {
  const ordered = new MemoryOrderedStore();
  const store = await openOn(ordered);
  await fill(store, 2, 300);
  const seen: (readonly string[])[] = [];
  const batch = ordered.batch.bind(ordered);
  ordered.batch = async (operations) => {
    seen.push(walked(store, 150));
    await batch(operations);
    seen.push(walked(store, 150));
    queueMicrotask(() => seen.push(walked(store, 150)));
  };
  for (let main = 301; main <= 310; main++) store.append(main, 0, false, bytesOf(main, 0, 300));
  store.seal({ index: 310, term: 1 });
  await store.flush();
  await store.compact(150, ({ main }) => main >= 150 || main % 3 === 0);
  await store.defragment();
  seen.push(walked(store, 150));
  expect(seen.length).toBeGreaterThan(5);
  for (const texts of seen) expect(texts).toEqual(names(150, 310));
  expect(walked(store, 140).slice(0, 4)).toEqual(["141.0", "144.0", "147.0", "150.0"]);
});
