/**
 * Backups of which a part is missing or damaged. If these fail, a restore silently leaves out writes, or refuses although
 * everything is there.
 */

import { existsSync } from "node:fs";
import { appendFile, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { utf8Bytes } from "../../../src/base/bytes.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { encodeRaftRequest } from "../../../src/core/apply/raft-request.js";
import { anonymous } from "../../../src/core/auth/caller.js";
import { endOfLog } from "../../../src/extensions/backups/log-end.js";
import { segmentName } from "../../../src/extensions/backups/storage/backup-files.js";
import { encodeSegmentStart, formatVersion } from "../../../src/extensions/backups/storage/segment-format.js";
import { LeaseGrantRequest, PutRequest } from "../../../src/gen/etcdserver.js";
import { ArchivedMember, restored } from "../../support/fakes/archived-member.js";
import { run } from "../../support/fakes/fake-host.js";
import { forEachTest, tempDirForEachTest } from "../../support/vitest/fixtures.js";

const directory = tempDirForEachTest("damage");
const member = forEachTest(
  () => ArchivedMember.start(directory.path),
  (member) => member.archiver.stop(),
);

function put(to: ArchivedMember, count: number): void {
  const body = PutRequest.encode(newMessage(PutRequest, { key: utf8Bytes("k") })).finish();
  for (let at = 0; at < count; at++) to.apply("Put", body);
}

/** Continues as a restarted member does, in a new file. */
async function goOn(of: ArchivedMember): Promise<void> {
  await of.restart();
  const end = await endOfLog(await member.archive.backups(member.nowMs), member.archive);
  await of.archiver.begin(end!.backup, end!.last, of.label);
}

async function segments(): Promise<readonly string[]> {
  const names = await readdir(directory.path);
  return names
    .filter((name) => name.endsWith(".log"))
    .sort()
    .map((name) => join(directory.path, name));
}

async function change(path: string, edit: (bytes: Buffer) => Buffer): Promise<void> {
  await writeFile(path, edit(await readFile(path)));
}

async function newestRevision(): Promise<number> {
  return (await restored(directory.path, { kind: "newest" })).mvcc.revision;
}

async function revisionAt(revision: number): Promise<number> {
  return (await restored(directory.path, { kind: "revision", revision })).mvcc.revision;
}

test("a revision before the oldest backup or after the newest is refused with the range that exists", async () => {
  put(member, 3);
  await member.snapshot();
  put(member, 2);
  await member.archiver.stop();
  await expect(revisionAt(3)).rejects.toThrow(
    /revision 3 is older than the oldest backup, .*\.db with revision 4/,
  );
  await expect(revisionAt(7)).rejects.toThrow(
    "revision 7 is newer than the backups, which end with revision 6",
  );
  expect(await revisionAt(4)).toBe(4);
  const empty = join(directory.path, "empty");
  await expect(restored(empty, { kind: "newest" })).rejects.toThrow("ENOENT");
});

test("a crash in the middle of a write does no harm, and the next process continues after it", async () => {
  await member.snapshot();
  put(member, 2);
  await member.archiver.flush();
  put(member, 1);
  await member.crash();
  const [first] = await segments();
  await change(first!, (bytes) => bytes.subarray(0, bytes.length - 3));
  const { mvcc } = await restored(directory.path, { kind: "newest" });
  expect(mvcc.revision).toBe(3);
  await goOn(member);
  put(member, 2);
  await member.archiver.stop();
  expect(await revisionAt(6)).toBe(6);
  expect(await segments()).toHaveLength(2);
});

test("the newest state can be restored before the next process has written something behind a cut record", async () => {
  await member.snapshot();
  put(member, 3);
  await member.restart();
  const [first] = await segments();
  await change(first!, (bytes) => Buffer.concat([bytes, Buffer.alloc(5)]));
  await goOn(member);
  expect(await segments()).toHaveLength(2);
  const { mvcc } = await restored(directory.path, { kind: "newest" });
  expect(mvcc.revision).toBe(4);
});

test("a missing or damaged segment is named, with the next state that can be restored", async () => {
  await member.snapshot();
  put(member, 2);
  await goOn(member);
  put(member, 2);
  await goOn(member);
  put(member, 2);
  await member.snapshot();
  put(member, 1);
  await member.archiver.stop();
  const [, second, third] = await segments();
  const bytes = await readFile(second!);
  await change(second!, (whole) => {
    whole[whole.length - 5]! ^= 1;
    return whole;
  });
  await expect(revisionAt(6)).rejects.toThrow(
    /revision 6 cannot be restored, because the log ends with revision 4 .*0003-1\.log is damaged or truncated at byte \d+ of \d+\. The next backup is .*\.db with revision 7/,
  );
  await rm(second!);
  await expect(revisionAt(6)).rejects.toThrow(`the log from entry 3 to 4 is missing before ${third}`);
  expect(await revisionAt(3)).toBe(3);
  expect(await revisionAt(8)).toBe(8);
  await writeFile(second!, bytes);
  expect(await revisionAt(6)).toBe(6);
});

test("damage counts until another segment has all the entries after it", async () => {
  await member.snapshot();
  put(member, 2);
  await member.archiver.flush();
  const [first] = await segments();
  const { size } = await stat(first!);
  put(member, 3);
  await member.restart();
  const bytes = await readFile(first!);
  await writeFile(first!, bytes.with(size + 9, 0));
  // Release 0.7 continues before the damage. This one crashes before its first record.
  const [files] = await member.archive.backups(member.nowMs);
  const head = { clusterId: member.clusterId, previous: member.idOf(2)!, ...member.label };
  const second = join(directory.path, segmentName(files!.name, 3, 1n));
  await writeFile(second, encodeSegmentStart(head));
  await expect(newestRevision()).rejects.toThrow(/--to-revision 3$/);
  await appendFile(second, bytes.subarray(size));
  expect(await newestRevision()).toBe(6);
});

test("a missing record is noticed although it has changed no revision", async () => {
  await member.snapshot();
  const [segment] = await segments();
  const sizeBytes = async () => (await member.archiver.flush().then(() => stat(segment!))).size;
  const from = await sizeBytes();
  member.apply(
    "LeaseGrant",
    LeaseGrantRequest.encode(newMessage(LeaseGrantRequest, { ID: 5n, TTL: 9n })).finish(),
  );
  const to = await sizeBytes();
  put(member, 1);
  await member.archiver.stop();
  await change(segment!, (bytes) => Buffer.concat([bytes.subarray(0, from), bytes.subarray(to)]));
  await expect(newestRevision()).rejects.toThrow("entry 1 to 1 is missing");
});

test("a record that is completed while it is read is no damage", async () => {
  await member.snapshot();
  put(member, 3);
  await member.archiver.stop();
  const [segment] = await segments();
  const bytes = await readFile(segment!);
  const { archive } = member;
  const damageOf = archive.damageOf.bind(archive);
  archive.damageOf = (...what) => writeFile(segment!, bytes).then(() => damageOf(...what));
  await writeFile(segment!, bytes.subarray(0, -3));
  const [files] = await archive.backups(member.nowMs);
  expect(await endOfLog([files!], archive)).toMatchObject({ revision: 3, damage: undefined });
});

test("a cluster that an earlier release has restored in the same directory has its own history", async () => {
  member.isLegacy = true;
  await member.snapshot();
  put(member, 8);
  await member.archiver.stop();
  const later = await ArchivedMember.start(directory.path, 2);
  later.isLegacy = true;
  later.nowMs = member.nowMs + 60_000;
  put(later, 1);
  await later.snapshot();
  put(later, 3);
  await later.archiver.stop();
  const { mvcc } = await restored(directory.path, { kind: "newest" });
  expect(mvcc.revision).toBe(5);
  expect(await revisionAt(9)).toBe(9);
  const before = await restored(directory.path, { kind: "time", timeMs: member.nowMs });
  expect(before.mvcc.revision).toBe(9);
});

test("a damaged snapshot is named, and nothing is written before everything is checked", async () => {
  await member.snapshot();
  put(member, 2);
  await member.snapshot();
  put(member, 1);
  await member.archiver.stop();
  const newest = (await member.archive.backups(member.nowMs)).at(-1)!.snapshot!;
  await change(newest, (whole) => {
    whole[9_000]! ^= 1;
    return whole;
  });
  const dataDir = join(directory.path, "restored");
  const command = ["snapshot", "restore", directory.path, "--data-dir", dataDir];
  const { exitCode, error } = await run(command, { program: "etcdutl" });
  expect([exitCode, error]).toEqual([1, expect.stringContaining(`Error: ${newest}: expected sha256`)]);
  expect(existsSync(dataDir)).toBe(false);
  await rm(newest);
  expect(await run([...command, "--to-revision", "4"], { program: "etcdutl" })).toMatchObject({
    exitCode: 0,
    // The ids that etcd gives a member started without flags.
    error: expect.stringMatching(
      /"added member","cluster-id":"cdf818194e3a8c32","added-peer-id":"8e9e05c52164694d"/,
    ),
  });
  expect(existsSync(dataDir)).toBe(true);
});

test("a log of a newer release is refused by its format", async () => {
  await member.snapshot();
  put(member, 1);
  await member.archiver.stop();
  const [segment] = await segments();
  await change(segment!, (bytes) => {
    bytes.writeUInt32LE(formatVersion + 1, 8);
    return bytes;
  });
  await expect(revisionAt(2)).rejects.toThrow(`has format ${formatVersion + 1}`);
});

test("a request of a newer release is refused, because its effect would be missing", async () => {
  await member.snapshot();
  put(member, 1);
  const data = encodeRaftRequest({ id: 0n, identity: anonymous, field: 9_999, body: utf8Bytes("x") });
  member.applyData(data);
  await member.archiver.stop();
  await expect(restored(directory.path, { kind: "newest" })).rejects.toThrow(
    "entry 2 has a request of a newer",
  );
});

test("the archive stops if the log is dropped before it was written, and no restore passes over the gap", async () => {
  await member.snapshot();
  put(member, 4);
  member.droppedIndex = 2;
  await member.archiver.beforeLogCompaction(4);
  expect(String(member.failures)).toContain("the log after entry 0 was dropped before it was archived");
  expect(member.archiver.isActive).toBe(false);
  await member.snapshot();
  await member.archiver.stop();
  await expect(revisionAt(3)).rejects.toThrow("The next backup is");
  expect(await revisionAt(5)).toBe(5);
});
