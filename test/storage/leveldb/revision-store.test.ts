import { afterEach, describe, expect, it, vi } from "vitest";
import { AssertionError } from "../../../src/base/assert.js";
import { DamageError, isStoreError } from "../../../src/base/etcd/errors.js";
import { failpoints } from "../../../src/base/etcd/failpoint.js";
import { limits } from "../../../src/base/limits.js";
import { recordKinds } from "../../../src/storage/leveldb/keys.js";
import { LevelRevisionStore } from "../../../src/storage/leveldb/revision-store.js";
import { MemoryOrderedStore } from "../../support/fakes/memory-ordered-store.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { bytesOf, deps, fill, openOn, options, reclaimAll } from "../../support/store-fixture.js";
import { storedRecords } from "../../support/stored-records.js";

const blockCount = (ordered: MemoryOrderedStore) => ordered.count(recordKinds.block);

describe("a flush", () => {
  it("writes only whole units", async () => {
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered);
    store.append(2, 0, false, bytesOf(2, 0, 10));
    store.setState("mvcc/revision", Uint8Array.of(1));
    store.seal({ index: 4, term: 1 });
    store.setState("mvcc/revision", Uint8Array.of(2));
    store.seal({ index: 5, term: 1 });
    store.append(3, 0, false, bytesOf(3, 0, 10));
    store.setState("mvcc/revision", Uint8Array.of(3));
    await store.flush();
    expect(store.durableApplied).toEqual({ index: 5, term: 1 });
    expect(store.pendingBytes).toBeGreaterThan(10);

    const after = await openOn(ordered);
    expect(after.durableApplied).toEqual({ index: 5, term: 1 });
    expect((await storedRecords(after)).map(({ main }) => main)).toEqual([2]);
    expect(after.getState("mvcc/revision")).toEqual(Buffer.from([2]));
    expect(store.getState("mvcc/revision")).toEqual(Buffer.from([3]));
  });

  it("leaves nothing pending once everything is durable", async () => {
    const store = await openOn(new MemoryOrderedStore());
    await fill(store, 2, 50);
    expect(store.pendingBytes).toBe(0);
    expect(store.sizeInUseBytes).toBeGreaterThan(49 * 300);
  });

  it("keeps a state record even if the caller reuses its memory", async () => {
    const store = await openOn(new MemoryOrderedStore());
    const reused = bytesOf(2, 0, 40);
    store.setState("alarm/1", reused);
    reused.fill(0);
    expect(Buffer.from(store.getState("alarm/1")!)).toEqual(Buffer.from(bytesOf(2, 0, 40)));
  });

  it("of one record, repeated a thousand times, leaves few blocks and rewrites each record only a few times", async () => {
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered);
    let written = 0;
    const batch = ordered.batch.bind(ordered);
    ordered.batch = (operations) => {
      for (const { value } of operations) written += value?.length ?? 0;
      return batch(operations);
    };
    for (let main = 2; main <= 1_001; main++) await fill(store, main, main);
    // 300,000 bytes fill 5 to 10 blocks of 32 to 64 KiB, and there are at most log2(32 KiB / 336 B) = 7 small ones.
    expect(blockCount(ordered)).toBeLessThanOrEqual(17);
    expect(written).toBeLessThan(8 * 1_000 * 336);
  });

  it("of a record larger than a block makes a separate block", async () => {
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered, 0);
    await fill(store, 2, 4, limits.blockBytesMax + 1);
    expect(blockCount(ordered)).toBe(3);
    expect(store.read(3, 0).length).toBe(limits.blockBytesMax + 1);
  });

  it("of much data uses several batches of whole units, in order", async () => {
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered);
    let batches = 0;
    ordered.beforeBatch = () => {
      batches++;
    };
    await fill(store, 2, 1_001, (2.5 * testMemory.shares.storeBatchBytesMax) / 1_000);
    expect(batches).toBe(3);
    expect((await storedRecords(store)).length).toBe(1_000);
  });

  it("reaches etcd's failpoints in etcd's order", async () => {
    const passed: string[] = [];
    const names = [
      "beforeStartDBTxn",
      "beforeWritebackBuf",
      "afterWritebackBuf",
      "afterStartDBTxn",
      "commitBeforePreCommitHook",
      "commitAfterPreCommitHook",
      "beforeCommit",
      "afterCommit",
    ] as const;
    const store = await openOn(new MemoryOrderedStore());
    for (const name of names) {
      failpoints[name] = () => {
        passed.push(name);
        return undefined;
      };
    }
    await fill(store, 2, 2);
    expect(passed).toEqual(names);
  });

  it("still works after a defragmentation failed at defragdbFail", async () => {
    const store = await openOn(new MemoryOrderedStore());
    await fill(store, 2, 100);
    failpoints.defragdbFail = () => "no space left on device";
    await expect(store.defragment()).rejects.toThrow("no space left on device");
    failpoints.defragdbFail = undefined;
    await fill(store, 101, 200);
    await store.defragment();
    expect((await storedRecords(store)).length).toBe(199);
  });
});

