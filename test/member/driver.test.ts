/** When the driver runs the core, and when it pauses. If this fails, each write costs CPU time for an empty turn. */

import { expect, test } from "vitest";
import { latin1ToBytes } from "../../src/base/bytes.js";
import { type FailpointName, failpoints } from "../../src/base/etcd/failpoint.js";
import { limits } from "../../src/base/limits.js";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { encodeRaftRequest, RequestField } from "../../src/core/apply/raft-request.js";
import { anonymous } from "../../src/core/auth/caller.js";
import type { MemberCore } from "../../src/core/member/core.js";
import type { CoreEvent, Effects } from "../../src/core/member/events.js";
import type { DurableLog } from "../../src/core/ports/durable-log.js";
import { PutRequest } from "../../src/gen/etcdserver.js";
import { Driver } from "../../src/member/driver.js";
import { withFailpoints } from "../../src/member/failpoints.js";
import { News } from "../../src/member/news.js";
import { RaftOutput } from "../../src/member/raft-output.js";
import { LogBacklog } from "../../src/member/store/log-backlog.js";
import { electedCluster } from "../core/lease/core-cluster.js";
import { testLoop } from "../support/fakes/test-loop.js";
import type { Parts } from "./fakes.js";

/** The driver of a leader without other members. */
function drive(
  log: Partial<DurableLog>,
  flush = (): void => {},
): {
  readonly driver: Driver;
  readonly core: MemberCore;
  readonly turns: Effects[];
  readonly failures: unknown[];
} {
  const cluster = electedCluster(1);
  const { core } = cluster.leader;
  const turns: Effects[] = [];
  const failures: unknown[] = [];
  // Only the dependencies that a single member needs while its log is not cut.
  const clock = { monotonicMs: () => 0, every: () => () => {} } as unknown as Parts["clock"];
  const options = { memberId: cluster.leader.id, heartbeatMs: 100, fsync: true };
  const driver = new Driver(options, { core, clock, fail: (error) => failures.push(error) });
  const context = {
    core,
    driver,
    log,
    clock,
    backlog: new LogBacklog(),
    peers: { send: () => {} },
    flush,
    loop: testLoop(),
  } as unknown as Parts;
  new RaftOutput(options, { ...context, ...withFailpoints(context) });
  driver.on("answers", News.Turn, (effects) => turns.push(effects));
  cluster.leader.applyPause.onEnd(() => driver.schedule());
  return { driver, core, turns, failures };
}

/** Waits until all scheduled work has run, with the work that it schedules. */
async function settle(): Promise<void> {
  for (let round = 0; round < 5; round++) await new Promise((resolve) => setImmediate(resolve));
}

/** Lets the failpoint sleep once, until `release` is called. */
function holdAt(name: FailpointName): { readonly release: () => void } {
  const { promise: over, resolve: release } = Promise.withResolvers<void>();
  failpoints[name] = (onSleep) => {
    failpoints[name] = undefined;
    onSleep?.(over);
    return undefined;
  };
  return { release: () => release() };
}

const body = PutRequest.encode(newMessage(PutRequest, { key: latin1ToBytes("a") })).finish();
const putWith = (id: bigint): CoreEvent => ({
  type: "propose",
  id,
  data: encodeRaftRequest({ id, identity: anonymous, field: RequestField.Put, body }),
});
const put = putWith(7n);
const disks: Readonly<Record<string, Partial<DurableLog>>> = {
  "is written on the event loop": { append: () => undefined },
  "is written by a thread": {
    append: () => new Promise((resolve) => setImmediate(resolve)),
    isSyncing: false,
  },
};

test.for(Object.entries(disks))(
  "a write that %s takes two turns: one begins it, the other applies it",
  async ([, log]) => {
    const { driver, turns, failures } = drive(log);
    await settle();
    turns.length = 0;
    driver.push(put);
    await settle();
    expect(failures).toEqual([]);
    expect(turns.map(({ applied }) => applied.map(({ id }) => id))).toEqual([[], [7n]]);
    driver.stop();
  },
);

// With 100,000 leases, a lone member with a fast disk answered nothing for seconds.
test("while many leases end, other events are handled in between", async () => {
  const { driver, core, failures } = drive({ append: () => undefined });
  const { leases } = core.state;
  for (let id = 1n; id <= 10n * BigInt(limits.leaseRevokesPerTurnMax); id++) leases.grant(id, 1);
  driver.push({ type: "tick", nowMs: 2_000_000 });
  driver.push({ type: "tick", nowMs: 3_000_000 });
  const endedAtOnce: number[] = [];
  while (leases.count > 0 && endedAtOnce.length < 100) {
    const before = leases.count;
    await new Promise((resolve) => setImmediate(resolve));
    endedAtOnce.push(before - leases.count);
  }
  expect(leases.count).toBe(0);
  expect(Math.max(...endedAtOnce)).toBeLessThanOrEqual(2 * limits.leaseRevokesPerTurnMax);
  expect(failures).toEqual([]);
  driver.stop();
});

