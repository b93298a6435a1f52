/** The heads of long values. Without them, a start, a hash and a compaction of 100 GB would read 100 GB. */

import { afterEach, describe, expect, it } from "vitest";
import { DamageError } from "../../../src/base/etcd/errors.js";
import { limits } from "../../../src/base/limits.js";
import { RevisionHash } from "../../../src/core/mvcc/compaction-hash.js";
import { KeyIndex } from "../../../src/core/mvcc/key-index/key-index.js";
import { KeyValueHead } from "../../../src/core/mvcc/key-value.js";
import type { LevelRevisionStore } from "../../../src/storage/leveldb/revision-store.js";
import { MemoryOrderedStore } from "../../support/fakes/memory-ordered-store.js";
import { bytesOf, fill, openOn } from "../../support/store-fixture.js";
import { storedRecords } from "../../support/stored-records.js";

const usual = { ...limits };
afterEach(() => void Object.assign(limits, usual));

/** Counts the bytes that are read from the files of blocks. */
function countReads({ blockDisk }: MemoryOrderedStore): { bytes: number } {
  const count = { bytes: 0 };
  const { read, readSync } = blockDisk;
  blockDisk.read = (file, offset, target) => {
    count.bytes += target.length;
    return read.call(blockDisk, file, offset, target);
  };
  blockDisk.readSync = (file, offset, length) => {
    count.bytes += length;
    return readSync.call(blockDisk, file, offset, length);
  };
  return count;
}

async function hashOf(store: LevelRevisionStore): Promise<number> {
  const hash = new RevisionHash();
  for await (const slice of store.heads()) for (const record of slice.records()) hash.add(record);
  return hash.value;
}

async function hashOfValues(store: LevelRevisionStore): Promise<number> {
  const hash = new RevisionHash();
  for (const record of await storedRecords(store)) hash.add(record);
  return hash.value;
}

/** As a release without heads has written it. */
async function storeWithoutHeads(): Promise<MemoryOrderedStore> {
  const ordered = new MemoryOrderedStore();
  Object.assign(limits, { headPairBytesMin: Number.POSITIVE_INFINITY });
  await fill(await openOn(ordered), 2, 41, 100_000);
  Object.assign(limits, usual);
  return ordered;
}

it("long keys are not stored again as heads, for which a flush on a full disk has no room", async () => {
  const ordered = new MemoryOrderedStore();
  const store = await openOn(ordered);
  const index = new KeyIndex();
  store.appendTombstone(2, 0, index.restore("k".repeat(500_000), 2, 0, 0, 0, 0), index);
  store.seal({ index: 2, term: 1 });
  await store.flush();
  expect(store.sizeBytes).toBeLessThan(600_000);
});

describe("a store of long values", () => {
  it.for([2_000, 10_000, 100_000])(
    "of %i bytes gives its keys and its hash without reading them",
    async (length) => {
      const ordered = new MemoryOrderedStore();
      const last = Math.min(1_000, 10_000_000 / length);
      await fill(await openOn(ordered), 2, last, length);
      const store = await openOn(ordered);
      const read = countReads(ordered);
      const hash = await hashOf(store);
      const head = new KeyValueHead();
      const whole = new KeyValueHead();
      let main = 2;
      for await (const slice of store.heads()) {
        for (const { keyValue } of slice.records()) {
          head.read(keyValue);
          whole.read(bytesOf(main++, 0, length));
          expect({ ...head }).toEqual({ ...whole });
        }
      }
      expect(main).toBe(last + 1);
      expect(read.bytes).toBeLessThan(100_000);
      expect(hash).toBe(await hashOfValues(store));
    },
  );

  it("drops old revisions without reading them, and reads only blocks of which a part stays", async () => {
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered);
    await fill(store, 2, 101, 100_000);
    const read = countReads(ordered);
    await store.compact(101, ({ main }) => main > 51);
    expect(read.bytes).toBe(0);
    expect((await storedRecords(store)).map(({ main }) => main)).toEqual(
      Array.from({ length: 50 }, (_, at) => at + 52),
    );
  });
});

describe("the background check", () => {
  it("finds a damaged value that nobody has read", async () => {
    const ordered = new MemoryOrderedStore();
    await fill(await openOn(ordered), 2, 41, 100_000);
    const file = ordered.blockDisk.files.get(1)!;
    file[3_000_000]! ^= 1;
    const store = await openOn(ordered);
    const pass = async () => {
      for (let step = 0; step < 10; step++) await store.check();
    };
    await expect(pass()).rejects.toThrow(DamageError);
  });

  it("gives heads to the blocks of an earlier release, which loses nothing if the member crashes meanwhile", async () => {
    const ordered = await storeWithoutHeads();
    const store = await openOn(ordered);
    const expected = await hashOfValues(store);
    expect(await hashOf(store)).toBe(expected);
    await store.check();
    ordered.beforeBatch = () => {
      throw new Error("crash");
    };
    await expect(store.check()).rejects.toThrow("crash");
    ordered.beforeBatch = () => {};
    const next = await openOn(ordered);
    expect(await hashOf(next)).toBe(expected);
    for (let step = 0; step < 5; step++) await next.check();
    const read = countReads(ordered);
    expect(await hashOf(next)).toBe(expected);
    expect(read.bytes).toBe(0);
    expect((await storedRecords(await openOn(ordered))).length).toBe(40);
  });

  it("does not bring back a block that a compaction drops at the same time", async () => {
    const ordered = await storeWithoutHeads();
    const store = await openOn(ordered);
    await Promise.all([store.check(), store.compact(41, ({ main }) => main % 2 === 0), store.check()]);
    expect((await storedRecords(await openOn(ordered))).length).toBe(20);
  });
});