const usual = { ...limits };
afterEach(() => {
  Object.assign(limits, usual);
  for (const name of Object.keys(failpoints)) delete failpoints[name as keyof typeof failpoints];
});

describe("a disk that fails", () => {
  it("makes the store refuse all further writes", async () => {
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered);
    await fill(store, 2, 10);
    ordered.beforeBatch = () => {
      throw new Error("no space left on device");
    };
    await expect(fill(store, 11, 12)).rejects.toThrow("no space left");
    ordered.beforeBatch = () => {};
    expect(() => store.seal({ index: 13, term: 1 })).toThrow("no space left");
    await expect(store.flush()).rejects.toThrow("no space left");
    await expect(store.compact(5, () => true)).rejects.toThrow("no space left");
    await expect(store.openSnapshot()).rejects.toThrow("no space left");
    expect((await storedRecords(await openOn(ordered))).length).toBe(9);
  });
});

describe("a caller's mistake is an assertion", () => {
  it("for revisions out of order, an applied index that goes back, a revision that is not there", async () => {
    const store = await openOn(new MemoryOrderedStore());
    await fill(store, 2, 5);
    expect(() => store.append(5, 0, false, new Uint8Array(1))).toThrow(AssertionError);
    expect(() => store.seal({ index: 4, term: 1 })).toThrow(AssertionError);
    expect(() => store.read(5, 1)).toThrow(AssertionError);
    expect(() => store.read(1, 0)).toThrow(AssertionError);
    store.seal({ index: 6, term: 1 });
    const flush = store.flush();
    await expect(store.flush()).rejects.toThrow(AssertionError);
    await flush;
  });

  it("for an older revision than the newest stored, after a reopen", async () => {
    const ordered = new MemoryOrderedStore();
    await fill(await openOn(ordered), 2, 5);
    const store = await openOn(ordered);
    expect(() => store.append(5, 0, false, new Uint8Array(1))).toThrow(AssertionError);
    store.append(5, 1, false, new Uint8Array(1));
  });
});

describe("a scan", () => {
  it("does not see merges and compactions that run meanwhile", async () => {
    const store = await openOn(new MemoryOrderedStore());
    await fill(store, 2, 600, 10_000);
    const seen: number[] = [];
    for await (const slice of store.heads()) {
      if (seen.length === 0) {
        await store.compact(600, ({ main }) => main === 600);
        await fill(store, 601, 700, 10_000);
      }
      seen.push(...slice.records().map(({ main }) => main));
    }
    expect(seen).toEqual(Array.from({ length: 599 }, (_, at) => at + 2));
  });

  it("detects a block that is missing on disk", async () => {
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered);
    await fill(store, 2, 2_000);
    let nth = 0;
    ordered.damage(recordKinds.block, (value) => (nth++ === 3 ? undefined : value));
    await expect(storedRecords(store)).rejects.toThrow(DamageError);
    await expect(store.compact(2_000, () => true)).rejects.toThrow(DamageError);
  });
});

