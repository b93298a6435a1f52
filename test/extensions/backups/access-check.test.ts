/**
 * A member that could not save while another one does. If these fail, backups stop without warning when the last member that works
 * goes, a healthy cluster reports a problem, or the checks cost too many requests.
 */
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { Later } from "../../../src/base/async/later.js";
import { silentLogger } from "../../../src/base/logger.js";
import { AccessCheck } from "../../../src/extensions/backups/access-check.js";
import { hasBackups } from "../../../src/extensions/backups/restore.js";
import { BucketCluster, hourMs, tempPath } from "./bucket-cluster.js";

const saver = { saves: true, isAble: true };
const idle = { saves: false, isAble: true };
const refusal = "the bucket refuses";

async function besideSaver(refused?: RegExp): Promise<BucketCluster> {
  return Object.assign(await BucketCluster.create(), { other: saver, refused }).start();
}

async function passMinutes(cluster: BucketCluster, minutes: number): Promise<void> {
  for (let looks = 0; looks < minutes * 12; looks++) await cluster.pass(5_000);
}

test("with access, it reports nothing, leaves nothing, and makes five requests in ten minutes", async () => {
  const cluster = await besideSaver();
  await passMinutes(cluster, 19);
  expect([cluster.backups.status().problem, cluster.errors, await cluster.paths(/./)]).toEqual([
    undefined,
    [],
    [],
  ]);
  expect(cluster.requests).toHaveLength(10);
});

test.each([/^list/, /^put/, /^get/])(
  "without %s, it says so at once and until that works",
  async (refused) => {
    const cluster = await besideSaver(refused);
    expect(cluster.backups.status()).toMatchObject({ problem: refusal, hasFailed: false });
    expect(cluster.backups.report().isAble).toBe(false);
    await passMinutes(cluster, 2);
    cluster.requests.length = 0;
    await passMinutes(cluster, 10);
    expect(cluster.requests.filter((request) => refused.test(request))).toHaveLength(10);
    expect([cluster.backups.status().problem, cluster.errors]).toEqual([
      refusal,
      ["this member cannot save backups"],
    ]);
    cluster.refused = undefined;
    await passMinutes(cluster, 1);
    expect([cluster.backups.status().problem, cluster.backups.report().isAble]).toEqual([undefined, true]);
    expect(await cluster.paths(/./)).toEqual([]);
  },
);

test("a bucket that refuses deletes is no problem, and keeps one object that is no backup", async () => {
  const cluster = await besideSaver(/^delete/);
  for (let hours = 0; hours < 3; hours++) await cluster.pass(hourMs);
  expect([cluster.backups.status().problem, (await cluster.paths(/./)).length]).toEqual([undefined, 1]);
  expect(await hasBackups(cluster.log.directory)).toBe(false);
  cluster.refused = undefined;
  await cluster.start();
  expect(await cluster.paths(/./)).toEqual([]);
});

test("it notices a directory that becomes unusable", async () => {
  const path = join(await tempPath(), "backups");
  const cluster = await Object.assign(await BucketCluster.create(path), { other: saver }).start({
    isDirectory: true,
  });
  await rm(path, { recursive: true });
  await writeFile(path, "");
  await cluster.pass(60_000);
  expect(cluster.backups.status().problem).toContain(path);
});

test("a check that hangs is reported, and delays no takeover", async () => {
  const cluster = await besideSaver();
  const answer = new Later<[]>();
  const list = vi.spyOn(cluster.archive.store, "list").mockImplementationOnce(async () => answer);
  for (const ms of [hourMs, 21_000]) {
    cluster.log.nowMs += ms;
    await cluster.backups.look();
  }
  expect(cluster.backups.status().problem).toContain("does not answer");
  expect(list).toHaveBeenCalledOnce();
  cluster.other = undefined;
  await cluster.backups.look();
  expect(await cluster.ranges()).toEqual(["2-2"]);
  answer.resolve([]);
  await cluster.pass(0);
  expect(cluster.backups.status().problem).toBeUndefined();
});

test.each([0, 1])(
  "the report of a saver that was replaced ends with an outage of %i minutes",
  async (minutes) => {
    const cluster = await Object.assign(await BucketCluster.create(), { other: idle }).start();
    cluster.refused = /./;
    await cluster.write(1);
    await passMinutes(cluster, minutes);
    expect(cluster.backups.status()).toMatchObject({ problem: refusal, hasFailed: true });
    Object.assign(cluster, { other: saver, refused: undefined });
    await passMinutes(cluster, 1);
    expect(cluster.backups.status().problem).toBeUndefined();
  },
);

