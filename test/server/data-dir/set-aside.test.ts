/** If these fail, a repair deletes the only copy of some data, or a member fills its disk with old data for ever. */
import "../../support/vitest/own-modules.js";
import { mkdir, readdir, symlink } from "node:fs/promises";
import { join } from "node:path";
import { beforeEach, expect, test, vi } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import type { Disposal } from "../../../src/core/start/disk.js";
import type { Origin } from "../../../src/core/timelines/identity.js";
import { intactLineage, writeLineage } from "../../../src/server/data-dir/lineage-file.js";
import { discardNamedData, dropDataAside, setDataAside } from "../../../src/server/data-dir/set-aside.js";
import { dataDirOf, separateWalDirOf } from "../../../src/server/flags/data-dir-flag.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { makeTempDir } from "../../support/temp-dir.js";

const space = vi.hoisted(() => ({ freeBytes: 0 }));
vi.mock("../../../src/storage/disk-space.js", () => ({ spaceOf: async () => space }));

const own = { dataIds: { 2: "b", 3: "c" }, forcedId: "" };
const replaced = ["member.replaced", "wal.replaced"];
let config: { dataDir: string; walDir: string };
beforeEach(async () => {
  const { path, remove } = await makeTempDir("aside");
  config = { dataDir: path, walDir: join(path, "wal") };
  space.freeBytes = 1e9;
  return remove;
});

const left = async () => (await readdir(config.dataDir)).map((name) => name.replace(/-\w+$/, "")).sort();
const discard = (id: string, checkUnused = async () => {}) =>
  discardNamedData({ ...config, discardData: [id] }, { logger: silentLogger, checkUnused });

async function create(dataId: string): Promise<void> {
  const memberDir = join(config.dataDir, "member");
  for (const directory of [memberDir, config.walDir]) await mkdir(directory);
  writeLineage(memberDir, { dataId, backupId: "", inLog: true, known: own.dataIds });
}

async function repair(dataId: string, disposal: Disposal): Promise<void> {
  await create(dataId);
  await setDataAside(config, disposal, silentLogger);
}

/** Lets the successor look once. Returns whether it still waits. */
function look(origin: Origin, isVoter: boolean): boolean {
  let timer: (() => void) | undefined;
  const every = (_ms: number, fire: () => void) => {
    timer = fire;
    return () => {
      timer = undefined;
    };
  };
  const deps = { isVoter: () => isVoter, origin: () => origin, logger: silentLogger };
  dropDataAside(config, { ...deps, clock: { ...nodeClock, every } });
  timer?.();
  return timer !== undefined;
}

test("the data of a removed member stay until its successor has a vote", async () => {
  await repair("a", "replace");
  // The successor was repaired too, before it had a vote.
  await repair("d", "replace");
  expect(look(own, false)).toBe(true);
  expect(await left()).toEqual(replaced);
  expect(intactLineage(join(config.dataDir, "member.replaced"))?.dataId).toBe("a");
  expect(look(own, true)).toBe(false);
  await expect.poll(left).toEqual([]);
  expect(look(own, false)).toBe(false);
});

test.each([
  ["forced", { ...own, forcedId: "f" }],
  ["bootstrapped again", { ...own, dataIds: { 2: "x", 3: "y" } }],
])("in a cluster that was %s, they stay until the operator names them", async (_how, origin) => {
  await repair("a", "replace");
  look(origin, true);
  await expect.poll(left).toEqual(["member.kept", "wal.kept"]);
  const [name] = await readdir(config.dataDir);
  await discard(name!.split("-")[1]!);
  expect(await left()).toEqual([]);
});

test("neither a full disk nor older data delete what is not shown to be continued", async () => {
  space.freeBytes = 0;
  await repair("a", "replace");
  expect(await left()).toEqual([]);
  await repair("d", "keep");
  await repair("e", "keep");
  expect(await left()).toEqual(["member.kept", "member.kept", "wal.kept", "wal.kept"]);
});

test.each(["/", "//", "/.", "/missing/.."])(
  "directories whose flags end in %s are set aside too",
  async (end) => {
    const flags = (walDir: string) => ({
      text: (name: string) => (name === "wal-dir" ? walDir : config.dataDir) + end,
    });
    expect(separateWalDirOf(flags(join(config.dataDir, "member/wal")))).toBeUndefined();
    await create("a");
    const given = flags(config.walDir);
    config = { dataDir: dataDirOf(given), walDir: separateWalDirOf(given)! };
    await setDataAside(config, "replace", silentLogger);
    expect(await left()).toEqual(replaced);
  },
);

test("the target of a linked --wal-dir stays, and a warning names it", async () => {
  await create("a");
  const walDir = join(config.dataDir, "link");
  await symlink("wal", walDir);
  const warn = vi.fn();
  await setDataAside({ ...config, walDir }, "delete", { ...silentLogger, warn });
  expect(await left()).toEqual(["wal"]);
  expect(warn.mock.calls[0]![2]).toMatchObject({ target: "wal" });
});

test("--discard-data deletes only the named data, and not under a running member", async () => {
  await repair("a", "replace");
  await create("d");
  await discard("b");
  await expect(discard("d", () => Promise.reject(new Error("locked")))).rejects.toThrow("locked");
  expect(await left()).toHaveLength(4);
  await discard("d");
  expect(await left()).toEqual(replaced);
});