describe("a compaction", () => {
  it("removes dead revisions, merges the rest, and keeps the blocks above it", async () => {
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered);
    await fill(store, 2, 4_001, 1_000);
    const before = blockCount(ordered);
    await store.compact(2_001, ({ main }) => main % 100 === 0);
    await reclaimAll(store);
    const mains = (await storedRecords(store)).map(({ main }) => main);
    expect(mains.slice(0, 20)).toEqual(Array.from({ length: 20 }, (_, at) => (at + 1) * 100));
    expect(mains.slice(20)).toEqual(Array.from({ length: 2_000 }, (_, at) => at + 2_002));
    expect(blockCount(ordered)).toBeLessThanOrEqual(before / 2 + 4);
    expect((await storedRecords(await openOn(ordered))).length).toBe(2_020);
  });

  it("of everything leaves an empty store with its applied index", async () => {
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered);
    await fill(store, 2, 500);
    await store.compact(500, () => false);
    expect(blockCount(ordered)).toBe(0);
    expect(store.sizeInUseBytes).toBe(0);
    expect((await openOn(ordered)).durableApplied.index).toBe(500);
    await fill(store, 501, 502);
    expect((await storedRecords(store)).map(({ main }) => main)).toEqual([501, 502]);
  });

  it("reads no long value and copies nothing; the background syncs once for many blocks, and reads them in one call", async () => {
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered);
    await fill(store, 2, 301, 10_000);
    let batches = 0;
    ordered.beforeBatch = () => void batches++;
    const read = vi.spyOn(ordered.blockDisk, "read");
    await store.compact(301, ({ main }) => main % 2 > 0);
    expect([batches, read.mock.calls.length]).toEqual([0, 0]);
    expect(store.sizeInUseBytes).toBeLessThan(150 * 10_100);
    await reclaimAll(store);
    expect([batches, read.mock.calls.length]).toEqual([1, 1]);
    expect((await storedRecords(await openOn(ordered))).length).toBe(150);
  });

  it("leaves a few dead revisions in their file, until a defragmentation", async () => {
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered);
    await fill(store, 2, 601, 10_000);
    await store.compact(601, ({ main }) => main % 200 > 0);
    await reclaimAll(store);
    expect((await storedRecords(await openOn(ordered))).length).toBe(600);
    await store.defragment();
    expect((await storedRecords(await openOn(ordered))).length).toBe(597);
  });

  it("writes nothing if no revision is dead", async () => {
    const ordered = new MemoryOrderedStore();
    const store = await openOn(ordered);
    await fill(store, 2, 2_000);
    await store.compact(2_000, () => true);
    let batches = 0;
    ordered.beforeBatch = () => {
      batches++;
    };
    await store.compact(2_000, () => true);
    expect(batches).toBe(0);
  });

  it("lets other work run between its slices", async () => {
    const store = await openOn(new MemoryOrderedStore());
    await fill(store, 2, 10_000, 600);
    let turns = 0;
    let running = true;
    const count = () => {
      turns++;
      if (running) setImmediate(count);
    };
    setImmediate(count);
    await store.compact(10_000, ({ main }) => main % 2 === 0);
    running = false;
    expect(turns).toBeGreaterThan(6_000_000 / limits.blockReadBytesMax / 2);
  });

  // The deletion of each key is a revision of some bytes, and a block has thousands of them.
  it("lets other work run between the blocks of a slice", async () => {
    const store = await openOn(new MemoryOrderedStore());
    for (let sub = 0; sub < 20_000; sub++) store.append(2, sub, true, bytesOf(2, sub, 8));
    store.seal({ index: 2, term: 1 });
    await store.flush();
    let turn = 0;
    const looked: number[] = [];
    const count = () => {
      turn++;
      immediate = setImmediate(count);
    };
    let immediate = setImmediate(count);
    await store.compact(2, () => {
      looked[turn] = (looked[turn] ?? 0) + 1;
      return false;
    });
    clearImmediate(immediate);
    expect(Math.max(...looked.filter((revisions) => revisions > 0))).toBeLessThan(5_000);
  });

  const locations = [
    "compactAfterAcquiredBatchTxLock",
    "compactBeforeCommitBatch",
    "compactAfterCommitBatch",
  ] as const;
  for (const location of locations) {
    it(`that crashes at ${location} loses no live revision`, async () => {
      const ordered = new MemoryOrderedStore();
      const store = await openOn(ordered);
      await fill(store, 2, 1_000, 3_000);
      failpoints[location] = () => {
        throw new Error("crash");
      };
      const alive = ({ main }: { main: number }) => main % 300 < 100;
      await expect(store.compact(900, alive)).rejects.toThrow("crash");
      delete failpoints[location];
      const after = await openOn(ordered.afterPowerCut());
      const living = (await storedRecords(after)).filter((record) => record.main > 900 || alive(record));
      expect(living.length).toBe(100 + 299);
      await after.compact(900, alive);
      expect((await storedRecords(after)).length).toBe(399);
    });
  }

  it("ends with an error if the store is closed meanwhile", async () => {
    const store = await openOn(new MemoryOrderedStore());
    await fill(store, 2, 2_000, 3_000);
    const compacted = store.compact(2_000, () => false).catch((error: unknown) => error);
    await store.close();
    expect(isStoreError(await compacted, "Stopped")).toBe(true);
  });
});

describe("the observer", () => {
  it("is called once for each successful operation, with its duration or the number of dropped revisions", async () => {
    const ordered = new MemoryOrderedStore();
    const calls: string[] = [];
    let dropped = 0;
    let nowMs = 0;
    const store = await LevelRevisionStore.open(options, {
      ...deps,
      ordered,
      clock: { monotonicMs: () => nowMs },
      observer: {
        flushed: (durationMs) => calls.push(`flushed ${durationMs}`),
        dropped: (count) => {
          dropped += count;
        },
        sliceCompacted: (durationMs) => calls.push(`slice compacted ${durationMs}`),
        compacted: (durationMs) => calls.push(`compacted ${durationMs}`),
        defragmenting: (isUnderWay) => calls.push(`defragmenting ${isUnderWay}`),
        defragmented: (durationMs) => calls.push(`defragmented ${durationMs}`),
        snapshotClosed: (durationMs) => calls.push(`image closed ${durationMs}`),
      },
    });
    ordered.beforeBatch = () => {
      nowMs += 5;
    };
    await fill(store, 2, 1_001, 100);
    const snapshot = await store.openSnapshot();
    nowMs += 7;
    await snapshot.close();
    await snapshot.close();
    await store.compact(801, ({ main }) => main % 2 === 0);
    expect(calls).toEqual(["flushed 5", "image closed 7", "slice compacted 0", "compacted 0"]);
    expect(dropped).toBe(400);
    calls.length = 0;
    await store.defragment();
    expect(calls).toEqual(["defragmenting true", "defragmented 5", "defragmenting false"]);
    calls.length = 0;

    ordered.beforeBatch = () => {
      throw new Error("no space left on device");
    };
    await expect(fill(store, 1_002, 1_002)).rejects.toThrow("no space left");
    expect(calls).toEqual([]);
  });
});
