/** If these fail, reads of a store that is larger than its cache cost many times what they return, or return damaged values. */
import { afterEach, describe, expect, it } from "vitest";
import { nextTurn, waitOver } from "../../../src/base/async/next-turn.js";
import { DamageError } from "../../../src/base/etcd/errors.js";
import { limits } from "../../../src/base/limits.js";
import { pairFields } from "../../../src/core/mvcc/codec.js";
import type { Fetch, FetchPurpose } from "../../../src/core/mvcc/contract.js";
import { RangeEncoder } from "../../../src/core/mvcc/range/range-encoder.js";
import type { LevelRevisionStore } from "../../../src/storage/leveldb/revision-store.js";
import { MemoryOrderedStore } from "../../support/fakes/memory-ordered-store.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { bytesOf, fill, openOn } from "../../support/store-fixture.js";

const usual = { ...limits };
afterEach(() => void Object.assign(limits, usual));

const pairBytes = 10_000;

/** Revisions 2 to 121 after a restart, by default with room for a tenth of them in the cache. `reads` has the size of each read from a file. */
async function coldStore(cacheBytes = 130_000) {
  const ordered = new MemoryOrderedStore();
  await fill(await openOn(ordered), 2, 121, pairBytes);
  const store = await openOn(ordered, cacheBytes);
  for await (const _ of store.heads());
  const reads: number[] = [];
  const { blockDisk } = ordered;
  const { read, readSync } = blockDisk;
  blockDisk.read = (file, offset, target) => {
    reads.push(target.length);
    return read.call(blockDisk, file, offset, target);
  };
  blockDisk.readSync = (file, offset, length) => {
    reads.push(length);
    return readSync.call(blockDisk, file, offset, length);
  };
  return { store, blockDisk, reads };
}

function fetchOf(
  store: LevelRevisionStore,
  mains: readonly number[],
  { isScan = false, earlierBytes = 0 } = {},
): Fetch {
  const fetch = store.fetch("client");
  if (isScan) fetch.bypassCache(earlierBytes);
  for (const main of mains) fetch.add(main, 0);
  return fetch;
}

const isPair = (bytes: Uint8Array | undefined, main: number) =>
  bytes !== undefined && Buffer.compare(bytes, bytesOf(main, 0, pairBytes)) === 0;

describe("thousands of fetches at once", () => {
  it("take one value each beyond a shared bound, so that requests do not fill the heap", async () => {
    const { store } = await coldStore();
    const waits: Promise<void>[] = [];
    const fetchUntilFull = (purpose: FetchPurpose = "client"): number => {
      const fetch = store.fetch(purpose);
      let count = 0;
      while (count < 100 && !fetch.isFull) fetch.add(2 + count++, 0);
      waits.push(waitOver(fetch));
      return count;
    };
    Object.assign(limits, { fetchedValuesMax: 250 });
    expect(Array.from({ length: 5 }, () => fetchUntilFull())).toEqual([100, 100, 50, 1, 1]);
    // All writes wait for an entry.
    expect(fetchUntilFull("member")).toBe(100);
    await Promise.all(waits);
    expect(fetchUntilFull()).toBeGreaterThan(50);
    await Promise.all(waits);
  });
});

