/** When revisions may be freed. If this fails, a crash during a compaction loses revisions that are still readable. */
import { expect, test, vi } from "vitest";
import { nextTurn } from "../../src/base/async/next-turn.js";
import type { Revision } from "../../src/base/brand.js";
import { storeError } from "../../src/base/etcd/errors.js";
import { limits } from "../../src/base/limits.js";
import { silentLogger } from "../../src/base/logger.js";
import type { ReplicatedState } from "../../src/core/member/replicated-state.js";
import { HeldRevisions } from "../../src/core/mvcc/range/held-revisions.js";
import type { Clock } from "../../src/core/ports/clock.js";
import { ampleRoom } from "../../src/core/ports/disk-headroom.js";
import type { RevisionAlive, RevisionStore } from "../../src/core/ports/revision-store.js";
import { VirtualClock } from "../../src/embedded/cluster-time.js";
import type { MemberPeers } from "../../src/member/context.js";
import { RunningMember, type RunningMemberDeps } from "../../src/member/member.js";
import type { StoreKeeper } from "../../src/member/store/store-keeper.js";
import { Compactor } from "../../src/member/upkeep/compactor.js";
import { nodeClock } from "../../src/server/process/node-clock.js";
import { freshStore, put } from "../support/fakes/mvcc.js";
import { fakeDriver, type Parts } from "./fakes.js";

// Found by the simulator (seed 3776). The process ended before the newer compaction was durable, but the revisions were
// already freed for it. They were missing at the next start.
test("a compaction that is decided while an older one runs frees nothing before its decision is durable", async () => {
  const { store: mvcc, log } = freshStore();
  for (const value of ["2", "3", "4", "5"]) mvcc.put(put("k", value));
  const steps: string[] = [];
  const kept = (): Revision[] => log.records.map(({ main }) => main);
  let appliedIndex = 1;
  const store = {
    sizeBytes: 0,
    sizeInUseBytes: 0,
    compactedRevision: -1,
    compact: async (upTo: Revision, alive: RevisionAlive) => {
      if (appliedIndex === 1) {
        mvcc.compact(5);
        appliedIndex = 2;
        compactor.start();
      }
      await Promise.resolve();
      log.compact((record) => record.main > upTo || alive(record));
      store.compactedRevision = upTo;
      steps.push(`freed up to ${upTo}, left ${kept()}`);
    },
  };
  const compactor = new Compactor({
    driver: fakeDriver(),
    headroom: ampleRoom,
    memoryShortage: () => undefined,
    keeper: {
      busy: false,
      store,
      flushTo: async (index: number) => {
        steps.push(`durable to ${index}, left ${kept()}`);
      },
    } as unknown as StoreKeeper,
    core: {
      get state() {
        return state;
      },
      get applied() {
        return appliedIndex;
      },
    } as Parts["core"],
    clock: nodeClock,
    logger: silentLogger,
    fail: (error) => {
      throw error;
    },
  });
  const state = { mvcc } as unknown as ReplicatedState;
  mvcc.compact(3);
  await compactor.finished();
  await compactor.finished();
  expect(steps).toEqual([
    "durable to 1, left 2,3,4,5",
    "freed up to 3, left 3,4,5",
    "durable to 2, left 3,4,5",
    "freed up to 5, left 5",
  ]);
});

/** A compactor over a store of which only compactions matter. They free nothing. */
function compactorOf(
  compact: (upTo: Revision) => Promise<void>,
  clock: Clock = nodeClock,
  memoryShortage = (): string | undefined => undefined,
) {
  const mvcc = { compactedRevision: 3, pruneSlice: () => false, held: new HeldRevisions() };
  const store = {
    compactedRevision: -1,
    reclaim: vi.fn<RevisionStore["reclaim"]>(),
    nextStep: nextTurn,
    async compact(upTo: Revision) {
      await compact(upTo);
      this.compactedRevision = upTo;
    },
  };
  const keeper = { busy: false, readable: true, store, flushTo: async () => {} } as unknown as StoreKeeper;
  const state = { mvcc } as unknown as ReplicatedState;
  const failures: unknown[] = [];
  const fail = (error: unknown): void => {
    failures.push(error);
  };
  const deps = {
    keeper,
    core: { state, applied: 1 } as Parts["core"],
    driver: fakeDriver(),
    headroom: ampleRoom,
    memoryShortage,
    clock,
    logger: silentLogger,
  };
  return { compactor: new Compactor({ ...deps, fail }), driver: deps.driver, mvcc, store, failures };
}

test("a physical compaction that is decided while an older one runs is answered when its own space is free", async () => {
  const freed: Revision[] = [];
  const { compactor, mvcc } = compactorOf(async (upTo) => {
    await nextTurn();
    freed.push(upTo);
  });
  compactor.start();
  mvcc.compactedRevision = 5;
  await compactor.finished();
  expect(freed).toEqual([3, 5]);
});

