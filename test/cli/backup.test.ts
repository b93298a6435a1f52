/** If these fail, an operator trusts backups that do not restore. */
import "../support/vitest/own-modules.js";
import { appendFile, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { branch, newTimeline } from "../../src/core/timelines/timelines.js";
import { endOfLog } from "../../src/extensions/backups/log-end.js";
import { PutRequest } from "../../src/gen/etcdserver.js";
import { ArchivedMember } from "../support/fakes/archived-member.js";
import { run } from "../support/fakes/fake-host.js";
import { makeTempDir, type TempDir } from "../support/temp-dir.js";

let directory: TempDir;
let scratch: TempDir;
let member: ArchivedMember;
beforeEach(async () => {
  [directory, scratch] = [await makeTempDir("backups"), await makeTempDir("scratch")];
  vi.stubEnv("TMPDIR", scratch.path);
  member = await ArchivedMember.start(directory.path);
  put();
  await member.snapshot();
  put();
});
afterEach(async () => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
  expect(await readdir(scratch.path)).toEqual([]);
  await Promise.all([directory.remove(), scratch.remove()]);
});

function put(): void {
  member.apply("Put", PutRequest.encode(newMessage(PutRequest, { key: Buffer.from("k") })).finish());
}

async function backup(...args: string[]) {
  await member.archiver.stop();
  const outcome = await run(["backup", ...args], { program: "quorate" });
  return { ...outcome, out: outcome.out.toString() };
}

async function continueLog(): Promise<void> {
  const end = await endOfLog(await member.archive.backups(member.nowMs), member.archive);
  await member.archiver.begin(end!.backup, end!.last, member.label);
}

/** Archives revisions 4 and 5 in a segment each, and loses the first. */
async function loseSegment(): Promise<void> {
  for (let segments = 0; segments < 2; segments++) {
    await member.restart();
    await continueLog();
    put();
  }
  const names = (await readdir(directory.path)).filter((name) => name.endsWith(".log"));
  await rm(join(directory.path, names.sort().at(-2)!));
}

async function loseSnapshotOfLaterSeries(): Promise<void> {
  member.archiver.record(await member.hashKeys());
  put();
  await member.archiver.stop();
  const { nowMs } = member;
  member = await ArchivedMember.start(directory.path, 2);
  member.nowMs = nowMs;
  await member.snapshot();
  put();
  await rm((await member.archive.backups(member.nowMs)).at(-1)!.snapshot!);
}

test("list shows the ranges on both sides of a gap", async () => {
  await loseSegment();
  await member.snapshot();
  put();
  const { out } = await backup("list", directory.path);
  // No quorum has confirmed the times of this member.
  expect(out).toMatch(
    /Z +2 +\S+Z +3 +times .* rough.*\n.*Z +2 +\S+Z +3 +then a gap: (?:.*\n)+.*Z +5 +\S+Z +6 +restored by default\s*$/,
  );
  const { series } = JSON.parse((await backup("list", directory.path, "-w", "json")).out);
  expect(series).toMatchObject([{ clusterId: "7", snapshots: [{ revision: 2 }, { revision: 5 }] }]);
});

test("verify prints the hash that it has compared", async () => {
  const recorded = await member.hashKeys();
  member.archiver.record(recorded);
  put();
  const { out } = await backup("verify", directory.path, "-w", "json", "--max-age=0");
  expect(JSON.parse(out)).toMatchObject({ revision: 4, hashRevision: 3, hash: recorded.hash });
});

async function relabel(): Promise<void> {
  const { label } = member;
  await member.archiver.relabel({ ...label, origin: { ...label.origin!, dataIds: [member.id, "0123"] } });
}

async function restartAfterCrash(): Promise<void> {
  await member.restart();
  const { path } = (await member.archive.backups(member.nowMs)).at(-1)!.segments.at(-1)!;
  await appendFile(path, "torn");
  await continueLog();
}

test.each([relabel, restartAfterCrash])(
  "verify finds the hash and the time of an idle cluster whose segment was replaced: %o",
  async (replace) => {
    await member.snapshot();
    member.archiver.record(await member.hashKeys());
    await member.rest();
    const time = new Date(member.nowMs).toISOString();
    await replace();
    const { out, error } = await backup("verify", directory.path, "-w", "json", "--max-age=0");
    expect(out, error).toContain('"hashRevision":3');
    expect(out).toContain(time);
    expect(member.failures).toEqual([]);
  },
);

test("verify takes the later time of two savers of an idle cluster, whatever their ids are", async () => {
  await member.snapshot();
  member.archiver.record(await member.hashKeys());
  await member.rest();
  await member.restart();
  member.memberId = 0n;
  await continueLog();
  await member.rest();
  const { out, error } = await backup("verify", directory.path, "-w", "json", "--max-age=0");
  expect(out, error).toContain(new Date(member.nowMs).toISOString());
});

