/** If this fails, the flags that slow compactions down do not do what they do in etcd, or a compaction holds up the stop of its member. */
import { expect, test } from "vitest";
import { compactionRest } from "../../src/server/data-dir/open-storage.js";
import type { ServerConfig } from "../../src/server/flags/server-config.js";
import { LevelRevisionStore } from "../../src/storage/leveldb/revision-store.js";
import { MemoryOrderedStore } from "../support/fakes/memory-ordered-store.js";
import { deps, fill, options } from "../support/store-fixture.js";

interface Work {
  /** Keys in the store; default 21. */
  readonly keys?: number;
  /** How many of them are compacted; default: all. */
  readonly count?: number;
  /** Close the store when the compaction has slept for so long. */
  readonly closeAfterMs?: number;
}

/** Runs a compaction, which drops every other key. Returns how long it slept, ms. */
async function sleptMs(
  pace: ServerConfig["compactionPace"],
  { keys = 21, count = keys, closeAfterMs = Number.POSITIVE_INFINITY }: Work = {},
): Promise<number> {
  let slept = 0;
  const after = (delayMs: number, fire: () => void): (() => void) => {
    slept += delayMs;
    if (slept >= closeAfterMs) void store.close();
    setImmediate(fire);
    return () => {};
  };
  const store = await LevelRevisionStore.open(options, {
    ...deps,
    ordered: new MemoryOrderedStore(),
    restAfter: compactionRest(pace, { after }),
  });
  await fill(store, 2, keys + 1, 3_000);
  const compacted = store.compact(count + 1, ({ main }) => main % 2 === 0);
  if (Number.isFinite(closeAfterMs)) await expect(compacted).rejects.toThrow("Stopped");
  else await compacted;
  return slept;
}

test("a compaction sleeps after each full batch, whether its keys stay or go", async () => {
  expect(await sleptMs({ revisions: 1, sleepMs: 100 })).toBe(2_100);
  expect(await sleptMs({ revisions: 5, sleepMs: 100 })).toBe(400);
  expect(await sleptMs({ revisions: 1_000, sleepMs: 60_000 })).toBe(0);
  expect(await sleptMs({ revisions: 1, sleepMs: 0 })).toBe(0);
});

test("keys above the compacted revision, and those that two slices read, count as in etcd", async () => {
  expect(await sleptMs({ revisions: 1, sleepMs: 100 }, { count: 4 })).toBe(400);
  expect(await sleptMs({ revisions: 1, sleepMs: 1 }, { keys: 900 })).toBe(900);
});

test("a compaction that sleeps for an hour ends soon after its member has stopped", async () => {
  expect(await sleptMs({ revisions: 1, sleepMs: 3_600_000 }, { closeAfterMs: 2_000 })).toBe(2_000);
});
