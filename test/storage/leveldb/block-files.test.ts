/** Large blocks lie in files beside LevelDB. No crash, compaction or open view may lose one. */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import { RefusalError } from "../../../src/base/etcd/errors.js";
import { limits } from "../../../src/base/limits.js";
import { BlockDirectory } from "../../../src/storage/leveldb/blocks/block-directory.js";
import type { LevelRevisionStore } from "../../../src/storage/leveldb/revision-store.js";
import { MemoryOrderedStore } from "../../support/fakes/memory-ordered-store.js";
import { bytesOf, fill, openIn, openOn, reclaimAll } from "../../support/store-fixture.js";
import { storedRecords } from "../../support/stored-records.js";
import { changeLimits, restoreLimits } from "../../support/vitest/changed-limits.js";
import { storePath } from "../store-path.js";

afterEach(restoreLimits);

async function expectRevisions(store: LevelRevisionStore, mains: readonly number[], length: number) {
  const records = await storedRecords(store);
  expect(records.map(({ main }) => main)).toEqual(mains);
  for (const { main, keyValue } of records)
    expect(Buffer.compare(keyValue, bytesOf(main, 0, length))).toBe(0);
}

const counted = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, at) => from + at);

describe("a large value", () => {
  it("is written once beside the log, whatever is flushed after it", async () => {
    const ordered = new MemoryOrderedStore();
    let written = 0;
    const { batch } = ordered;
    ordered.batch = (operations) => {
      for (const { value } of operations) written += value?.length ?? 0;
      return batch.call(ordered, operations);
    };
    const store = await openOn(ordered);
    for (let main = 2; main <= 41; main++) await fill(store, main, main, 100_000);
    const inFiles = [...ordered.blockDisk.files.values()].reduce((sum, { length }) => sum + length, 0);
    expect(written + inFiles).toBeLessThan(40 * 100_000 * 1.02);
    await expectRevisions(await openOn(ordered), counted(2, 41), 100_000);
  });

  it("has a file to itself, so a compaction frees its space and copies no other value", async () => {
    const lengthBytes = limits.loneBlockBytesMin;
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered);
    await fill(store, 2, 21, lengthBytes);
    let copies = 0;
    ordered.blockDisk.beforeAppend = () => {
      copies++;
    };
    const stay = counted(2, 21).filter((main) => main % 3 > 0);
    await store.compact(21, ({ main }) => main % 3 > 0);
    expect(copies).toBe(0);
    expect(ordered.blockDisk.files.size).toBe(stay.length);
    // The next small blocks must not join the last of them.
    const again = await openOn(ordered);
    await fill(again, 22, 22, limits.blockInFileBytesMin);
    expect(ordered.blockDisk.files.size).toBe(stay.length + 1);
    await again.compact(22, ({ main }) => main === 22);
    expect(ordered.blockDisk.files.size).toBe(1);
  });

  it("of an earlier version, inside LevelDB, is read as before and moves to a file after a compaction", async () => {
    const directory = await storePath();
    changeLimits({ blockInFileBytesMin: Number.POSITIVE_INFINITY });
    const earlier = await openIn(directory);
    await fill(earlier, 2, 100, 20_000);
    await earlier.close();
    const files = () => readdir(join(directory, "db-1", "blocks")).catch(() => []);
    expect(await files()).toEqual([]);

    restoreLimits();
    const store = await openIn(directory);
    await expectRevisions(store, counted(2, 100), 20_000);
    await store.compact(100, ({ main }) => main % 2 === 0);
    await reclaimAll(store);
    expect(await files()).toEqual(["1.blocks"]);
    await store.close();
    const again = await openIn(directory);
    await expectRevisions(
      again,
      counted(2, 100).filter((main) => main % 2 === 0),
      20_000,
    );
    await again.close();
  });
});

it("of which a write failed takes no more of a full disk than before", async () => {
  const directory = await storePath();
  const disk = new BlockDirectory(directory, () => false);
  await disk.append([{ file: 1, offset: 0, parts: [new Uint8Array(100)] }]);
  // The system takes the first 1,024 parts, and Node.js refuses the last one.
  const parts = [...Array.from({ length: 1_024 }, () => new Uint8Array(10)), { length: 1 } as Uint8Array];
  await expect(disk.append([{ file: 1, offset: 100, parts }])).rejects.toThrow();
  expect(await disk.list()).toEqual([{ file: 1, sizeBytes: 100 }]);
  await disk.close();
});

it("can be read from more files than a process may open", async () => {
  const directory = await storePath();
  const disk = new BlockDirectory(directory, () => false, false);
  const files = counted(1, 1_100);
  for (const file of files) await disk.append([{ file, offset: 0, parts: [bytesOf(file, 0, 100)] }]);
  const opened = (await readdir("/proc/self/fd").catch(() => [])).length;
  expect(opened).toBeLessThan(files.length);
  const read = await Promise.all(files.map((file) => disk.read(file, 0, Buffer.alloc(100))));
  expect(read).toEqual(files.map((file) => bytesOf(file, 0, 100)));
  await disk.close();
  expect((await disk.list()).map(({ sizeBytes }) => sizeBytes)).toEqual(files.map(() => 100));
});

