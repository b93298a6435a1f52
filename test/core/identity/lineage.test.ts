/** If these fail, members with different data form one cluster, and acknowledged keys are missing on some of them. */

import { describe, expect, test } from "vitest";
import { KnownPeers, type LineageRecord } from "../../../src/core/identity/lineage.js";
import { kinshipOf } from "../../../src/core/identity/origin.js";
import type { MemberRecord } from "../../../src/core/membership/member-record.js";

const [first, second] = [1n, 2n];
const m2: MemberRecord = { id: second, name: "m2", peerUrls: [], clientUrls: ["http://c"], isLearner: false };

function memberWith(lineage: Partial<LineageRecord>): {
  readonly kept: LineageRecord[];
  readonly own: KnownPeers;
} {
  const kept: LineageRecord[] = [];
  const record = { dataId: "1", backupId: "", inLog: true, known: {}, ...lineage };
  return { kept, own: new KnownPeers(record, (changed) => kept.push(changed)) };
}

test("a member is known by its data, also after a restart", () => {
  const { own, kept } = memberWith({});
  expect(own.meet(second, { dataId: "a", backupId: "" }, m2)).toBeUndefined();
  expect(own.meet(second, { dataId: "a", backupId: "" }, m2)).toBeUndefined();
  expect(kept).toHaveLength(1);
  const restarted = new KnownPeers(kept[0]!, () => {});
  expect(restarted.meet(second, { dataId: "a", backupId: "" }, m2)).toBeUndefined();
  expect(restarted.meet(second, { dataId: "b", backupId: "" }, m2)).toContain(
    'member 2 (m2) has other data than before: they were lost, or restored from a backup; run "etcdctl member repair 2"',
  );
});

test("an initial member that was wiped before it served anybody may begin again", () => {
  const { own } = memberWith({ known: { 2: "a" } });
  const unborn = { ...m2, clientUrls: [] };
  expect(own.meet(second, { dataId: "b", backupId: "" }, unborn)).toBeUndefined();
  expect(own.meet(second, { dataId: "a", backupId: "" }, m2)).toContain("has other data than before");
});

test("members of etcd say nothing about their data, and are not refused", () => {
  const { own } = memberWith({ backupId: "beef", known: { 2: "a" } });
  expect(own.meet(second, undefined, m2)).toBeUndefined();
});

describe("after a restore", () => {
  test("members from one backup are one cluster, from two they are not", () => {
    const { own } = memberWith({ backupId: "beef" });
    expect(own.meet(second, { dataId: "a", backupId: "beef" }, m2)).toBeUndefined();
    const text = "member 2 (m2) was not restored from the same backup as this member";
    expect(own.meet(second, { dataId: "a", backupId: "cafe" }, m2)).toContain(text);
    expect(own.meet(second, { dataId: "a", backupId: "" }, m2)).toContain(text);
  });

  test.each([
    [7, 7, true],
    [7, 8, false],
    [0, 7, false],
    [7, undefined, true],
    [undefined, 7, true],
  ])("members that have replayed up to %s and %s are one cluster: %s", (ours, theirs, isAccepted) => {
    const { own } = memberWith({ backupId: "beef", replayedIndex: ours });
    const refusal = own.meet(second, { dataId: "a", backupId: "beef", replayedIndex: theirs }, m2);
    expect(refusal).toEqual(isAccepted ? undefined : expect.stringContaining("same backup"));
    expect(own.replayedIndex).toBe(ours);
  });

  test("a member that joins later takes over what the others have", () => {
    const joining = memberWith({ backupId: undefined });
    const old = memberWith({ backupId: "beef", replayedIndex: 7 });
    expect(old.own.meet(second, joining.own, undefined)).toBeUndefined();
    expect(joining.own.meet(first, old.own, undefined)).toBeUndefined();
    expect(joining.own).toMatchObject({ backupId: "beef", replayedIndex: 7 });
  });

  test("initial members of a new cluster do not take over the backup of a member that was restored", () => {
    const initialMember = memberWith({ backupId: undefined });
    expect(initialMember.own.meet(second, { dataId: "a", backupId: "beef" }, m2)).toContain("same backup");
  });
});

describe("the identity of a cluster", () => {
  const allJoined = { member: () => m2, isRemoved: () => false };
  const originOf = (id: bigint, record: Partial<LineageRecord>) =>
    memberWith(record).own.origin(id, allJoined);

  test("outlives the members that one which is down has known", () => {
    const down = originOf(first, { dataId: "a", known: { 2: "b" } });
    let last = originOf(second, { dataId: "b", known: { 1: "a" }, sinceMs: 5 });
    for (const id of [3n, 4n]) {
      const { own } = memberWith({ dataId: `d${id}`, sinceMs: 9 });
      expect(own.compare(id - 1n, last, own.origin(id, allJoined))).toBeUndefined();
      last = own.origin(id, allJoined);
    }
    expect([kinshipOf(last, down), last.sinceMs]).toEqual(["own", 5]);
  });

  test("keeps apart two members that have never met, if they know a third one with different data", () => {
    const { own, kept } = memberWith({ known: { 3: "c" } });
    const other = originOf(second, { dataId: "b", known: { 3: "x" } });
    expect(own.compare(second, other, own.origin(first, allJoined))).toContain("another cluster");
    expect(kept).toEqual([]);
  });

  test("leaves out a member that has only called", () => {
    const { own } = memberWith({ known: { 2: "b" } });
    expect(own.origin(first, { ...allJoined, member: () => ({ ...m2, clientUrls: [] }) }).dataIds).toEqual({
      1: "1",
    });
  });
});