test("a failed snapshot stays reported, although the check passes", async () => {
  const cluster = await Object.assign(await BucketCluster.create(), { other: idle, refused: /\.db/ }).start();
  await passMinutes(cluster, 1);
  expect([cluster.backups.report().saves, cluster.backups.status().problem]).toEqual([false, refusal]);
});

test.each([saver, undefined])("a standby needs no access, and forgets what failed before", async (other) => {
  const cluster = await Object.assign(await BucketCluster.create(), { other, refused: /./ }).start();
  vi.spyOn(cluster.log.state.standby, "follows", "get").mockReturnValue(true);
  cluster.requests.length = 0;
  await cluster.pass(hourMs);
  expect([cluster.backups.status().problem, cluster.requests]).toEqual([undefined, []]);
});

test("a saver's failure stays reported when its check passes again", async () => {
  const cluster = await besideSaver(/./);
  cluster.other = undefined;
  await passMinutes(cluster, 2);
  cluster.refused = /\.db/;
  for (let looks = 0; looks < 24; looks++) {
    await cluster.pass(5_000);
    expect(cluster.backups.status().hasFailed).toBe(true);
  }
});

/** A check without its member, in a bucket that refuses deletes. */
function lockedCheck() {
  const names: string[] = [];
  const store = {
    list: vi.fn(async () => [...names]),
    put: async (name: string) => void names.push(name),
    get: vi.fn((): Uint8Array[] => []),
    delete: () => Promise.reject(new Error(refusal)),
  };
  let nowMs = 0;
  const timers: (() => void)[] = [];
  const after = (_ms: number, fire: () => void) => {
    timers.push(fire);
    return () => {};
  };
  const clock = { monotonicMs: () => nowMs, after };
  const checkEncryption = async (): Promise<void> => {};
  const deps = { archive: { store }, dataId: "d", clock, logger: silentLogger, checkEncryption };
  const check = new AccessCheck(deps as never, () => {});
  const pass = (ms: number): Promise<unknown> => {
    nowMs += ms;
    check.beginIfDue();
    return check.ended;
  };
  return { check, store, names, pass, timers };
}

test("an object that stays is read only once, because it may move to cold storage", async () => {
  const { store, pass } = lockedCheck();
  for (const ms of [0, hourMs]) await pass(ms);
  expect(store.list).toHaveBeenCalledTimes(2);
  expect(store.get).toHaveBeenCalledOnce();
});

test("after a failed backup, the check writes again at once, and overwrites nothing", async () => {
  const { check, names, pass } = lockedCheck();
  await pass(0);
  check.doubt();
  await pass(0);
  expect(names).toEqual(["access-check.d.1", "access-check.d.2"]);
});

test("the report of a single failure ends at the next look", async () => {
  const { check, store, pass } = lockedCheck();
  store.list.mockRejectedValueOnce(new Error(refusal));
  await pass(0);
  expect(check.problem?.text).toBe(refusal);
  await pass(1_000);
  expect(check.problem).toBeUndefined();
});

test("a check that fails after the member has become a standby reports nothing", async () => {
  const { check, store, pass } = lockedCheck();
  store.list.mockRejectedValueOnce(new Error(refusal));
  const ended = pass(0);
  check.reset();
  await ended;
  expect(check.problem).toBeUndefined();
});

test.each([saver, undefined])(
  "a proof does not rely on the last check, and its failure is reported",
  async (other) => {
    const cluster = await Object.assign(await BucketCluster.create(), { other }).start();
    expect(await cluster.backups.check()).toBeUndefined();
    cluster.refused = /^put/;
    expect([await cluster.backups.check(), cluster.backups.status().problem]).toEqual([refusal, refusal]);
    cluster.refused = undefined;
    expect([await cluster.backups.check(), cluster.backups.status().problem]).toEqual([undefined, undefined]);
    expect(await cluster.paths(/^access/)).toEqual([]);
  },
);

test("a proof writes again where deletes are refused, and has its result at a standby too", async () => {
  const { check, store, names, pass } = lockedCheck();
  await pass(0);
  expect([await check.prove(), names.length]).toEqual([undefined, 2]);
  store.list.mockRejectedValueOnce(new Error(refusal));
  const proof = check.prove();
  check.reset();
  expect([await proof, check.problem]).toEqual([refusal, undefined]);
});

test("a proof ends although the location hangs", async () => {
  const { check, store, timers } = lockedCheck();
  store.list.mockImplementationOnce(() => new Promise(() => {}));
  const proof = check.prove();
  timers[0]!();
  expect(await proof).toContain("does not answer");
});
