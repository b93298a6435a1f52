/** If these tests fail, a member starts with another log than the one that it acknowledged to the others. */
import { describe, expect, it } from "vitest";
import { DamageError } from "../../../src/base/etcd/errors.js";
import { contents, entry, MemoryLog, metadata, replay } from "./memory-log.js";

const voters = {
  voters: [1n, 2n, 3n],
  learners: [4n],
  votersOutgoing: [],
  learnersNext: [],
  autoLeave: false,
};
const state = (term: number, commit: number, vote = 1n) => ({ term, vote, commit });

function filled(): MemoryLog {
  const log = new MemoryLog(16 * 1024);
  log.append([{ entries: [entry(1, 1), entry(1, 2), entry(1, 3)], hardState: state(1, 2) }], { sync: true });
  return log;
}

describe("reading a log", () => {
  it("returns no entries and a mark at index 0 for a new log", () => {
    const { recovered } = replay(new MemoryLog(4096).segments);
    expect(recovered).toMatchObject({
      entries: [],
      hardState: { term: 0, vote: 0n, commit: 0 },
      snapshotRecord: { index: 0, term: 0 },
    });
    expect([...recovered.metadata]).toEqual([...metadata]);
  });

  it("returns entries of every type, with and without data, and the newest hard state", () => {
    const log = filled();
    const change = { term: 2, index: 4, type: 1 as const, data: Uint8Array.of(1, 2) };
    log.append(
      [{ entries: [change] }, { entries: [entry(2, 5, "")], hardState: state(2, 3, 0xffff_ffff_ffff_fff1n) }],
      { sync: true },
    );
    const { recovered } = replay(log.segments);
    expect(recovered.entries.map((e) => [e.term, e.index, e.type, e.data.length])).toEqual([
      [1, 1, 0, 7],
      [1, 2, 0, 7],
      [1, 3, 0, 7],
      [2, 4, 1, 2],
      [2, 5, 0, 0],
    ]);
    expect(recovered.hardState).toEqual(state(2, 3, 0xffff_ffff_ffff_fff1n));
  });

  it("replaces an entry and all after it by a later one with the same index", () => {
    const log = filled();
    log.append([{ entries: [entry(1, 4), entry(1, 5)] }], { sync: true });
    log.append([{ entries: [entry(3, 3, "new")], hardState: state(3, 2) }], { sync: true });
    const { recovered } = replay(log.segments);
    expect(contents(recovered).map((e) => [e.term, e.index, e.data])).toEqual([
      [1, 1, "value 1"],
      [1, 2, "value 2"],
      [3, 3, "new"],
    ]);
  });

  it("starts after the newest mark at or below the store's index", () => {
    const log = filled();
    log.append([{ entries: [], snapshotRecord: { index: 1, term: 1, confState: voters } }], { sync: true });
    log.append([{ entries: [entry(1, 4)], hardState: state(1, 4) }], { sync: true });
    log.append([{ entries: [], snapshotRecord: { index: 4, term: 1, confState: voters } }], { sync: true });
    const marks = [0, 1, 2, 3, 4, 9].map((from) => {
      const { recovered } = replay(log.segments, from);
      return [from, recovered.snapshotRecord.index, recovered.entries.map((e) => e.index)];
    });
    expect(marks).toEqual([
      [0, 0, [1, 2, 3, 4]],
      [1, 1, [2, 3, 4]],
      [2, 1, [2, 3, 4]],
      [3, 1, [2, 3, 4]],
      [4, 4, []],
      [9, 4, []],
    ]);
    expect(replay(log.segments, 4).recovered.snapshotRecord.confState).toEqual(voters);
  });

  it("drops the entries that a snapshot from the leader replaced", () => {
    const log = filled();
    log.append(
      [
        {
          entries: [entry(4, 101)],
          hardState: state(4, 100),
          snapshotRecord: { index: 100, term: 4, confState: voters },
        },
      ],
      { sync: true },
    );
    const { recovered, end } = replay(log.segments, 100);
    expect(contents(recovered).map((e) => e.index)).toEqual([101]);
    expect(recovered.snapshotRecord.index).toBe(100);
    expect(end.lastIndex).toBe(101);
    expect(() => replay(log.segments, 3)).toThrow(
      /snapshot at index 100 replaced its entries, but the store ends at 3/,
    );
  });

  // Known bug (durability): A snapshot with another index than the log.
  it("drops the entries when a snapshot has another term at its index", () => {
    const log = filled();
    log.append(
      [{ entries: [], hardState: state(5, 2), snapshotRecord: { index: 2, term: 5, confState: voters } }],
      {
        sync: true,
      },
    );
    expect(replay(log.segments, 2).recovered).toMatchObject({
      entries: [],
      snapshotRecord: { index: 2, term: 5 },
    });
  });

  it("raises the term if a crash kept the entries of a new term but lost the hard state after them", () => {
    const log = filled();
    log.append([{ entries: [entry(7, 4)] }], { sync: true });
    expect(replay(log.segments).recovered.hardState).toEqual({ term: 7, vote: 0n, commit: 2 });
  });

  it("refuses a log that lacks committed entries", () => {
    const log = filled();
    log.append([{ entries: [], hardState: state(1, 4) }], { sync: true });
    expect(() => replay(log.segments)).toThrow(DamageError);
    expect(() => replay(log.segments)).toThrow(/up to 4 were committed, but it ends at 3/);
    expect(() => replay(log.segments, 3)).toThrow(DamageError);
  });

  it("accepts a log without committed entries that the store already holds", () => {
    const log = filled();
    log.append([{ entries: [], hardState: state(1, 4) }], { sync: true });
    const { recovered } = replay(log.segments, 4);
    expect(recovered.entries.map(({ index }) => index)).toEqual([1, 2, 3]);
    expect(recovered.hardState.commit).toBe(4);
  });

  it("refuses a log that begins after the store's last entry", () => {
    const log = new MemoryLog(1024);
    for (let index = 1; index < 60; index++) {
      log.append([{ entries: [entry(1, index)], hardState: state(1, index) }], { sync: true });
      if (index === 50)
        log.append([{ entries: [], snapshotRecord: { index: 50, term: 1, confState: voters } }], {
          sync: true,
        });
    }
    const newest = log.segments.filter((segment) => segment.ref.firstIndex >= 30);
    expect(replay(newest, 50).recovered.entries.map((e) => e.index)).toEqual([
      51, 52, 53, 54, 55, 56, 57, 58, 59,
    ]);
    expect(() => replay(newest, 20)).toThrow(/the store ends at 20/);
  });
});
