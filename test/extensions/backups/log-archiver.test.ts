/** If these fail, a busy cluster's log is never cut, or a restore to a quiet time leaves out writes. */

import { expect, test } from "vitest";
import { utf8Bytes } from "../../../src/base/bytes.js";
import { silentLogger } from "../../../src/base/logger.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { endOfLog } from "../../../src/extensions/backups/log-end.js";
import { writerOf } from "../../../src/extensions/backups/storage/open-archive.js";
import { PutRequest } from "../../../src/gen/etcdserver.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { ArchivedMember, restored } from "../../support/fakes/archived-member.js";
import { forEachTest, tempDirForEachTest } from "../../support/vitest/fixtures.js";

const directory = tempDirForEachTest("archiver");
const member = forEachTest(
  () => ArchivedMember.start(directory.path),
  (member) => member.archiver.stop(),
);

const put = (): void =>
  member.apply("Put", PutRequest.encode(newMessage(PutRequest, { key: utf8Bytes("k") })).finish());

test("a cut of the log waits for the entries before it, and not for those that come meanwhile", async () => {
  await member.snapshot();
  put();
  const read = member.appliedEntries.bind(member);
  member.appliedEntries = (after, last) => {
    // Bounded, so that a failure ends.
    if (member.applied < 100) put();
    return read(after, last);
  };
  await member.archiver.beforeLogCompaction(1);
  expect(member.archiver.archivedIndex).toBe(1);
});

test("no segment is opened after the stop, because nobody would close it", async () => {
  await member.archiver.stop();
  await member.snapshot();
  expect(member.archiver.isActive).toBe(false);
});

test("a quiet time can be restored if a quorum confirmed that nothing was written, and not otherwise", async () => {
  await member.snapshot();
  put();
  await member.archiver.beforeLogCompaction(1);
  const timeMs = member.nowMs + 30_000;
  const restoreQuiet = () => restored(directory.path, { kind: "time", timeMs });
  member.catchUp = () => Promise.reject(new Error("no quorum"));
  await member.rest();
  await member.restart();
  await expect(restoreQuiet()).rejects.toThrow("is newer than the backups");
  const end = await endOfLog(await member.archive.backups(member.nowMs), member.archive);
  await member.archiver.begin(end!.backup, end!.last, member.label);
  member.catchUp = async () => {};
  await member.rest();
  await member.archiver.stop();
  expect((await restoreQuiet()).mvcc.revision).toBe(2);
});

test.each([
  ["takes over its quiet times, but no entry and nothing after it", {}, 1],
  ["takes over nothing if that follows another entry", { term: 9 }, 0],
])("a segment that replaces a file %s", async (_, other, kept) => {
  put();
  await member.snapshot();
  const { backup } = member.archiver;
  const previous = member.idOf(member.applied)!;
  await member.rest();
  put();
  await member.rest();
  await member.restart();
  const { archive, clusterId, memberId, label, nowMs } = member;
  const head = { clusterId, previous: { ...previous, ...other }, ...label };
  await (
    await writerOf(archive, { clock: nodeClock, logger: silentLogger }).openLog(backup!, head, memberId)
  ).close();
  await using reader = await archive.openSegment((await archive.backups(nowMs)).at(-1)!.segments.at(-1)!);
  expect(await Array.fromAsync(reader.batches())).toMatchObject(Array(kept).fill({ entries: [] }));
});