test("the next entries are written while the disk syncs the last ones, and are applied after them", async () => {
  const ends: (() => void)[] = [];
  const log = { append: () => new Promise<void>((resolve) => ends.push(resolve)), isSyncing: true };
  const { driver, turns, failures } = drive(log);
  await settle();
  turns.length = 0;
  const hold = holdAt("raftAfterSave");
  for (const id of [7n, 8n, 9n]) {
    driver.push(putWith(id));
    await settle();
  }
  expect(ends).toHaveLength(2);
  ends[0]!();
  await settle();
  ends[1]!();
  await settle();
  expect(turns.flatMap(({ applied }) => applied)).toEqual([]);
  hold.release();
  await settle();
  expect(turns.flatMap(({ applied }) => applied.map(({ id }) => id))).toEqual([7n, 8n]);
  ends[2]!();
  await settle();
  expect(turns.flatMap(({ applied }) => applied.map(({ id }) => id))).toEqual([7n, 8n, 9n]);
  expect(failures).toEqual([]);
  driver.stop();
});

test("messages leave before the disk can block the event loop", async () => {
  const order: string[] = [];
  const log = { append: () => void order.push("write") };
  const { driver } = drive(log, () => order.push("flush"));
  await settle();
  order.length = 0;
  driver.push(put);
  await settle();
  expect(order.slice(0, 2)).toEqual(["flush", "write"]);
  driver.stop();
});

test.for(["raftBeforeSave", "raftAfterSave"] as const)(
  "a sleep at %s pauses raft but not the process, and events that arrive meanwhile are handled afterwards",
  async (name) => {
    const { driver, turns, failures } = drive({ append: () => undefined });
    await settle();
    turns.length = 0;
    const hold = holdAt(name);
    driver.push(put);
    await settle();
    const turnsBefore = turns.length;
    driver.push({ type: "read", ticket: 1 });
    await settle();
    expect(driver.isPaused).toBe(true);
    expect(turns).toHaveLength(turnsBefore);
    hold.release();
    await settle();
    expect(failures).toEqual([]);
    expect(driver.isPaused).toBe(false);
    expect(turns.flatMap(({ applied }) => applied.map(({ id }) => id))).toEqual([7n]);
    expect(turns.flatMap(({ reads }) => reads)).toEqual([1]);
    driver.stop();
  },
);

test("while a failpoint delays the application of entries, raft commits more of them, and reads wait", async () => {
  const { driver, core, turns, failures } = drive({ append: () => undefined });
  await settle();
  const applied = core.applied;
  const releases: (() => void)[] = [];
  failpoints.beforeApplyOneEntryNormal = (onSleep) => {
    onSleep?.(new Promise<void>((resolve) => releases.push(resolve)));
    return undefined;
  };
  try {
    driver.push(put);
    await settle();
    driver.push({ type: "read", ticket: 1 });
    driver.push(putWith(8n));
    await settle();
    expect(core.raft.state.log.committed).toBe(applied + 2);
    expect(core.applied).toBe(applied);
    expect(turns.flatMap(({ reads }) => reads)).toEqual([]);
    expect(releases).toHaveLength(1);
    releases[0]!();
    await settle();
    expect(turns.flatMap((turn) => turn.applied.map(({ id }) => id))).toEqual([7n]);
    expect(turns.flatMap(({ reads }) => reads)).toEqual([1]);
    expect(releases).toHaveLength(2);
    releases[1]!();
    await settle();
    expect(core.applied).toBe(applied + 2);
  } finally {
    failpoints.beforeApplyOneEntryNormal = undefined;
  }
  expect(failures).toEqual([]);
  driver.stop();
});

test("a failed write to the log stops the member, whether the error comes at once or later", async () => {
  const broken = new Error("the disk is broken");
  const throwing = (): never => {
    throw broken;
  };
  for (const append of [throwing, () => Promise.reject(broken)]) {
    const { driver, turns, failures } = drive({ append });
    await settle();
    driver.push(put);
    await settle();
    expect(failures).toEqual([broken]);
    expect(turns.flatMap(({ applied }) => applied)).toEqual([]);
    driver.stop();
  }
});
