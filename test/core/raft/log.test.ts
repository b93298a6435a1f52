/** If the log returns a wrong term or entry, members disagree about the committed entries. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { limits } from "../../../src/base/limits.js";
import { entrySizeBytes } from "../../../src/core/raft/codec.js";
import { MemoryLog } from "../../../src/core/raft/log-store.js";
import { RaftLog } from "../../../src/core/raft/raft-log.js";
import type { Entry } from "../../../src/core/raft/types.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { etcdShares } from "./etcd-shares.js";
import { confState, entry, logOf, snapshotAt } from "./network.js";

const members = confState([1n]);
const noLimit = Number.POSITIVE_INFINITY;
const ids = (entries: readonly Entry[] | undefined): string[] | undefined =>
  entries?.map(({ term, index }) => `${term}/${index}`);

function raftLogOf(terms: readonly number[], applyingBytesMax = noLimit): RaftLog {
  return new RaftLog(logOf(members, terms), applyingBytesMax, etcdShares);
}

describe("the entries in memory", () => {
  function window(): MemoryLog {
    const log = new MemoryLog(testMemory.pool);
    log.applySnapshot(snapshotAt(3, 3, members));
    log.append([entry(4, 4), entry(5, 5), entry(6, 6)]);
    return log;
  }

  it("knows the terms of its entries and of the entry before the first", () => {
    const log = window();
    expect([2, 3, 4, 5, 6, 7].map((index) => log.term(index))).toEqual([undefined, 3, 4, 5, 6, undefined]);
  });

  it("limits the size of a page, but always returns at least one entry", () => {
    const log = window();
    const size = entrySizeBytes(entry(4, 4));
    expect(ids(log.entries(4, 7, noLimit))).toEqual(["4/4", "5/5", "6/6"]);
    expect(ids(log.entries(4, 7, 2 * size))).toEqual(["4/4", "5/5"]);
    expect(ids(log.entries(4, 7, 3 * size - 1))).toEqual(["4/4", "5/5"]);
    expect(ids(log.entries(5, 7, 0))).toEqual(["5/5"]);
    expect(() => log.entries(3, 7, noLimit)).toThrow();
    expect(() => log.entries(4, 8, noLimit)).toThrow();
  });

  it.each([
    ["entries that it already has, then drops the later ones", [entry(4, 4), entry(5, 5)], ["4/4", "5/5"]],
    ["entries of a later term, which replace the old ones", [entry(6, 4), entry(6, 5)], ["6/4", "6/5"]],
    ["an entry at the end", [entry(6, 7)], ["4/4", "5/5", "6/6", "6/7"]],
    ["an empty list", [], ["4/4", "5/5", "6/6"]],
  ])("appends %s", (_, added, expected) => {
    const log = window();
    log.append(added);
    expect(ids(log.entries(4, log.lastIndex() + 1, noLimit))).toEqual(expected);
  });

  it("drops small entries, and keeps a large one whose memory they share", () => {
    const message = testMemory.pool.take(2 * limits.entryBufferBytesMin);
    const large = message.subarray(0, limits.entryBufferBytesMin).fill(1);
    const small = message.subarray(limits.entryBufferBytesMin, limits.entryBufferBytesMin + 10);
    const entries = [small, small, small, large].map((data, at) => ({ ...entry(1, at + 1), data }));
    const log = new MemoryLog(testMemory.pool);
    log.append(entries);
    log.compact(3);
    expect(testMemory.pool.owns(large)).toBe(true);
    expect(new Set(log.entry(4).data)).toEqual(new Set([1]));
  });

  it("refuses entries after a gap, because the missing ones were lost", () => {
    expect(() => window().append([entry(6, 8)])).toThrow(/follow/);
  });

  it("does not change a returned list when its entries are replaced later", () => {
    const log = window();
    const given = log.entries(4, 7, noLimit);
    log.append([entry(7, 5)]);
    expect(ids(given)).toEqual(["4/4", "5/5", "6/6"]);
  });

  it("still knows the term of the last compacted entry", () => {
    const log = window();
    expect(log.compact(5)).toBe(true);
    expect([log.firstIndex(), log.lastIndex(), log.term(5), log.term(4)]).toEqual([6, 6, 5, undefined]);
    expect(log.compact(5)).toBe(false);
    expect(() => log.compact(7)).toThrow();
    log.append([entry(7, 7)]);
    expect(ids(log.entries(6, 8, noLimit))).toEqual(["6/6", "7/7"]);
  });

  it("keeps the newest snapshot that was created here, and all entries", () => {
    const log = window();
    log.createSnapshot({ index: 5, term: 5, confState: members });
    log.createSnapshot({ index: 4, term: 4, confState: members });
    expect(log.snapshot()?.metadata.index).toBe(5);
    expect(log.firstIndex()).toBe(4);
  });

  it("has no snapshot to send before the first one was created", () => {
    expect(logOf(members, [1]).snapshot()).toBeUndefined();
  });
});

describe("entries that are being written", () => {
  /** Entries up to 4 are durable. */
  function unwritten(): MemoryLog {
    const log = new MemoryLog(testMemory.pool);
    log.append([entry(1, 1), entry(1, 2), entry(1, 3), entry(1, 4)]);
    log.add([entry(1, 5), entry(1, 6)]);
    return log;
  }

  it("are handed out once", () => {
    const log = unwritten();
    expect(ids(log.nextEntries())).toEqual(["1/5", "1/6"]);
    log.noteHandedOut();
    expect([log.hasNextEntries, log.nextEntries().length, log.durableIndex]).toEqual([false, 0, 4]);
    log.add([entry(1, 7)]);
    expect(ids(log.nextEntries())).toEqual(["1/7"]);
    log.noteDurable(6, 1);
    expect([log.durableIndex, log.hasNextEntries]).toEqual([6, true]);
  });

  it("are handed out again when they are replaced, but not the unchanged entries before them", () => {
    const log = unwritten();
    log.noteHandedOut();
    log.add([entry(2, 6), entry(2, 7)]);
    expect(ids(log.nextEntries())).toEqual(["2/6", "2/7"]);
    log.noteHandedOut();
    log.add([entry(3, 4), entry(3, 5)]);
    expect([log.durableIndex, ...ids(log.nextEntries())!]).toEqual([3, "3/4", "3/5"]);
  });

  it("do not count as durable if they were replaced during the write", () => {
    const log = unwritten();
    log.noteHandedOut();
    log.add([entry(2, 6)]);
    for (const index of [6, 9, 3]) log.noteDurable(index, 1);
    expect(log.durableIndex).toBe(4);
    log.noteDurable(5, 1);
    expect(log.durableIndex).toBe(5);
  });

  it("follow a received snapshot, which is handed out once", () => {
    const log = unwritten();
    log.restore(snapshotAt(9, 3, members));
    expect([log.firstIndex(), log.lastIndex(), log.term(9), log.term(5)]).toEqual([10, 9, 3, undefined]);
    expect(log.nextSnapshot()?.metadata.index).toBe(9);
    log.noteHandedOut();
    expect(log.nextSnapshot()).toBeUndefined();
    log.noteInstalled(8);
    expect(log.installing?.metadata.index).toBe(9);
    log.noteInstalled(9);
    expect([log.installing, log.snapshot()?.metadata.index]).toEqual([undefined, 9]);
  });
});

