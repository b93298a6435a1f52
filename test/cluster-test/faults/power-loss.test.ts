/** The model of a power failure in cluster-test/faults/disks: what it may take from the files of a process, and what never. */
import { mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { FaultyDisks } from "../../../cluster-test/faults/disks/faulty-disks.js";
import { Dice } from "../../support/dice.js";
import { runToEnd } from "../../support/processes/child-process.js";
import { type MemberPlan, planCluster } from "../../support/processes/cluster.js";
import { isLeftOut } from "../../support/vitest/leave-out.js";

const tries = 60;

/** Synced: 2000 times "a", and a file named `active` with "old". Not synced: "b" over 600 "a", 2000 times "c", and "new". */
const writeFiles = `
const fs = require("node:fs");
const sync = (path) => { const fd = fs.openSync(path, "r"); fs.fsyncSync(fd); fs.closeSync(fd); };
const write = (path, text) => { fs.writeFileSync(path, text); sync(path); };
for (let at = 0; at < ${tries}; at++) {
  const directory = process.argv[1] + "/" + at;
  fs.mkdirSync(directory);
  write(directory + "/active", "old");
  const log = fs.openSync(directory + "/log", "w");
  fs.writeSync(log, "a".repeat(2000), 0);
  fs.fsyncSync(log);
  sync(directory);
  sync(process.argv[1]);
  fs.writeSync(log, "b".repeat(600), 0);
  fs.writeSync(log, "c".repeat(2000), 2000);
  write(directory + "/active.tmp", "new");
  fs.renameSync(directory + "/active.tmp", directory + "/active");
}`;

/** Calls `use` with a member that has an empty directory on such a disk. False if this system cannot have one. */
async function onFaultyDisk(
  use: (disks: FaultyDisks, member: MemberPlan) => Promise<void>,
): Promise<boolean> {
  await using plan = await planCluster(1);
  const member = plan.members[0]!;
  const disks = await FaultyDisks.build([member]);
  if (disks === undefined) return false;
  await mkdir(member.dataDir);
  await use(disks, member);
  return true;
}

test("a power failure takes only what was not synced, in part or as a whole", async ({ skip }) => {
  const isPossible = await onFaultyDisk(async (disks, member) => {
    await runOn(disks, member, writeFiles);
    await disks.losePower(member, member.dataDir, new Dice(1));
    const seen = new Set<string>();
    for (let at = 0; at < tries; at++) {
      const log = await readFile(join(member.dataDir, String(at), "log"), "latin1");
      // Sectors have 512 bytes.
      expect(log).toMatch(/^(a{512}|b{512})(a{88}|b{88})a{1400}c*\0*c*$/);
      expect(log.length).toBeLessThanOrEqual(4000);
      seen.add(log[0]!).add(log.length === 2000 ? "no c" : log.length === 4000 ? "all c" : "some c");
      seen.add(await readFile(join(member.dataDir, String(at), "active"), "latin1"));
    }
    expect([...seen].sort()).toEqual(["a", "all c", "b", "new", "no c", "old", "some c"]);
  });
  if (!isPossible) skip(isLeftOut("needs Linux and cc"));
});

test("a write with O_DSYNC is durable, but makes no earlier write so", async ({ skip }) => {
  const isPossible = await onFaultyDisk(async (disks, member) => {
    const script = `
const path = process.argv[1] + "/log";
const plain = fs.openSync(path, "w");
fs.writeSync(plain, "aaa", 0);
fs.fsyncSync(plain);
fs.writeSync(plain, "b", 0);
fs.writeSync(fs.openSync(path, fs.constants.O_RDWR | fs.constants.O_DSYNC), "c", 1);`;
    await runOn(disks, member, script);
    const losesAll = Object.assign(new Dice(1), { chance: () => true });
    await disks.losePower(member, member.dataDir, losesAll);
    expect(await readFile(join(member.dataDir, "log"), "latin1")).toBe("aca");
  });
  if (!isPossible) skip(isLeftOut("needs Linux and cc"));
});

test("a file that rmSync has removed can come back", async ({ skip }) => {
  const isPossible = await onFaultyDisk(async (disks, member) => {
    const script =
      'const path = process.argv[1] + "/gone"; fs.fsyncSync(fs.openSync(path, "w")); fs.rmSync(path);';
    await runOn(disks, member, script);
    const losesAll = Object.assign(new Dice(1), { pick: <Item>(items: readonly Item[]) => items[0]! });
    await disks.losePower(member, member.dataDir, losesAll);
    expect(await readFile(join(member.dataDir, "gone"), "latin1")).toBe("");
  });
  if (!isPossible) skip(isLeftOut("needs Linux and cc"));
});

test("writes and syncs fail when they should", async ({ skip }) => {
  const isPossible = await onFaultyDisk(async (disks, member) => {
    const script = `
const fd = fs.openSync(process.argv[1] + "/file", "w");
const errorOf = (call) => { try { call(); return "no error"; } catch (error) { return error.code; } };
console.log(errorOf(() => fs.writeSync(fd, "some")), errorOf(() => fs.fdatasyncSync(fd)));`;
    const seen: string[] = [];
    for (const failure of ["writes", "syncs", "nothing"] as const) {
      await disks.fail(member, failure);
      seen.push(await runOn(disks, member, script));
    }
    expect(seen).toEqual(["EIO no error", "no error EIO", "no error no error"]);
  });
  if (!isPossible) skip(isLeftOut("needs Linux and cc"));
});

async function runOn(disks: FaultyDisks, member: MemberPlan, script: string): Promise<string> {
  const args = [...disks.environment(member), process.execPath, "-e", script, member.dataDir];
  const finished = await runToEnd("env", args);
  expect(finished).toMatchObject({ code: 0, stderr: "" });
  return finished.stdout.trim();
}
