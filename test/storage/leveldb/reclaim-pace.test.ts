/** How fast space comes back. If these fail, a busy member fills its disk with dead revisions, or flushes wait without need. */
import { afterEach, expect, test, vi } from "vitest";
import { limits } from "../../../src/base/limits.js";
import { ampleRoom } from "../../../src/core/ports/disk-headroom.js";
import { LevelRevisionStore } from "../../../src/storage/leveldb/revision-store.js";
import { MemoryOrderedStore } from "../../support/fakes/memory-ordered-store.js";
import { deps, fill, options } from "../../support/store-fixture.js";
import { changeLimits, restoreLimits } from "../../support/vitest/changed-limits.js";

afterEach(restoreLimits);

const roundBytes = 200_000;

/** A compaction leaves a live revision in each block. A step takes one block, and no time. */
async function sparseStore(headroom = ampleRoom) {
  changeLimits({
    blockBytesMax: 11_000,
    blockInFileBytesMin: 500,
    blockFileBytes: 50_000,
    reclaimStepBytes: 1,
  });
  const ordered = new MemoryOrderedStore();
  const clock = { monotonicMs: () => 0 };
  const store = await LevelRevisionStore.open(options, { ...deps, clock, ordered, headroom });
  let last = 1;
  const write = async () => {
    await fill(store, last + 1, last + 200, roundBytes / 200);
    last += 200;
  };
  const compact = () => store.compact(last, ({ main }) => main % 10 === 0);
  await write();
  await compact();
  return { store, ordered, write, compact };
}

test("the background rests for the bytes of its step, and not while the writes are ahead", async () => {
  const { store, write } = await sparseStore();
  expect((await store.reclaim())?.restMs).toBeCloseTo((1_000 * 10_000) / (80 * 2 ** 20));
  await write();
  expect(await store.reclaim()).toEqual({ restMs: 0 });
});

test("the background does not rest on a nearly full disk", async () => {
  const { store } = await sparseStore({ ...ampleRoom, isTight: true });
  expect(await store.reclaim()).toEqual({ restMs: 0 });
});

test("a flush does not wait for the background before the next compaction", async () => {
  const { store, ordered, write } = await sparseStore();
  await store.reclaim();
  const batch = vi.spyOn(ordered, "batch");
  await write();
  expect(batch).toHaveBeenCalledTimes(1);
});

test("dead revisions do not pile up, however rarely the background gets a turn", async () => {
  const { store, write, compact } = await sparseStore();
  for (let round = 0; round < 10; round++) {
    await store.reclaim();
    await write();
    await compact();
    expect(store.sizeBytes - store.sizeInUseBytes).toBeLessThan(3 * roundBytes);
  }
});

test("a flush does not wait for a merge of LevelDB's tables", async () => {
  const { store, ordered, write, compact } = await sparseStore();
  vi.spyOn(ordered, "diskBytes").mockResolvedValue(2 * limits.storeGarbageBytesMax);
  const merge = vi.spyOn(ordered, "reclaim");
  await store.reclaim();
  await compact();
  await write();
  expect(merge).not.toHaveBeenCalled();
  await store.reclaim();
  expect(merge).toHaveBeenCalled();
});
