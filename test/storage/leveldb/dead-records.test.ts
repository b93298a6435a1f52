/** Dead revisions stay on disk. If these fail, a deleted key comes back, members report different hashes, or the disk fills. */
import * as fc from "fast-check";
import { afterEach, expect, test, vi } from "vitest";
import { finish } from "../../../src/base/async/steps.js";
import { seededRandom } from "../../../src/base/prng.js";
import {
  encodeNumber,
  revisionKey,
  scheduledCompactionKey,
} from "../../../src/core/member/replicated-state.js";
import { CompactionHash } from "../../../src/core/mvcc/compaction-hash.js";
import type { RevisionRecord } from "../../../src/core/mvcc/contract.js";
import { storedKey } from "../../../src/core/mvcc/key-value.js";
import { MvccStore } from "../../../src/core/mvcc/store.js";
import { restoreKeys } from "../../../src/member/start/restore-state.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { MemoryOrderedStore } from "../../support/fakes/memory-ordered-store.js";
import { del, MemoryLeases, put, range } from "../../support/fakes/mvcc.js";
import { deps, openOn, reclaimAll } from "../../support/store-fixture.js";
import { storedRecords } from "../../support/stored-records.js";
import { changeLimits, restoreLimits } from "../../support/vitest/changed-limits.js";
import { runs } from "../../support/vitest/runs.js";

afterEach(restoreLimits);

/** Opens the store as a member does. */
async function start(ordered = new MemoryOrderedStore()) {
  const log = await openOn(ordered);
  const mvcc = await restoreKeys(log, new MemoryLeases(), { ...deps, clock: nodeClock });
  return {
    ordered,
    log,
    mvcc,
    remove: (key: string, end?: string) => finish(mvcc.deleteRangeInSteps(del(key, end))),
    keys: () => mvcc.range(range("\0", "\0")).kvs.map(storedKey),
    async compact(revision = mvcc.revision) {
      const hash = new CompactionHash({
        revision,
        compactedBefore: mvcc.compactedRevision,
        isBeforeFinished: true,
      });
      mvcc.compact(revision);
      log.setState(revisionKey, encodeNumber(mvcc.revision));
      log.setState(scheduledCompactionKey, encodeNumber(revision));
      log.seal({ index: Number(mvcc.revision), term: 1 });
      await log.flush();
      while (mvcc.pruneSlice(revision));
      const alive = (record: RevisionRecord) => {
        hash.take(record, mvcc.isAlive(record, revision));
        return mvcc.isAlive(record, revision);
      };
      await log.compact(revision, alive, (run) => hash.takeRun(run));
      return hash.result();
    },
  };
}

/** With the dead ones. */
const recordsOnDisk = async (ordered: MemoryOrderedStore) => storedRecords(await openOn(ordered));
const names = (records: readonly RevisionRecord[]) => records.map(({ main, sub }) => `${main}.${sub}`);

test("a store with dead revisions equals one without, also after a crash at any step of the background", async () => {
  const write = fc.record({ key: fc.nat(30), isDelete: fc.boolean(), count: fc.integer({ min: 1, max: 9 }) });
  const round = fc.record({
    writes: fc.array(write),
    lag: fc.nat(3),
    steps: fc.nat(6),
    restarts: fc.boolean(),
  });
  const property = fc.property(fc.array(round, { minLength: 6 }), fc.boolean(), async (rounds, hasHeads) => {
    changeLimits({
      blockBytesMax: 120,
      blockInFileBytesMin: 60,
      blockFileBytes: 500,
      restoreRunBytes: 350,
    });
    changeLimits({
      sliceBlocksMax: 3,
      reclaimStepBytes: 100,
      headPairBytesMin: hasHeads ? 1 : 1_000,
      headsPartMax: 9,
    });
    const erased = await start();
    let marked = await start();
    for (const { writes, lag, steps, restarts } of rounds) {
      for (const { mvcc, remove } of [erased, marked]) {
        for (const { key, isDelete, count } of writes) {
          if (isDelete) remove(`${100 + key}`, `${100 + key + count}`);
          else for (let at = key; at < key + count; at++) mvcc.put(put(`${100 + at}`, "value"));
        }
      }
      const revision = erased.mvcc.revision - lag;
      if (revision <= Math.max(erased.mvcc.compactedRevision, 0)) continue;
      const [hash] = await Promise.all([marked.compact(revision), steps % 2 === 0 || reclaimAll(marked.log)]);
      expect(hash).toEqual(await erased.compact(revision));
      await erased.log.defragment();
      const live = names(await recordsOnDisk(erased.ordered));
      for (let step = 0; step <= steps; step++) {
        if (step > 0) await marked.log.reclaim();
        const restarted = await start(marked.ordered.afterPowerCut());
        expect(restarted.keys()).toEqual(erased.keys());
        expect(restarted.log.sizeInUseBytes).toBe(marked.log.sizeInUseBytes);
        for (const { log } of [marked, restarted]) expect(names(await storedRecords(log))).toEqual(live);
        if (restarts && step === steps) marked = restarted;
      }
    }
  });
  await fc.assert(property, { numRuns: runs(25) });
});

test("a flush keeps the marks of the small block before it", async () => {
  const { mvcc, log, compact } = await start();
  mvcc.put(put("a", "dead"));
  mvcc.put(put("a", "live"));
  await compact();
  mvcc.put(put("b", "v".repeat(1_000)));
  log.seal({ index: 4, term: 1 });
  await log.flush();
  expect(names(await storedRecords(log))).toEqual(["3.0", "4.0"]);
});