describe("a file of blocks", () => {
  it("is removed when a compaction leaves little in it, and the rest moves", async () => {
    changeLimits({ blockFileBytes: 200_000 });
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered);
    for (let main = 2; main <= 61; main++) await fill(store, main, main, 40_000);
    expect(ordered.blockDisk.files.size).toBeGreaterThan(10);
    await store.compact(61, ({ main }) => main % 10 === 0);
    await reclaimAll(store);
    const stay = counted(1, 6).map((tens) => tens * 10);
    const inFiles = [...ordered.blockDisk.files.values()].reduce((sum, { length }) => sum + length, 0);
    expect(inFiles).toBeLessThan(2 * stay.length * 40_000 + 200_000);
    await expectRevisions(store, stay, 40_000);
    await expectRevisions(await openOn(ordered), stay, 40_000);
  });

  it("is small in a small store, and one is emptied after the other, because the disk may be full", async () => {
    changeLimits({ blockFileBytesMin: 200_000 });
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered);
    for (let main = 2; main <= 101; main++) await fill(store, main, main, 40_000);
    const { blockDisk } = ordered;
    const inFiles = () => [...blockDisk.files.values()].reduce((sum, { length }) => sum + length, 0);
    const before = inFiles();
    let most = 0;
    blockDisk.beforeAppend = () => {
      most = Math.max(most, inFiles());
    };
    await store.compact(101, ({ main }) => main % 5 < 2);
    await reclaimAll(store);
    expect(most).toBeGreaterThan(0);
    expect(most).toBeLessThan(before + 200_000);
    expect(inFiles()).toBeLessThan(before * 0.6);
  });

  it("is emptied in the background, a bounded part with each step", async () => {
    changeLimits({ blockFileBytes: 400_000, reclaimStepBytes: 80_000 });
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered);
    await fill(store, 2, 41, 40_000);
    let batches = 0;
    ordered.beforeBatch = () => void batches++;
    const alive = (main: number) => main > 11 || main % 3 === 0;
    await store.compact(41, ({ main }) => alive(main));
    expect([batches, ordered.blockDisk.files.has(1)]).toEqual([1, true]);
    await store.reclaim();
    expect([batches, ordered.blockDisk.files.has(1)]).toEqual([2, true]);
    await expectRevisions(await openOn(ordered), counted(2, 41).filter(alive), 40_000);
    await store.reclaim();
    expect([batches, ordered.blockDisk.files.has(1)]).toEqual([3, false]);
    await expectRevisions(await openOn(ordered), counted(2, 41).filter(alive), 40_000);
  });

  it("stays while an image is read that needs it, although all its blocks are gone", async () => {
    changeLimits({ blockFileBytes: 100_000 });
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered);
    for (let main = 2; main <= 21; main++) await fill(store, main, main, 40_000);
    const before = ordered.blockDisk.files.size;
    const snapshot = await store.openSnapshot();
    await store.compact(21, () => false);
    expect(ordered.blockDisk.files.size).toBe(before);
    let bytes = 0;
    for await (const chunk of snapshot.chunks()) bytes += chunk.length;
    expect(bytes).toBeGreaterThan(20 * 40_000);
    await snapshot.close();
    expect(ordered.blockDisk.files.size).toBeLessThan(2);
  });

  // Known bug (durability): A crash in the middle of a defragmentation.
  it("loses nothing if the member crashes at any step of a defragmentation", async () => {
    changeLimits({ blockFileBytesMin: 200_000, blockReadBytesMax: 100_000, reclaimStepBytes: 100_000 });
    let crashes = 0;
    for (let steps = 0; crashes === steps; steps++) {
      const ordered = new MemoryOrderedStore();
      const store = await openOn(ordered);
      for (let main = 2; main <= 16; main++) await fill(store, main, main, 40_000);
      await store.compact(16, ({ main }) => main % 5 < 4);
      let done = 0;
      ordered.beforeBatch = () => {
        if (done++ === steps) throw new Error("crash");
      };
      await store.defragment().catch(() => crashes++);
      ordered.beforeBatch = () => {};
      const stay = counted(2, 16).filter((main) => main % 5 < 4);
      await expectRevisions(await openOn(ordered), stay, 40_000);
    }
    expect(crashes).toBeGreaterThan(1);
  });

  it("that a crash left without a key is removed with the next flush, not before", async () => {
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered);
    ordered.beforeBatch = () => {
      throw new Error("crash");
    };
    await expect(fill(store, 2, 2, 100_000)).rejects.toThrow("crash");
    ordered.beforeBatch = () => {};
    expect([...ordered.blockDisk.files.keys()]).toEqual([1]);
    const next = await openOn(ordered);
    expect([...ordered.blockDisk.files.keys()]).toEqual([1]);
    await fill(next, 2, 3, 100_000);
    expect([...ordered.blockDisk.files.keys()]).toEqual([2]);
    await expectRevisions(await openOn(ordered), [2, 3], 100_000);
  });

  it("without a key stays while a start reads the whole store, which it has not compared with the log yet", async () => {
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered);
    await fill(store, 2, 2, 100);
    ordered.beforeBatch = () => {
      throw new Error("crash");
    };
    await expect(fill(store, 3, 3, 100_000)).rejects.toThrow("crash");
    ordered.beforeBatch = () => {};
    const next = await openOn(ordered);
    await expectRevisions(next, [2], 100);
    expect([...ordered.blockDisk.files.keys()]).toEqual([1]);
    await fill(next, 3, 3, 100);
    expect([...ordered.blockDisk.files.keys()]).toEqual([]);
  });

  it("that is missing stops the start and leaves the rest alone", async () => {
    const ordered = new MemoryOrderedStore();
    await fill(await openOn(ordered), 2, 30, 40_000);
    const file = ordered.blockDisk.files.get(1)!;
    ordered.blockDisk.files.delete(1);
    await expect(openOn(ordered)).rejects.toThrow(RefusalError);
    ordered.blockDisk.files.set(1, file);
    await expectRevisions(await openOn(ordered), counted(2, 30), 40_000);
  });
});
