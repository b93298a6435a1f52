/** If these fail, a member on an old volume votes, or a healthy one stops. */
import { expect, test, vi } from "vitest";
import { KnownPeers, type LineageRecord } from "../../../src/core/identity/lineage.js";
import { Watermarks } from "../../../src/core/identity/watermarks.js";
import { RaftLog } from "../../../src/core/raft/raft-log.js";

const lineage: LineageRecord = { dataId: "a", backupId: "", inLog: true, known: { 2: "b" } };

/** Its log ends with entry 20 of term 3. */
function start(record = lineage) {
  const keep = vi.fn<(record: LineageRecord) => void>();
  const known = new KnownPeers(record, keep);
  const memory = {
    firstIndex: () => 1,
    lastIndex: () => 20,
    term: (index: number) => (index <= 20 ? 3 : undefined),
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
  ["an entry of a log from which its own has diverged, which is another check's matter", "a", 2, 99, false],
])("a member is told that it once had %s", (_, dataId, term, index, isRolledBack) => {
  const { watermarks } = start();
  const refusal = watermarks.check({ dataId, term, index }, "answer");
  expect([refusal !== undefined, watermarks.lacked !== undefined]).toEqual([isRolledBack, isRolledBack]);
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