test("a put pins its tombstone right after the compaction that kept it", async () => {
  changeLimits({ blockBytesMax: 1_000, blockInFileBytesMin: 500 });
  const { mvcc, ordered, remove, compact } = await start();
  mvcc.put(put("gone", ""));
  mvcc.put(put("kept", "v".repeat(600)));
  await compact();
  remove("gone");
  mvcc.put(put("later", "v".repeat(1_000)));
  await compact();
  expect((await start(ordered)).keys()).toEqual(["kept", "later"]);
});

test("one dead put in a dense file does not keep all later tombstones for ever", async () => {
  changeLimits({ blockFileBytes: 100_000 });
  const { mvcc, log, ordered, remove, compact } = await start();
  for (let key = 0; key < 200; key++) mvcc.put(put(`pod/${key}`, "v".repeat(10_000)));
  remove("pod/7");
  for (let round = 0; round < 10; round++) {
    for (let key = 0; key < 100; key++) mvcc.put(put(`lock/${round}/${key}`.padEnd(150), ""));
    remove("lock/", "lock0");
    mvcc.put(put("round", ""));
    await compact();
    await reclaimAll(log);
  }
  expect((await recordsOnDisk(ordered)).filter(({ tombstone }) => tombstone).length).toBeLessThanOrEqual(200);
  expect((await start(ordered)).keys()).toHaveLength(200);
});

test("many short tombstones cause no copy of a few large values", async () => {
  changeLimits({ blockFileBytes: 100_000 });
  const { mvcc, log, ordered, remove, compact } = await start();
  for (let key = 0; key < 200; key++) mvcc.put(put(`pod/${key}`, "v".repeat(10_000)));
  for (let key = 0; key < 200; key += 12) mvcc.put(put(`pod/${key}`, "v".repeat(10_000)));
  for (let key = 0; key < 1_000; key++) mvcc.put(put(`lock/${key}`, ""));
  remove("lock/", "lock0");
  mvcc.put(put("later", ""));
  await compact();
  const append = vi.spyOn(ordered.blockDisk, "append");
  await reclaimAll(log);
  expect(Buffer.concat(append.mock.calls.flat(2).flatMap(({ parts }) => parts)).length).toBeLessThan(100_000);
});

test("empty files that a snapshot holds cause no copy of dense ones", async () => {
  changeLimits({ blockBytesMax: 6_400, blockInFileBytesMin: 3_200, blockFileBytes: 60_000 });
  const { mvcc, log, ordered, remove, compact } = await start();
  const value = "v".repeat(1_000);
  for (let key = 0; key < 500; key++) mvcc.put(put(`${key % 20 === 0 ? "gone" : "kept"}/${key}`, value));
  remove("gone/", "gone0");
  for (let write = 0; write < 500; write++) mvcc.put(put("busy", value));
  await log.openView();
  await compact();
  const append = vi.spyOn(ordered.blockDisk, "append");
  await reclaimAll(log);
  expect(Buffer.concat(append.mock.calls.flat(2).flatMap(({ parts }) => parts)).length).toBeLessThan(60_000);
});

test("over ten compactions, reclaiming writes at most twice what died, and the files hold at most twice the live data", async () => {
  changeLimits({ blockBytesMax: 6_400, blockInFileBytesMin: 3_200, blockFileBytes: 60_000 });
  const { mvcc, log, ordered, remove, compact } = await start();
  const random = seededRandom(1);
  const value = "v".repeat(1_000);
  for (let key = 0; key < 1_000; key++) mvcc.put(put(`${key}`, value));
  let writtenBytes = 0;
  for (let round = 0; round < 10; round++) {
    for (let write = 0; write < 200; write++) {
      const key = `${random.below(1_000)}`;
      if (write % 4 === 0) remove(key);
      mvcc.put(put(key, value));
    }
    await compact();
    const append = vi.spyOn(ordered.blockDisk, "append");
    await reclaimAll(log);
    for (const { length } of append.mock.calls.flat(2).flatMap(({ parts }) => parts)) writtenBytes += length;
    append.mockRestore();
    const fileBytes = [...ordered.blockDisk.files.values()].reduce((sum, { length }) => sum + length, 0);
    expect(fileBytes).toBeLessThan(2 * 1_000 * value.length);
  }
  expect(writtenBytes).toBeLessThan(2 * 10 * 200 * value.length);
});

test("a start takes no memory for the deleted keys of each past compaction", async () => {
  changeLimits({ restoreRunBytes: 10_000 });
  const { mvcc, ordered, remove, compact } = await start();
  for (let round = 0; round < 300; round++) {
    for (let key = 0; key < 20; key++) mvcc.put(put(`gone/${round}/${key}/`.padEnd(500, "x"), ""));
    remove("gone/", "gone0");
    mvcc.put(put(`kept/${round}`, ""));
  }
  const allBytes = mvcc.pageBytes;
  await compact();
  expect((await recordsOnDisk(ordered)).length).toBeGreaterThan(12_000);
  const { restoreSlice } = MvccStore.prototype;
  let mostBytes = 0;
  const spy = vi.spyOn(MvccStore.prototype, "restoreSlice").mockImplementation(function (
    this: MvccStore,
    ...args
  ) {
    restoreSlice.apply(this, args);
    mostBytes = Math.max(mostBytes, this.pageBytes);
  });
  await start(ordered).finally(() => spy.mockRestore());
  expect(mostBytes).toBeLessThanOrEqual(allBytes / 2);
});
