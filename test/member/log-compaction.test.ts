/**
 * When the log is cut, and which entries stay. If the log is cut too late, it fills the disk and a start takes long. If too
 * few entries stay, a follower that receives a snapshot never catches up.
 */

import { describe, expect, it } from "vitest";
import { emptyBytes } from "../../src/base/bytes.js";
import { LogCompaction, retainedFrom } from "../../src/core/member/log-compaction.js";
import { MemoryLog } from "../../src/core/raft/log-store.js";
import type { Progress } from "../../src/core/raft/tracker/progress.js";
import { EntryType, emptyConfState } from "../../src/core/raft/types.js";
import { CoreCluster, electionTimeoutMs, tickMs } from "../core/lease/core-cluster.js";
import { testMemory } from "../support/fakes/test-memory.js";

const cutAt = 100;
const options = { shares: testMemory.shares, snapshotCount: 1_000, catchUpEntries: 10 };
/** Without an archive. */
const archivedIndex = Number.POSITIVE_INFINITY;

function logOf(entryBytes: number): MemoryLog {
  const log = new MemoryLog(testMemory.pool);
  const data = entryBytes === 0 ? emptyBytes : new Uint8Array(entryBytes);
  log.append(
    Array.from({ length: cutAt }, (_, at) => ({ term: 1, index: at + 1, type: EntryType.Normal, data })),
  );
  return log;
}

type Follower = Pick<Progress, "match" | "next" | "state" | "isActive">;

function follower(
  state: Progress["state"],
  { match = 0, next, isActive = true }: { match?: number; next: number; isActive?: boolean },
): Follower {
  return { match, next, state, isActive };
}

const ours = { etcdSince: 0 };

const upToDate = follower("replicate", { match: cutAt, next: cutAt + 1 });

describe("the log is cut", () => {
  const entryBytes = testMemory.shares.logCompactionBytes / 32;

  it("after --snapshot-count entries", () => {
    const cuts = new LogCompaction({ ...options, snapshotCount: 20, shares: testMemory.shares }, logOf(0), 0);
    expect([19, 20].map((applied) => cuts.isDue(applied, ours))).toEqual([false, true]);
  });

  it("after fewer entries if they are large", () => {
    const cuts = new LogCompaction(options, logOf(entryBytes), 0);
    for (let applied = 1; applied <= 32; applied++) {
      expect(cuts.isDue(applied - 1, ours)).toBe(false);
      cuts.noteApplied(entryBytes);
    }
    expect(cuts.isDue(32, ours)).toBe(true);
  });

  it("soon after a start that finds large entries in it", () => {
    expect(new LogCompaction(options, logOf(entryBytes), 31).isDue(31, ours)).toBe(false);
    expect(new LogCompaction(options, logOf(entryBytes), 32).isDue(32, ours)).toBe(true);
  });

  it("at its first entry when new members need a snapshot, also if an earlier cut has kept all entries", () => {
    const log = logOf(0);
    const cuts = new LogCompaction(options, log, 5);
    cuts.afterCompaction(5, 5, { followers: [upToDate], archivedIndex });
    expect(log.firstIndex()).toBe(1);
    cuts.requireSnapshot();
    expect(log.firstIndex()).toBe(2);
  });

  it("again when as much was applied after the last cut", () => {
    const cuts = new LogCompaction(options, logOf(entryBytes), 60);
    cuts.afterCompaction(40, 60, { followers: [upToDate], archivedIndex });
    for (let applied = 61; applied <= 72; applied++) {
      expect(cuts.isDue(applied - 1, ours)).toBe(false);
      cuts.noteApplied(entryBytes);
    }
    expect(cuts.isDue(72, ours)).toBe(true);
  });
});

describe("the first etcd member in a cluster of ours", () => {
  it("gets a snapshot instead of earlier entries, which could end it, however many others need", () => {
    const log = logOf(0);
    const cuts = new LogCompaction(options, log, 50);
    expect([cuts.isDue(50, ours), cuts.feedsEtcd]).toEqual([false, false]);
    expect([cuts.isDue(60, { etcdSince: 55 }), cuts.feedsEtcd]).toEqual([true, false]);
    log.createSnapshot({ index: 60, term: 1, confState: emptyConfState });
    cuts.afterCompaction(60, 70, { followers: [follower("replicate", { next: 21 })], archivedIndex });
    expect([log.firstIndex(), cuts.feedsEtcd, cuts.isDue(70, { etcdSince: 55 })]).toEqual([56, true, false]);
  });
});