describe("a long value", () => {
  it("costs one read of its own size, however many ask for it, and its size costs none", async () => {
    const { store, reads } = await coldStore();
    expect([store.peek(10, 0), store.sizeOf(10, 0)]).toEqual([undefined, pairBytes]);
    await Promise.all([waitOver(fetchOf(store, [10])), waitOver(fetchOf(store, [10]))]);
    expect(isPair(store.peek(10, 0), 10)).toBe(true);
    expect(isPair(store.read(50, 0), 50)).toBe(true);
    expect(reads).toEqual([pairBytes, pairBytes]);
  });

  it.for([
    ["member", true],
    ["entries", false],
  ] as const)("among others for %s brings its block into a roomy cache: %s", async ([purpose, hasBlock]) => {
    const { store } = await coldStore(10_000_000);
    const fetch = store.fetch(purpose);
    for (const main of [10, 50]) fetch.add(main, 0);
    await waitOver(fetch);
    expect([store.isInMemory(10, 0), store.isInMemory(11, 0)]).toEqual([true, hasBlock]);
  });

  it("that a put has replaced stays for the turn in which its entry ends, and then leaves the cache", async () => {
    const { store } = await coldStore();
    await waitOver(fetchOf(store, [10, 50]));
    const bothBytes = store.cachedBytes;
    store.noteReplaced(10, 0);
    await nextTurn();
    store.seal({ index: store.durableApplied.index + 1, term: 1 });
    expect(store.isInMemory(10, 0)).toBe(true);
    await nextTurn();
    expect([store.isInMemory(10, 0), store.isInMemory(50, 0)]).toEqual([false, true]);
    expect(store.cachedBytes).toBe(bothBytes / 2);
  });

  it("that ends one answer does not give back that answer's buffer when another one sends it", async () => {
    const { store } = await coldStore();
    await waitOver(fetchOf(store, [10]));
    const encoder = new RangeEncoder(undefined, pairFields.range, testMemory.pool);
    encoder.takeBorrowed(new Uint8Array(pairBytes));
    encoder.take(store.read(10, 0));
    expect(testMemory.pool.lentWith(encoder.takeParts().at(-1)!)).toBeDefined();
    expect(testMemory.pool.lentWith(store.read(10, 0))).toBeUndefined();
  });

  it.for([false, true])("that is damaged is never returned (scan: %s)", async (isScan) => {
    const { store, blockDisk } = await coldStore();
    blockDisk.files.get(1)![5_000]! ^= 1;
    const fetch = fetchOf(store, [2, 3], { isScan });
    await waitOver(fetch);
    expect(store.peek(2, 0) ?? fetch.borrow(2, 0)).toBeUndefined();
    expect(isPair(store.peek(3, 0) ?? fetch.borrow(3, 0), 3)).toBe(true);
    expect(() => store.read(2, 0)).toThrow(DamageError);
  });

  it("is fetched from its new block if a compaction moves it during the read", async () => {
    const { store, blockDisk } = await coldStore();
    const { read } = blockDisk;
    blockDisk.read = async (...args) => {
      blockDisk.read = read;
      await store.compact(121, ({ main }) => main % 2 === 0);
      return read(...args);
    };
    await waitOver(fetchOf(store, [10]));
    expect(isPair(store.peek(10, 0), 10)).toBe(true);
  });
});

describe("a scan of a store that fits into the cache", () => {
  const roomyBytes = 10_000_000;
  const late = { isScan: true, earlierBytes: 32 * 1024 * 1024 };
  const mains = Array.from({ length: 120 }, (_, at) => 2 + at);

  it("caches its first blocks, which it reads several at a time and once for all who wait", async () => {
    const { store, reads } = await coldStore(roomyBytes);
    await Promise.all([1, 2].map(() => waitOver(fetchOf(store, mains, { isScan: true }))));
    expect(mains.filter((main) => !isPair(store.peek(main, 0), main))).toEqual([]);
    expect(reads.length).toBeLessThan(7);
    expect(Math.max(...reads)).toBeLessThanOrEqual(256 * 1024);
  });

  it("reads later blocks past the cache", async () => {
    const { store } = await coldStore(roomyBytes);
    const { cachedBytes } = store;
    const scan = fetchOf(store, mains, late);
    await waitOver(scan);
    expect(mains.filter((main) => !isPair(store.peek(main, 0) ?? scan.borrow(main, 0), main))).toEqual([]);
    expect(store.cachedBytes).toBe(cachedBytes);
  });

  it("caches later blocks too if it takes only a small part of each", async () => {
    const { store } = await coldStore(roomyBytes);
    await waitOver(fetchOf(store, [10, 30, 50], late));
    expect([11, 31, 51].map((main) => store.isInMemory(main, 0))).toEqual([true, true, true]);
  });

  it.for([0, late.earlierBytes])("returns no damaged value after %d bytes", async (earlierBytes) => {
    const { store, blockDisk } = await coldStore(roomyBytes);
    blockDisk.files.get(1)![5_000]! ^= 1;
    const scan = fetchOf(store, mains, { isScan: true, earlierBytes });
    await waitOver(scan);
    expect(store.peek(2, 0) ?? scan.borrow(2, 0)).toBeUndefined();
    expect(() => store.read(2, 0)).toThrow(DamageError);
    expect(isPair(store.read(100, 0), 100)).toBe(true);
  });
});

