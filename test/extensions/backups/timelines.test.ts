/** Backups across a change of role. If these fail, `snapshot restore` exits with 0 and a state that the cluster never had. */
import { beforeEach, expect, test } from "vitest";
import { utf8Bytes } from "../../../src/base/bytes.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { encodeRaftRequest, RequestField } from "../../../src/core/apply/raft-request.js";
import { anonymous } from "../../../src/core/auth/caller.js";
import type { RestoreTarget } from "../../../src/extensions/backups/candidates.js";
import { LogTail } from "../../../src/extensions/standby/log-tail.js";
import { PutRequest } from "../../../src/gen/etcdserver.js";
import { HandOver, PlaceEntry, StandbyEntry, StandbyTakeHead } from "../../../src/gen/quorate.js";
import { ArchivedMember, restored } from "../../support/fakes/archived-member.js";
import { forEachTest, tempDirForEachTest } from "../../support/vitest/fixtures.js";

const directory = tempDirForEachTest("timelines");
const member = forEachTest(() => ArchivedMember.start(directory.path));
beforeEach(async () => {
  step({ $case: "came", value: { history: "a", endpoints: [] } });
  put();
  await member.snapshot();
  put();
});

const put = (): void =>
  member.apply("Put", PutRequest.encode(newMessage(PutRequest, { key: utf8Bytes("k") })).finish());
const step = (step: StandbyEntry["step"]): void =>
  member.apply("Standby", StandbyEntry.encode({ step }).finish());
const roleStep = (step: PlaceEntry["step"]): Uint8Array => PlaceEntry.encode({ step }).finish();

/** A switchover and `standby resume`: from revision 3 to 1,000. */
function resume(): void {
  step({ $case: "handOver", value: newMessage(HandOver, { successors: ["http://b"], isFinal: true }) });
  member.apply(
    "Place",
    roleStep({ $case: "promotion", value: { history: "b", firstRevision: 1_000n, isPractice: false } }),
  );
}

async function revisionAt(until: RestoreTarget): Promise<number> {
  await member.archiver.stop();
  return (await restored(directory.path, until)).mvcc.revision;
}

test("the replay follows the cluster onto a new timeline, and names a revision that it skipped", async () => {
  resume();
  put();
  expect(await revisionAt({ kind: "newest" })).toBe(1_001);
  expect(await revisionAt({ kind: "revision", revision: 3 })).toBe(3);
  await expect(revisionAt({ kind: "revision", revision: 4 })).rejects.toThrow("went from revision 3 to 1000");
});

test("a snapshot before the first write of a timeline has its revision", async () => {
  resume();
  await member.snapshot();
  put();
  await member.archiver.stop();
  const { mvcc } = await restored(directory.path, { kind: "newest" });
  expect([mvcc.index.get("k", mvcc.revision)?.main, mvcc.keyCount]).toEqual([1_001, 1]);
});

test("the replay fails at a full resync, and says what it can restore", async () => {
  member.apply(
    "Place",
    roleStep({ $case: "followBegun", value: { endpoints: ["http://b"], atMs: 1n, isNew: false } }),
  );
  const body = roleStep({ $case: "storeSwitched", value: { id: "next", head: newMessage(StandbyTakeHead) } });
  member.log(encodeRaftRequest({ id: 0n, identity: anonymous, field: RequestField.Place, body }));
  await expect(revisionAt({ kind: "newest" })).rejects.toThrow(/full resync.*--to-revision 3 /);
  expect(await revisionAt({ kind: "revision", revision: 3 })).toBe(3);
});

test("the replay fails where it does not reach the revision that the cluster had", async () => {
  member.state.mvcc.raise(500);
  put();
  await expect(revisionAt({ kind: "newest" })).rejects.toThrow("revision 4, where the cluster had 501");
});

test("a standby that reads the backups stops where the primary leaves its timeline", async () => {
  resume();
  put();
  await member.archiver.stop();
  const tail = new LogTail({ index: 2, term: 1, timeMs: 0 }, member.archive);
  const backups = await member.archive.backups(member.nowMs);
  const read: number[] = [];
  const look = async (): Promise<void> => {
    for await (const { entries } of tail.next(backups)) read.push(...entries.map(({ index }) => index));
  };
  await expect(look()).rejects.toThrow("no entry after 4");
  await expect(look()).rejects.toThrow("no entry after 4");
  expect(read).toEqual([3, 4]);
});
