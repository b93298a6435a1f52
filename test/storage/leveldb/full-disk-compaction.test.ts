/** A compaction on a nearly full disk. If these fail, it takes more space than there is, which stops the member. */
import { afterEach, expect, test } from "vitest";
import { Later } from "../../../src/base/later.js";
import type { RevisionId } from "../../../src/core/mvcc/contract.js";
import { ampleRoom, type DiskHeadroom } from "../../../src/core/ports/disk-headroom.js";
import { LevelRevisionStore } from "../../../src/storage/leveldb/revision-store.js";
import { changeLimits, restoreLimits } from "../../support/changed-limits.js";
import { MemoryOrderedStore } from "../../support/memory-ordered-store.js";
import { storedRecords } from "../../support/stored-records.js";
import { deps, fill, options } from "./fixture.js";

const last = 1_201;
const fileBytes = 1_000_000;

afterEach(restoreLimits);

/** 12 MB in files of 1 MB, on a disk with `spareBytes` more. `disk.waits` resolves when a compaction waits for a check. */
async function storeWith(spareBytes: number) {
  changeLimits({ blockFileBytesMin: fileBytes, blockReadBytesMax: 100_000 });
  const ordered = new MemoryOrderedStore();
  const { blockDisk } = ordered;
  const usedBytes = () => [...blockDisk.files.values()].reduce((sum, { length }) => sum + length, 0);
  const disk = {
    bytes: Number.POSITIVE_INFINITY,
    leastFreeBytes: spareBytes,
    waits: new Later<() => void>(),
  };
  let measuredBytes = 0;
  const measure = async () => {
    measuredBytes = disk.bytes - usedBytes();
  };
  const headroom: DiskHeadroom = {
    ...ampleRoom,
    isTight: true,
    measure,
    // The real one keeps 1 MiB, for the block that ends a slice.
    fits: (bytes) => measuredBytes >= bytes + 70_000,
    nextCheck: () => new Promise<void>((check) => disk.waits.resolve(check)).then(measure),
  };
  const store = await LevelRevisionStore.open(options, { ...deps, ordered, headroom });
  await fill(store, 2, last, 10_000);
  disk.bytes = usedBytes() + spareBytes;
  ordered.beforeBatch = () => {
    disk.leastFreeBytes = Math.min(disk.leastFreeBytes, disk.bytes - usedBytes());
  };
  const compact = async (deadEvery: number) => {
    const alive = ({ main }: RevisionId) => main % deadEvery !== 0;
    const kept = (await storedRecords(store))
      .filter((id) => id.main <= last && alive(id))
      .map(({ main }) => main);
    await store.compact(last, alive);
    expect((await storedRecords(store)).flatMap(({ main }) => (main <= last ? [main] : []))).toEqual(kept);
    expect(disk.leastFreeBytes).toBeGreaterThanOrEqual(0);
  };
  return { store, ordered, disk, compact };
}

test.each([2, 6, 24, 100])("with the space for one file, it drops one revision of %i", async (deadEvery) => {
  const { compact } = await storeWith(fileBytes + 400_000);
  await compact(deadEvery);
});

test("it does not use up space that it can do without", async () => {
  const { disk, compact } = await storeWith(3 * fileBytes);
  await compact(7);
  expect(disk.leastFreeBytes).toBeGreaterThan(fileBytes);
});

test("without the space for one file, it waits and lets flushes pass, and ends when there is space", async () => {
  const { store, disk, compact } = await storeWith(fileBytes * 0.75);
  const compacted = compact(6);
  const check = await disk.waits;
  await fill(store, last + 1, last + 1);
  expect(store.durableApplied.index).toBe(last + 1);
  disk.bytes += fileBytes;
  check();
  await compacted;
});

test("while a snapshot holds the files, it leaves the space for LevelDB's next table, and ends after the snapshot", async () => {
  const { store, ordered, disk, compact } = await storeWith(3 * fileBytes);
  store.setState("large", new Uint8Array(fileBytes));
  await fill(store, last + 1, last + 1);
  const snapshot = await store.openSnapshot();
  const compacted = compact(6);
  const check = await disk.waits;
  expect(disk.leastFreeBytes).toBeGreaterThan(await ordered.diskBytes());
  await snapshot.close();
  check();
  await compacted;
});

test("revisions that were written together are dropped with next to no space", async () => {
  const { store, disk } = await storeWith(150_000);
  await store.compact(last, ({ main }) => main < 50 || main > 600);
  expect(await storedRecords(store)).toHaveLength(48 + last - 600);
  expect(disk.leastFreeBytes).toBeGreaterThanOrEqual(0);
});

test("a compaction that waits for space does not delay the close of the store", async () => {
  const { store, disk, compact } = await storeWith(0);
  const compacted = compact(6);
  const check = await disk.waits;
  await store.close();
  check();
  await expect(compacted).rejects.toThrow("Stopped");
});
