/** If a compaction skips a block that it must not, deleted keys come back at the next start, or members report different hashes. */
import * as fc from "fast-check";
import { afterEach, expect, test } from "vitest";
import { CompactionHash } from "../../../src/core/mvcc/compaction-hash.js";
import type { RevisionRecord } from "../../../src/core/mvcc/contract.js";
import { MemoryOrderedStore } from "../../support/fakes/memory-ordered-store.js";
import { del, MemoryLeases, put } from "../../support/fakes/mvcc.js";
import { StoreAtOnce } from "../../support/fakes/store-at-once.js";
import { openOn } from "../../support/store-fixture.js";
import { storedRecords } from "../../support/stored-records.js";
import { changeLimits, restoreLimits } from "../../support/vitest/changed-limits.js";
import { runs } from "../../support/vitest/runs.js";

afterEach(restoreLimits);

async function openStore({ skips }: { readonly skips: boolean }) {
  const log = await openOn(new MemoryOrderedStore());
  const store = new StoreAtOnce({ log, leases: new MemoryLeases() });
  const compact = async (revision: number) => {
    log.seal({ index: Number(store.revision), term: 1 });
    await log.flush();
    const hash = new CompactionHash({
      revision,
      compactedBefore: store.compactedRevision,
      isBeforeFinished: true,
    });
    store.compact(revision);
    while (store.pruneSlice(revision));
    let examined = 0;
    const alive = (record: RevisionRecord) => {
      examined++;
      hash.take(record, store.isAlive(record, revision));
      return store.isAlive(record, revision);
    };
    await log.compact(revision, alive, skips ? (run) => hash.takeRun(run) : undefined);
    const stored = (await storedRecords(log)).map(({ main, sub }) => `${main}.${sub}`);
    return { examined, outcome: { hash: hash.result(), stored } };
  };
  return { store, compact };
}

test("a compaction looks only at the blocks with new or dead revisions", async () => {
  const { store, compact } = await openStore({ skips: true });
  for (let key = 0; key < 600; key++) store.put(put(`key${key}`, "v".repeat(10_000)));
  expect((await compact(store.revision)).examined).toBe(600);
  store.put(put("key300", "new"));
  const { examined, outcome } = await compact(store.revision);
  expect([examined, outcome.stored.length]).toEqual([7, 600]);
});

test("a compaction that skips blocks leaves the same revisions and hash as one that reads all", async () => {
  const write = fc.record({ key: fc.nat(30), isDelete: fc.boolean(), count: fc.integer({ min: 1, max: 4 }) });
  const round = fc.record({ writes: fc.array(write, { maxLength: 8 }), lag: fc.nat(3) });
  const property = fc.property(fc.array(round, { minLength: 6 }), fc.boolean(), async (rounds, hasHeads) => {
    changeLimits({ blockBytesMax: 120, blockInFileBytesMin: 40, blockReadBytesMax: 400 });
    changeLimits({ compactionSliceBytes: 200, headPairBytesMin: hasHeads ? 1 : 1_000, headsPartMax: 9 });
    const both = [await openStore({ skips: true }), await openStore({ skips: false })] as const;
    const name = (key: number) => `${100 + key}`;
    for (const { writes, lag } of rounds) {
      for (const { store } of both) {
        for (const { key, isDelete, count } of writes) {
          if (isDelete) store.deleteRange(del(name(key), name(key + count)));
          else for (let at = key; at < key + count; at++) store.put(put(name(at), "value"));
        }
      }
      const revision = both[0].store.revision - lag;
      if (revision <= Math.max(both[0].store.compactedRevision, 0)) continue;
      expect((await both[0].compact(revision)).outcome).toEqual((await both[1].compact(revision)).outcome);
    }
  });
  await fc.assert(property, { numRuns: runs(40) });
});
