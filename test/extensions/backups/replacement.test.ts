/** Old hosts return after a restore. If these fail, they acknowledge writes as a second cluster, or a rehearsal stops production. */
import { expect, onTestFinished, test, vi } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { promotionId } from "../../../src/core/timelines/precedence.js";
import { branch, newTimeline, type Timeline } from "../../../src/core/timelines/timelines.js";
import { ReplacementCheck, type ReplacementReport } from "../../../src/extensions/backups/replacement.js";
import { ArchivedMember, startMs } from "../../support/fakes/archived-member.js";
import { tempPath } from "./bucket-cluster.js";

const minuteMs = 60_000;
const first = [newTimeline("a")];
const after = (id: string): Timeline[] => branch({ timelines: first, revision: 1 }, newTimeline(id), 0);

async function saved(directory: string, timelines: Timeline[], atMs: number): Promise<ArchivedMember> {
  const log = await ArchivedMember.start(directory);
  log.state.standby.update({ timelines });
  log.nowMs = atMs;
  await log.snapshot();
  onTestFinished(() => log.archiver.stop());
  return log;
}

/** A member that starts an hour after its last backup. Ten minutes after that backup, a cluster with `timelines` saved its first. */
async function returned(timelines = after("b"), ignoredUntilMs = 0) {
  const old = await saved(await tempPath(), first, startMs);
  await saved(old.directory, timelines, startMs + 10 * minuteMs);
  const world = {
    ...{ nowMs: startMs + 60 * minuteMs, hasQuorum: true, peers: [] as ReplacementReport[] },
    ...{
      own: first as Timeline[] | undefined,
      isStopped: false,
      tick: () => {},
      timers: [] as (() => void)[],
    },
  };
  const { archive } = old;
  const nowMs = () => world.nowMs;
  const check = new ReplacementCheck(ignoredUntilMs, {
    archive,
    logger: silentLogger,
    clock: {
      ...{ nowMs, monotonicMs: nowMs },
      every: (_ms, tick) => {
        world.tick = tick;
        return () => {};
      },
      after: (_ms, fire) => {
        world.timers.push(fire);
        return () => {};
      },
    },
    identity: () => world.own && { timelines: world.own, dataIds: ["new"], branchPoint: "" },
    confirmedMs: () => (world.hasQuorum ? world.nowMs : 0),
    askPeers: async () => world.peers,
    setReplaced: (restoredMs) => Object.assign(world, { isStopped: restoredMs !== undefined }),
  });
  /** Whether a write passes, and whether the member has stopped. */
  const outcome = async () => {
    await check.admitsBackups().catch(() => {});
    return [await check.admitsWrites(), world.isStopped];
  };
  return { old, world, check, outcome, list: vi.spyOn(archive.store, "list") };
}

const [serves, stops] = [
  [true, false],
  [false, true],
];

test("it stops, saves no backup, and resumes when a peer was told to ignore that restore", async () => {
  const { check, world, outcome } = await returned();
  expect([await check.admitsWrites(), world.isStopped, await check.admitsBackups()]).toEqual([
    ...stops,
    false,
  ]);
  world.peers = [{ servedMs: check.report().restoredMs }];
  expect(await outcome()).toEqual(serves);
});

test("a flag that was left behind hides no later restore", async () => {
  expect(await (await returned(after("b"), startMs + 5 * minuteMs)).outcome()).toEqual(stops);
});

test.each([
  ["an unrelated cluster", [newTimeline("c")]],
  ["a promoted standby, which has its own fencing", after(promotionId("b".repeat(16), startMs, 0))],
])("%s stops nothing", async (_name, timelines) => {
  expect(await (await returned(timelines)).outcome()).toEqual(serves);
});

test("a standby is never stopped", async () => {
  const { world, outcome } = await returned();
  world.own = undefined;
  expect(await outcome()).toEqual(serves);
});

test.each([
  ["has kept running", { servedMs: startMs + 11 * minuteMs }],
  ["runs release 0.7, or has no backups", {}],
])("it serves beside a peer that %s, although the own backups have ended", async (_name, peer) => {
  const { world, outcome } = await returned();
  world.hasQuorum = false;
  expect(await outcome()).toEqual([false, false]);
  Object.assign(world, { hasQuorum: true, peers: [peer] });
  expect(await outcome()).toEqual(serves);
});

test("an idle cluster that was stopped just after a rehearsal began starts again", async () => {
  const { old, outcome } = await returned();
  old.nowMs = startMs + 10 * minuteMs + 2_000;
  await old.archiver.quorum.confirm();
  await old.archiver.stop();
  expect(await outcome()).toEqual(serves);
});

test("a running cluster reads nothing", async () => {
  const { world, outcome, list } = await returned(after("b"), startMs);
  for (world.nowMs = startMs; world.nowMs < startMs + 20 * minuteMs; world.nowMs += 1_000) world.tick();
  expect([await outcome(), list.mock.calls]).toEqual([serves, []]);
});

test("an empty member looks again when it has learned its timeline", async () => {
  const { world, outcome } = await returned();
  world.own = [];
  expect(await outcome()).toEqual(serves);
  world.own = first;
  expect(await outcome()).toEqual(stops);
});

test("a location that fails delays no write, and what it says soon after still counts", async () => {
  const { check, outcome, list } = await returned();
  list.mockRejectedValue(new Error("no route"));
  expect(await outcome()).toEqual(serves);
  await expect(check.admitsBackups()).rejects.toThrow("no route");
  list.mockRestore();
  expect(await outcome()).toEqual(stops);
});

test("the word of a peer stops it too, also after a short outage and when that peer falls silent", async () => {
  const { world, outcome } = await returned([newTimeline("c")]);
  world.peers = [{ servedMs: world.nowMs - 2_000, restoredMs: world.nowMs - 1_000 }];
  expect(await outcome()).toEqual(stops);
  world.peers = [];
  expect(await outcome()).toEqual(stops);
});

test("a location that hangs delays writes only at first, and ends the doubt after a minute", async () => {
  const { check, world, list } = await returned();
  list.mockImplementation(() => new Promise(() => {}));
  const held = check.admitsWrites();
  await expect.poll(() => list.mock.calls).toHaveLength(1);
  world.nowMs += 10_000;
  world.timers[0]!();
  expect([await held, await check.admitsWrites()]).toEqual([true, true]);
  world.nowMs += minuteMs;
  world.tick();
  expect(await check.admitsBackups()).toBe(true);
});