describe("the log", () => {
  it.each([
    ["this log is shorter", [1, 1, 1], { term: 5, index: 9 }, "0/9"],
    ["the terms are equal", [1, 2, 3], { term: 3, index: 3 }, "3/3"],
    ["it skips one later term", [1, 3, 3, 3], { term: 2, index: 4 }, "1/1"],
    ["it skips several later terms", [1, 2, 3, 4], { term: 1, index: 4 }, "1/1"],
    ["all entries have later terms", [5, 5], { term: 4, index: 2 }, "0/0"],
  ])("guesses the last index where two logs agree: %s", (_, terms, id, expected) => {
    const found = raftLogOf(terms).findConflictByTerm(id);
    expect(`${found.term}/${found.index}`).toBe(expected);
  });

  it("guesses an index below the compacted entries when all known terms are later", () => {
    const stable = new MemoryLog(testMemory.pool);
    stable.applySnapshot(snapshotAt(5, 3, members));
    stable.append([entry(7, 6)]);
    expect(new RaftLog(stable, noLimit, etcdShares).findConflictByTerm({ term: 2, index: 6 })).toEqual({
      term: 0,
      index: 4,
    });
  });

  it.each([
    ["a log with a later last term is newer, even if it is shorter", { term: 4, index: 1 }, true],
    ["of two logs with the same last term, the longer one is newer", { term: 3, index: 4 }, true],
    ["an equal log is up to date", { term: 3, index: 3 }, true],
    ["of two logs with the same last term, the shorter one is older", { term: 3, index: 2 }, false],
    ["a log with an earlier last term is older, even if it is longer", { term: 2, index: 9 }, false],
  ])("%s", (_, candidate, expected) => {
    expect(raftLogOf([1, 2, 3]).isUpToDate(candidate)).toBe(expected);
  });

  const appends: [string, { term: number; index: number }, Entry[], number, number | undefined, number][] = [
    [
      "is refused if the entry before has another term",
      { term: 2, index: 3 },
      [entry(4, 4)],
      3,
      undefined,
      1,
    ],
    ["is refused if the entry before is missing", { term: 3, index: 4 }, [entry(4, 5)], 3, undefined, 1],
    ["without entries advances the commit index", { term: 3, index: 3 }, [], 3, 3, 3],
    ["commits only entries that match the leader's log", { term: 3, index: 3 }, [], 4, 3, 3],
    ["never lowers the commit index", { term: 3, index: 3 }, [], 0, 3, 1],
    ["can commit its own entries", { term: 3, index: 3 }, [entry(4, 4)], 4, 4, 4],
    ["replaces conflicting entries", { term: 2, index: 2 }, [entry(4, 3), entry(4, 4)], 4, 4, 4],
    ["that is outdated removes no entries", { term: 1, index: 1 }, [entry(2, 2)], 2, 2, 2],
  ];
  it.each(appends)("an append message %s", (_, prev, entries, commit, expected, committed) => {
    const log = raftLogOf([1, 2, 3]);
    log.commitTo(1);
    expect(log.tryAppend({ prev, entries }, commit)).toBe(expected);
    expect(log.committed).toBe(committed);
    expect(log.lastIndex()).toBe(
      expected === undefined
        ? 3
        : Math.max(prev.index + entries.length, _.startsWith("that is outdated") ? 3 : 0),
    );
  });

  it("fails when a committed entry would be replaced, because a log must be damaged", () => {
    const log = raftLogOf([1, 2, 3]);
    log.commitTo(3);
    expect(() => log.tryAppend({ prev: { term: 1, index: 1 }, entries: [entry(4, 2)] }, 2)).toThrow(
      /committed/,
    );
    expect(() => log.commitTo(4)).toThrow(/in the log/);
  });

  it("reads pages that contain durable entries and others", () => {
    const log = raftLogOf([1, 1]);
    log.append([entry(1, 3), entry(1, 4)]);
    const one = entrySizeBytes(entry(1, 1, "1"));
    expect(ids(log.entriesFrom(1, noLimit))).toEqual(["1/1", "1/2", "1/3", "1/4"]);
    expect(ids(log.entriesFrom(1, 2 * one))).toEqual(["1/1", "1/2"]);
    expect(ids(log.entriesFrom(1, 2 * one + 1))).toEqual(["1/1", "1/2"]);
    expect(ids(log.entriesFrom(2, one + entrySizeBytes(entry(1, 3))))).toEqual(["1/2", "1/3"]);
    expect(ids(log.entriesFrom(4, 0))).toEqual(["1/4"]);
    expect(ids(log.entriesFrom(5, noLimit))).toEqual([]);
  });

  it("hands out committed entries up to a limit, and more once some were applied", () => {
    const one = entrySizeBytes(entry(1, 1, "1"));
    const log = raftLogOf([1, 1, 1, 1, 1], 2 * one + 1);
    log.commitTo(5);
    expect(ids(log.nextCommitted())).toEqual(["1/1", "1/2"]);
    log.acceptApplying(2, 2 * one);
    expect(log.hasNextCommitted()).toBe(false);
    log.appliedTo(1, one);
    expect(ids(log.nextCommitted())).toEqual(["1/3"]);
    log.acceptApplying(3, one);
    log.appliedTo(3, 2 * one);
    expect(ids(log.nextCommitted())).toEqual(["1/4", "1/5"]);
  });

  it("hands out no committed entries that are not durable here", () => {
    const log = raftLogOf([1]);
    log.append([entry(1, 2)]);
    log.commitTo(2);
    expect(ids(log.nextCommitted())).toEqual(["1/1"]);
  });

  it("hands out no entries while a snapshot is being installed", () => {
    const log = raftLogOf([1]);
    log.commitTo(1);
    log.restore(snapshotAt(9, 2, members));
    expect(log.hasNextCommitted()).toBe(false);
    expect([log.firstIndex(), log.lastIndex(), log.term(9), log.term(1)]).toEqual([10, 9, 2, undefined]);
    log.memory.noteInstalled(9);
    log.appliedTo(9, 0);
    log.append([entry(2, 10)]);
    log.memory.noteDurable(10, 2);
    expect(ids(log.entriesFrom(10, noLimit))).toEqual(["2/10"]);
  });

  it("behaves like a plain list under appends, replacements, writes and compactions", async () => {
    const action = fc.oneof(
      fc.record({
        do: fc.constant("append" as const),
        at: fc.nat(20),
        count: fc.integer({ min: 1, max: 4 }),
      }),
      fc.record({ do: fc.constant("stable" as const), at: fc.nat(20), count: fc.constant(0) }),
      fc.record({ do: fc.constant("compact" as const), at: fc.nat(20), count: fc.constant(0) }),
    );
    await fc.assert(
      fc.property(fc.array(action, { maxLength: 30 }), (actions) => {
        const stable = logOf(members);
        const log = new RaftLog(stable, noLimit, etcdShares);
        let model: number[] = [];
        let cut = 0;
        for (const [at, { do: kind, at: position, count }] of actions.entries()) {
          const index = cut + (position % (model.length - cut + 1));
          if (kind === "append") {
            const added = Array.from({ length: count }, (_, offset) => entry(at + 1, index + 1 + offset));
            expect(log.tryAppend({ prev: { term: model[index - 1] ?? 0, index }, entries: added }, 0)).toBe(
              index + count,
            );
            model = [...model.slice(0, index), ...added.map(({ term }) => term)];
          } else if (kind === "stable" && index > cut) stable.noteDurable(index, model[index - 1]!);
          else if (kind === "compact" && index > cut && index <= stable.durableIndex) {
            if (stable.compact(index)) cut = index;
          }
          expect(log.lastIndex()).toBe(model.length);
          expect(log.firstIndex()).toBe(cut + 1);
          expect(log.entriesFrom(cut + 1, noLimit)?.map(({ term }) => term)).toEqual(model.slice(cut));
          for (let each = cut; each <= model.length; each++)
            expect(log.term(each)).toBe(each === 0 ? 0 : model[each - 1]);
        }
      }),
    );
  });
});