test("a compaction that is decided while an older one runs is carried out although no turn follows", async () => {
  const freed: Revision[] = [];
  const { driver, mvcc } = compactorOf(async (upTo) => {
    mvcc.compactedRevision = 5;
    driver.report({ compactionDue: upTo < 5 });
    freed.push(upTo);
  });
  driver.report({ compactionDue: true });
  await expect.poll(() => freed).toEqual([3, 5]);
});

test("a compaction waits for answers that are still being sent from the revisions that it frees", async () => {
  const freed: Revision[] = [];
  const clock = new VirtualClock();
  const { compactor, mvcc } = compactorOf(async (upTo) => void freed.push(upTo), clock);
  const older = mvcc.held.hold(2);
  mvcc.held.hold(3);
  const finished = compactor.finished();
  await nextTurn();
  await clock.advance(1_000, nextTurn);
  expect(freed).toEqual([]);
  mvcc.held.release(older);
  await clock.advance(1_000, nextTurn);
  await finished;
  expect(freed).toEqual([3]);
});

test("a compaction that is awaited gives up a watch that has stalled, and waits for one that makes progress, and for a range", async () => {
  const clock = new VirtualClock();
  const freed: Revision[] = [];
  const { compactor, mvcc } = compactorOf(async (upTo) => void freed.push(upTo), clock);
  const { held } = mvcc;
  const watch = (revision: Revision) => held.hold(revision, { yieldsIfStalled: true });
  const [stalled, slow, unaffected, range] = [watch(2), watch(2), watch(3), held.hold(2)];
  compactor.start();
  await nextTurn();
  await clock.advance(2 * limits.heldRevisionsIdleMsMax, nextTurn);
  expect(held.renew(stalled)).toBe(true);
  void compactor.finished();
  for (let step = 0; step < 3; step++) {
    await clock.advance(0.8 * limits.heldRevisionsIdleMsMax, nextTurn);
    expect(held.renew(slow)).toBe(true);
  }
  expect([held.renew(stalled), held.renew(range), freed]).toEqual([false, true, []]);
  held.release(range);
  await clock.advance(limits.heldRevisionsIdleMsMax, nextTurn);
  expect([held.renew(slow), held.renew(unaffected), freed]).toEqual([false, true, [3]]);
});

test("a compaction gives up a watch that has stalled when the memory for keys is full", async () => {
  const clock = new VirtualClock();
  const freed: Revision[] = [];
  const { compactor, mvcc } = compactorOf(
    async (upTo) => void freed.push(upTo),
    clock,
    () => "full",
  );
  mvcc.held.hold(2, { yieldsIfStalled: true });
  compactor.start();
  await nextTurn();
  await clock.advance(2 * limits.heldRevisionsIdleMsMax, nextTurn);
  expect(freed).toEqual([3]);
});

test("space comes back at the store's pace without a heartbeat, and a heartbeat looks for new work", async () => {
  const clock = new VirtualClock();
  const { compactor, driver, store } = compactorOf(async () => {}, clock);
  store.reclaim.mockResolvedValueOnce({ restMs: 0 }).mockResolvedValueOnce({ restMs: 30 });
  await compactor.finished();
  await expect.poll(() => store.reclaim).toHaveBeenCalledTimes(2);
  driver.passTick();
  await clock.advance(29, nextTurn);
  expect(store.reclaim).toHaveBeenCalledTimes(2);
  await clock.advance(1_000, nextTurn);
  expect(store.reclaim).toHaveBeenCalledTimes(3);
  driver.passTick();
  expect(store.reclaim).toHaveBeenCalledTimes(4);
});

test("a compaction that failed is not repeated, because the member must stop", async () => {
  const broken = new Error("the disk is broken");
  const { compactor, failures } = compactorOf(() => Promise.reject(broken));
  await compactor.finished();
  await compactor.finished();
  expect(failures).toEqual([broken]);
});

test("a member that stops does not wait for the end of a long compaction", async () => {
  let endCompaction = (_reason: unknown): void => {};
  const { compactor, failures } = compactorOf(
    () =>
      new Promise((_, reject) => {
        endCompaction = reject;
      }),
  );
  compactor.start();
  await nextTurn();
  const part = { stop: async () => {}, close: async () => {} };
  // As in the store: its end is also that of the compaction.
  const keeper = { close: async () => endCompaction(storeError("Stopped")) };
  const parts = {
    compactor,
    keeper,
    driver: part,
    output: { finished: async () => {} },
    snapshots: { discardAll: async () => {} },
    requests: part,
    leases: part,
    changes: part,
    leaders: part,
    peers: part,
    backups: part,
  };
  const deps = { parts, publisher: part, log: part, stopTimers: () => {} };
  const member = new RunningMember(
    { clusterId: 1n, memberId: 2n },
    deps as unknown as RunningMemberDeps<MemberPeers>,
  );
  await member.stop();
  await compactor.finished();
  expect(failures).toEqual([]);
});