describe("an etcd member without which nothing can be written", () => {
  it("gets the log from the last applied entry on, and continues with it when it is named", () => {
    const log = logOf(0);
    const cuts = new LogCompaction(options, log, 50);
    cuts.openAfter(50);
    expect([cuts.isDue(50, ours), cuts.feedsEtcd]).toEqual([true, false]);
    log.createSnapshot({ index: 50, term: 1, confState: emptyConfState });
    cuts.afterCompaction(50, 50, { followers: [], archivedIndex });
    expect(cuts.feedsEtcd).toBe(true);
    cuts.openAfter(60);
    expect([cuts.isDue(70, { etcdSince: 65 }), cuts.feedsEtcd]).toEqual([false, true]);
  });

  it("does not stop the log for those that are named already", () => {
    const log = logOf(0);
    log.createSnapshot({ index: 10, term: 1, confState: emptyConfState });
    log.compact(10);
    const cuts = new LogCompaction(options, log, 50);
    cuts.isDue(50, { etcdSince: 5 });
    cuts.openAfter(50);
    expect([cuts.feedsEtcd, cuts.isDue(50, { etcdSince: 5 })]).toEqual([true, false]);
  });

  it("gets no more if it leaves before it is named", () => {
    const log = logOf(0);
    const cuts = new LogCompaction(options, log, 50);
    cuts.openAfter(50);
    log.createSnapshot({ index: 50, term: 1, confState: emptyConfState });
    cuts.afterCompaction(50, 50, { followers: [], archivedIndex });
    cuts.close();
    expect(cuts.feedsEtcd).toBe(false);
  });
});

describe("a cut keeps in memory", () => {
  it("as many entries as --snapshot-catchup-entries says", () => {
    const log = logOf(0);
    expect(retainedFrom(cutAt, options, { log, followers: [], archivedIndex })).toBe(90);
    expect(retainedFrom(cutAt, options, { log, followers: [upToDate], archivedIndex })).toBe(90);
    expect(retainedFrom(5, options, { log, followers: [], archivedIndex })).toBe(0);
  });

  it("fewer entries if they are large", () => {
    const log = logOf(testMemory.shares.catchUpBytesMax / 4);
    expect(retainedFrom(cutAt, options, { log, followers: [upToDate], archivedIndex })).toBe(96);
  });

  it("the entries that a follower needs during and just after the transfer of an image", () => {
    const log = logOf(0);
    const retainedFor = (of: Follower) =>
      retainedFrom(cutAt, options, { log, followers: [of], archivedIndex });
    expect(retainedFor(follower("snapshot", { next: 51 }))).toBe(50);
    expect(retainedFor(follower("probe", { next: 41 }))).toBe(40);
    expect(retainedFor(follower("probe", { next: 99 }))).toBe(90);
  });

  it("the entries that a follower needs even if the leader has just begun to count who is active", () => {
    const cluster = new CoreCluster(3);
    const [leader, , gone] = cluster.members;
    cluster.elect(leader!);
    const active = () => [...leader!.core.raft.state.tracker.progress.values()].map((of) => of.isActive);
    for (let tick = 0; tick < electionTimeoutMs / tickMs; tick++) {
      leader!.core.step({ type: "tick", nowMs: cluster.nowMs });
      expect(active()).toEqual([true, true, true]);
    }
    cluster.settle();
    gone!.cutOff = true;
    cluster.pass(2 * electionTimeoutMs);
    expect(active()).toEqual([true, true, false]);
  });

  it("the entries that a slow follower has not acknowledged", () => {
    const followers = [upToDate, follower("replicate", { match: 30, next: 80 })];
    expect(retainedFrom(cutAt, options, { log: logOf(0), followers, archivedIndex })).toBe(30);
  });

  it("the entries that are not archived yet", () => {
    const readers = { followers: [upToDate], archivedIndex: 45 };
    expect(retainedFrom(cutAt, options, { log: logOf(0), ...readers })).toBe(45);
  });

  it("no additional entries for followers that are gone", () => {
    const followers = [
      follower("snapshot", { next: 51, isActive: false }),
      follower("probe", { next: 11, isActive: false }),
    ];
    expect(retainedFrom(cutAt, options, { log: logOf(0), followers, archivedIndex })).toBe(90);
  });

  it("at most lateFollowerBytesMax for a follower that needs more", () => {
    const log = logOf(testMemory.shares.lateFollowerBytesMax / 20);
    expect(
      retainedFrom(cutAt, options, { log, followers: [follower("snapshot", { next: 11 })], archivedIndex }),
    ).toBe(80);
  });
});
