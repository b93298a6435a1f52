/** If this fails, writes wait for a hash, a snapshot or the index of a new store, for as long as the disk keeps up. */
import { expect, test, vi } from "vitest";
import { limits } from "../../../src/base/limits.js";
import type { StoreSnapshot } from "../../../src/core/ports/revision-store.js";
import { LevelRevisionStore } from "../../../src/storage/leveldb/revision-store.js";
import { MemoryOrderedStore } from "../../support/fakes/memory-ordered-store.js";
import { deps, fill, options } from "../../support/store-fixture.js";

const blockCount = 10;

test.each<[string, (snapshot: StoreSnapshot) => AsyncIterable<unknown>]>([
  ["heads", (snapshot) => snapshot.heads()],
  ["revisions", (snapshot) => snapshot.revisions()],
  ["a snapshot", (snapshot) => snapshot.chunks(undefined)],
])("each block is a step of a pass over %s", async (_name, pass) => {
  const nextStep = vi.fn(async () => {});
  const store = await LevelRevisionStore.open(options, {
    ...deps,
    nextStep,
    ordered: new MemoryOrderedStore(),
  });
  await fill(store, 2, blockCount + 1, limits.blockBytesMax);
  const snapshot = await store.openSnapshot();
  nextStep.mockClear();
  for await (const _ of pass(snapshot));
  expect(nextStep.mock.calls.length).toBeGreaterThanOrEqual(blockCount);
  await snapshot.close();
  await store.close();
});
