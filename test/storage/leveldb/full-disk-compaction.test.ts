/** A compaction on a nearly full disk. If these fail, it takes more space than there is, which stops the member. */
import { afterEach, expect, test, vi } from "vitest";
import type { RevisionId } from "../../../src/core/mvcc/contract.js";
import { ampleRoom, type DiskHeadroom } from "../../../src/core/ports/disk-headroom.js";
import { LevelRevisionStore } from "../../../src/storage/leveldb/revision-store.js";
import { MemoryOrderedStore } from "../../support/fakes/memory-ordered-store.js";
import { deps, fill, options, reclaimAll } from "../../support/store-fixture.js";
import { storedRecords } from "../../support/stored-records.js";
import { changeLimits, restoreLimits } from "../../support/vitest/changed-limits.js";

const last = 1_201;
const fileBytes = 1_000_000;

afterEach(restoreLimits);

/** 12 MB in files of 1 MB, on a disk with `spareBytes` more. */
async function storeWith(spareBytes: number, clientRoomBytes = 1) {
  changeLimits({ blockFileBytesMin: fileBytes, reclaimStepBytes: 100_000 });
  const ordered = new MemoryOrderedStore();
  const { blockDisk } = ordered;
  const usedBytes = () => [...blockDisk.files.values()].reduce((sum, { length }) => sum + length, 0);
  const disk = {
    bytes: Number.POSITIVE_INFINITY,
    leastFreeBytes: spareBytes,
  };
  const headroom: DiskHeadroom = {
    ...ampleRoom,
    isTight: true,
    clientRoomBytes,
    // All spare bytes are in the reserve.
    fits: (bytes, reserve) => reserve === "used" && disk.bytes - usedBytes() >= bytes,
  };
  const store = await LevelRevisionStore.open(options, { ...deps, ordered, headroom });
  await fill(store, 2, last, 10_000);
  disk.bytes = usedBytes() + spareBytes;
  ordered.beforeBatch = () => {
    disk.leastFreeBytes = Math.min(disk.leastFreeBytes, disk.bytes - usedBytes());
  };
  const compact = async (alive: (id: RevisionId) => boolean) => {
    const kept = (await storedRecords(store)).filter(alive).map(({ main }) => main);
    await store.compact(last, alive);
    await reclaimAll(store);
    expect((await storedRecords(store)).map(({ main }) => main)).toEqual(kept);
    expect(disk.leastFreeBytes).toBeGreaterThanOrEqual(0);
  };
  return {
    store,
    ordered,
    blockDisk,
    disk,
    headroom,
    compact,
    garbageBytes: () => usedBytes() - store.sizeInUseBytes,
  };
}

test.each([2, 6])("with the space for one file, one revision of %i is reclaimed", async (deadEvery) => {
  const { compact, garbageBytes } = await storeWith(fileBytes);
  await compact(({ main }) => main % deadEvery > 0);
  expect(garbageBytes()).toBeLessThan(fileBytes / 2);
});

test.each([
  { deadEvery: 50, clientRoomBytes: 0, isFreed: true },
  { deadEvery: 11, clientRoomBytes: 1, isFreed: true },
  { deadEvery: 50, clientRoomBytes: 1, isFreed: false },
])(
  "dense files are copied if clients are refused, or gain a whole file: %o",
  async ({ deadEvery, clientRoomBytes, isFreed }) => {
    const { ordered, compact, garbageBytes } = await storeWith(1.1 * fileBytes, clientRoomBytes);
    const merge = vi.spyOn(ordered, "reclaim");
    await compact(({ main }) => main % deadEvery > 0);
    expect(garbageBytes() <= 0).toBe(isFreed);
    expect(merge).toHaveBeenCalledTimes(clientRoomBytes === 0 ? 1 : 0);
  },
);

test("without a free byte it ends, and the background continues by itself when there is space", async () => {
  const { store, disk, compact, garbageBytes } = await storeWith(0);
  await compact(({ main }) => main % 2 > 0);
  expect(garbageBytes()).toBeGreaterThan(5 * fileBytes);
  disk.bytes += fileBytes;
  await reclaimAll(store);
  expect(garbageBytes()).toBeLessThan(fileBytes / 2);
});

test("the emptiest file goes first, and makes room for the others", async () => {
  const { blockDisk, compact, garbageBytes } = await storeWith(fileBytes / 4);
  const remove = vi.spyOn(blockDisk, "remove");
  await compact(({ main }) => main % (main > 400 && main < 520 ? 6 : 2) === 0);
  expect(remove.mock.calls[0]).toEqual([5]);
  expect(garbageBytes()).toBeLessThan(fileBytes / 2);
});

test("while a snapshot holds the files, no copy takes the space that clients need", async () => {
  const { store, disk, headroom, compact, garbageBytes } = await storeWith(3 * fileBytes);
  vi.spyOn(headroom, "fits").mockReturnValue(true);
  const snapshot = await store.openSnapshot();
  await compact(({ main }) => main % 2 > 0);
  expect(disk.leastFreeBytes).toBe(3 * fileBytes);
  await snapshot.close();
  await reclaimAll(store);
  expect(garbageBytes()).toBeLessThan(fileBytes / 2);
});

test("revisions that were written together are dropped without a free byte", async () => {
  const { store, disk, garbageBytes } = await storeWith(0);
  await store.compact(last, ({ main }) => main < 50 || main > 600);
  expect(garbageBytes()).toBeLessThan(2 * fileBytes);
  expect(disk.leastFreeBytes).toBe(0);
});

test("a defragmentation that cannot erase everything says so", async () => {
  using warn = vi.spyOn(deps.logger, "warn");
  const { store, disk, compact } = await storeWith(0);
  await compact(({ main }) => main % 2 > 0);
  await store.defragment();
  disk.bytes += fileBytes;
  await store.defragment();
  await store.openSnapshot();
  await store.defragment();
  expect(warn.mock.calls.map(([, , fields]) => fields)).toEqual([
    { reason: "the disk is too full" },
    { reason: "a snapshot or a hash is being read" },
  ]);
});
