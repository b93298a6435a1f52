/** If these fail, a member on an old volume votes, or a healthy one stops. */
import { expect, test, vi } from "vitest";
import { KnownPeers, type LineageRecord } from "../../../src/core/identity/lineage.js";
import { Watermarks } from "../../../src/core/identity/watermarks.js";
import { RaftLog } from "../../../src/core/raft/raft-log.js";

const lineage: LineageRecord = { dataId: "a", backupId: "", inLog: true, known: { 2: "b" } };

const span = (term: number, first: number, last: number, checksum = 7) => ({ term, first, last, checksum });
const terms = [span(2, 1, 11), span(3, 12, 20)];

/** Its log has term 2 up to entry 11, and term 3 up to entry 20. Entries before `firstIndex` are compacted. */
function start(record = lineage, firstIndex = 1) {
  const keep = vi.fn<(record: LineageRecord) => void>();
  const known = new KnownPeers({ terms, ...record }, keep);
  const memory = {
    firstIndex: () => firstIndex,
    lastIndex: () => 20,
    term: (index: number) => (index < firstIndex - 1 || index > 20 ? undefined : index < 12 ? 2 : 3),
  };
  const log = new RaftLog(memory as RaftLog["memory"], 1, { unsyncedBytesMax: 0 });
  return { known, keep, watermarks: new Watermarks(log, known, () => true) };
}

test.each([
  ["its last entry", "a", 3, 20, false],
  ["an earlier entry", "a", 2, 10, false],
  ["a later entry", "a", 3, 21, true],
  ["an entry of a later term, which has replaced its own", "a", 4, 15, true],
  ["an entry of other data, as before a restore", "x", 9, 99, false],
  ["a later entry of an earlier term", "a", 2, 99, true],
  ["an entry in whose place it has one of a later term", "a", 2, 15, true],
])("a member is told that it once had %s", (_, dataId, term, index, isRolledBack) => {
  for (const firstIndex of [1, 21]) {
    const { watermarks } = start(lineage, firstIndex);
    const refusal = watermarks.check({ dataId, term, index }, "answer");
    expect([refusal !== undefined, watermarks.lacked !== undefined]).toEqual([isRolledBack, isRolledBack]);
  }
});

test("an entry that a snapshot has skipped counts as there", () => {
  const { watermarks } = start({ ...lineage, terms: [span(1, 1, 3), span(3, 20, 20)] }, 21);
  expect(watermarks.check({ dataId: "a", term: 2, index: 10 }, "answer")).toBeUndefined();
});

const otherLeader = [terms[0]!, span(3, 12, 30, 8)];

test.each([
  ["the same log", { terms }, 15, false],
  ["another leader of its last term", { terms: otherLeader }, 15, true],
  ["that term from a later entry on", { terms: [span(2, 1, 13), span(3, 14, 30)] }, 15, true],
  [
    "a log that has diverged only after the watermark",
    { terms: [terms[0]!, span(3, 12, 15), span(4, 16, 30)] },
    15,
    false,
  ],
  [
    "an old volume itself, which has never had that entry",
    { terms: [terms[0]!, span(4, 12, 30)] },
    15,
    false,
  ],
  ["the cluster that this one was forced from", { terms, forcedId: "" }, 99, false],
  ["a copy of its own data", { terms, dataId: "a" }, 99, false],
])("a peer that names a watermark in its directory has %s", (_, said, index, isRolledBack) => {
  const { watermarks, keep } = start({ ...lineage, forcedId: "f" });
  const origin = { dataId: "b", dataIds: {}, forcedId: "f", ...said };
  watermarks.read({ origin, watermarks: [{ dataId: "a", term: 3, index }] });
  const restarted = start(keep.mock.lastCall?.[0]).watermarks;
  expect([watermarks, restarted].map(({ lacked }) => lacked !== undefined)).toEqual([
    isRolledBack,
    isRolledBack,
  ]);
});

test.each([
  ["its last entry", 3, 20, false],
  ["a later entry", 3, 21, true],
  ["a later entry, but comes from the leader of an earlier term, as before a force", 2, 21, false],
])("a heartbeat commits %s", (_, term, commit, isRolledBack) => {
  const { watermarks, keep } = start();
  const listener = vi.fn();
  watermarks.onRollback(listener);
  const heartbeat = {
    type: "MsgHeartbeat",
    from: 2n,
    to: 1n,
    term,
    commit,
    context: new Uint8Array(),
  } as const;
  for (const message of [heartbeat, { ...heartbeat, commit: 1 }])
    expect(watermarks.admits(message, 3)).toBe(!isRolledBack);
  expect(listener).toHaveBeenCalledTimes(Number(isRolledBack));
  expect(start(keep.mock.lastCall?.[0]).watermarks.lacked !== undefined).toBe(isRolledBack);
});

test("a caller that has seen it further is refused, and stops nothing", () => {
  const { watermarks, keep } = start();
  expect(watermarks.check({ dataId: "a", term: 3, index: 21 }, "caller")).toContain("old copy");
  expect([watermarks.check(undefined, "caller"), keep.mock.calls]).toEqual([undefined, []]);
});

test("after an answer, it refuses all peers, also after a restart, until it is forced", () => {
  const { watermarks, keep, known } = start();
  watermarks.check({ dataId: "a", term: 3, index: 21 }, "answer");
  expect(start(keep.mock.lastCall![0]).watermarks.check(undefined, "caller")).toContain("old copy");
  known.noteForced("f");
  expect(start(keep.mock.lastCall![0]).watermarks.check(undefined, "caller")).toBeUndefined();
});

test("only a higher watermark of known data is written", () => {
  const { known, keep } = start();
  for (const [dataId, index] of [
    ["b", 7],
    ["b", 7],
    ["b", 5],
    ["x", 9],
  ] as const)
    known.noteWatermark({ dataId, term: 2, index });
  expect([known.saveWatermarks(), known.saveWatermarks()]).toEqual([true, false]);
  expect(keep).toHaveBeenCalledOnce();
  expect(known.watermarkOfPeer(2n)).toEqual({ dataId: "b", term: 2, index: 7 });
});