describe("a replay of the history", () => {
  it("evicts the blocks that it has fetched and passed, but none that was cached before", async () => {
    const { store } = await coldStore(10_000_000);
    await waitOver(fetchOf(store, [2, 3, 4, 5]));
    await waitOver(store.fetchHistory(2, 1_000_000)!);
    store.evictHistory(60);
    expect([2, 40, 60, 100].map((main) => store.isInMemory(main, 0))).toEqual([true, false, true, true]);
  });
});

describe("a scan", () => {
  it("reads neighbours in one call whatever their order, and evicts nothing", async () => {
    const { store, reads } = await coldStore();
    await waitOver(fetchOf(store, [100]));
    const mains = Array.from({ length: 50 }, (_, at) => 2 + ((at * 7) % 50));
    const scan = fetchOf(store, mains, { isScan: true });
    await waitOver(scan);
    expect(mains.filter((main) => !isPair(scan.borrow(main, 0), main))).toEqual([]);
    expect(reads.length).toBe(2);
    expect(reads[1]).toBeLessThan(51 * pairBytes);
    expect(store.isInMemory(100, 0)).toBe(true);
  });

  it("gets little memory while others hold it, until those have rested for long", async () => {
    const { store } = await coldStore();
    const resting = [fetchOf(store, [2], { isScan: true }), fetchOf(store, [3], { isScan: true })];
    await Promise.all(resting.map(waitOver));
    const isFull = () => fetchOf(store, [10, 20, 30, 40, 50, 60, 70], { isScan: true }).isFull;
    expect(isFull()).toBe(true);
    store.dropUnread();
    store.dropUnread();
    expect(isFull()).toBe(false);
    expect(resting[0]!.borrow(2, 0)).toBeUndefined();
  });

  it("keeps what it has lent when the cache is emptied", async () => {
    const { store } = await coldStore();
    const scan = fetchOf(store, [2], { isScan: true });
    await Promise.all([scan, fetchOf(store, [100])].map(waitOver));
    expect(store.isInMemory(100, 0)).toBe(true);
    store.emptyCache();
    expect([store.cachedBytes, store.isInMemory(100, 0)]).toEqual([0, false]);
    expect(Buffer.compare(scan.borrow(2, 0)!, store.read(2, 0))).toBe(0);
  });

  it("takes few threads of a stalled disk, and a single value goes before its other reads", async () => {
    Object.assign(limits, { readsAtOnceMax: 2 });
    const { store, blockDisk, reads } = await coldStore();
    const { read } = blockDisk;
    const { promise: stall, resolve: resume } = Promise.withResolvers<void>();
    let begun = 0;
    blockDisk.read = (...args) => {
      begun++;
      return stall.then(() => read(...args));
    };
    const scan = waitOver(fetchOf(store, [10, 20, 30, 40, 50, 60, 70, 80], { isScan: true }));
    const single = waitOver(fetchOf(store, [100]));
    expect(begun).toBe(2);
    resume();
    await single;
    expect(reads.length).toBeLessThan(9);
    await scan;
  });
});