test.each([0n, 2n])(
  "verify ignores the time of a former saver whose clock was ahead (next saver: %s)",
  async (id) => {
    await member.snapshot();
    member.archiver.record(await member.hashKeys());
    member.nowMs = Date.now() + 86_400_000;
    await member.rest();
    member.nowMs = Date.now() - 60_000;
    await member.restart();
    member.memberId = id;
    await continueLog();
    await member.rest();
    const { out, error } = await backup("verify", directory.path, "-w", "json");
    expect(out, error).toContain(new Date(member.nowMs).toISOString());
  },
);

test("verify fails for old backups, but not for an idle cluster", async () => {
  member.archiver.record(await member.hashKeys());
  put();
  member.nowMs += 86_400_000;
  await member.rest();
  const time = new Date(member.nowMs).toISOString();
  const verifyAfter = (minutes: number, ...flags: string[]) => {
    vi.spyOn(Date, "now").mockReturnValue(member.nowMs + minutes * 60_000);
    return backup("verify", directory.path, ...flags);
  };
  const outcome = (exitCode: number, text: string) => ({ exitCode, error: expect.stringContaining(text) });
  expect(await verifyAfter(4, "--max-age=5m")).toMatchObject(outcome(0, `"revision":4,"time":"${time}"`));
  expect(await verifyAfter(6, "--max-age=5m")).toMatchObject(outcome(1, `revision 4 of ${time}`));
  expect(await verifyAfter(61)).toMatchObject(outcome(1, "pass --max-age 0"));
  expect(await verifyAfter(61, "--max-age", "0")).toMatchObject({ exitCode: 0 });
  expect(await verifyAfter(-0.5, "--max-age=5m")).toMatchObject({ exitCode: 0 });
  expect(await verifyAfter(-25 * 60)).toMatchObject(outcome(1, "in the future"));
});

test.each<[string, () => Promise<unknown>, RegExp]>([
  ["no hash", async () => {}, /Error: .*recorded no hash/],
  [
    "another hash",
    async () => member.archiver.record({ ...(await member.hashKeys()), hash: 1 }),
    /Error: .*hash/,
  ],
  ["a missing segment", loseSegment, /Error: .*revision 3/],
  ["a later series without a snapshot", loseSnapshotOfLaterSeries, /Error: .*revision 4.*no snapshot/],
])("verify fails with %s", async (_, prepare, text) => {
  await prepare();
  expect(await backup("verify", directory.path)).toMatchObject({
    exitCode: 1,
    error: expect.stringMatching(text),
  });
});

test.each(["list", "verify"])("%s names a location without backups", async (command) => {
  for (const path of [scratch.path, join(scratch.path, "missing")])
    expect(await backup(command, path)).toMatchObject({ exitCode: 1, error: expect.stringContaining(path) });
});

/** Returns to revision 3. Nothing stays of a restore that succeeds. */
async function restoreWithBump(bump?: string) {
  const dataDir = join(scratch.path, "restored");
  const given = bump === undefined ? [] : [`--bump-revision=${bump}`, "--mark-compacted"];
  const flags = [`--data-dir=${dataDir}`, "--to-revision=3", ...given];
  const outcome = await run(["snapshot", "restore", directory.path, ...flags], { program: "quorate" });
  if (outcome.exitCode === 0) await rm(dataDir, { recursive: true });
  return outcome;
}

test("a restore refuses a bump that would reuse revisions, also those of an earlier restore", async () => {
  const timelines = [newTimeline("a")];
  member.state.standby.update({ timelines });
  await member.snapshot();
  put();
  put();
  await member.archiver.stop();
  expect(await restoreWithBump("2")).toMatchObject({ exitCode: 1 });
  expect(await restoreWithBump("3")).toMatchObject({ exitCode: 0 });

  const { nowMs } = member;
  member = await ArchivedMember.start(directory.path, 2);
  member.nowMs = nowMs + 60_000;
  member.state.standby.update({ timelines: branch({ timelines, revision: 3 }, newTimeline("b"), 0) });
  member.state.mvcc.raise(3_000_000_003);
  put();
  await member.snapshot();
  put();
  await member.archiver.stop();
  const { exitCode, error } = await restoreWithBump("1000");
  expect([exitCode, error]).toEqual([1, expect.stringContaining("the backups reach revision 3000000005")]);
  expect(error).toContain("Restore all members without --bump-revision");
  expect(await restoreWithBump()).toMatchObject({ exitCode: 0 });
});
