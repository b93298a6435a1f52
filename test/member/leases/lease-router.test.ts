/** The time left of a lease. If this fails, scripts that compare it with etcd's answer find another second. */

import { expect, test } from "vitest";
import { Later } from "../../../src/base/async/later.js";
import { LeaseRouter } from "../../../src/member/leases/lease-router.js";
import { electedCluster, tickMs } from "../../core/lease/core-cluster.js";
import { testLoop } from "../../support/fakes/test-loop.js";
import { fakeDriver, type Parts } from "../fakes.js";

test("as soon as a lease of 90 s is granted or renewed, 89 s are left, and 88 a second later", async () => {
  const cluster = electedCluster(1);
  const { core, id } = cluster.leader;
  let sinceTickMs = 0;
  const deps = {
    driver: fakeDriver(),
    core,
    clock: { monotonicMs: () => cluster.nowMs + sinceTickMs },
    requests: { linearize: () => Later.of(undefined) },
  };
  const options = { memberId: id, requestTimeoutMs: 5_000, renewalTimeoutMs: 3_000, heartbeatMs: tickMs };
  const router = new LeaseRouter(options, deps as unknown as Parts);
  /** The answers at the times at which they can differ, from now on. */
  const leftSeconds = async (): Promise<readonly number[]> => {
    const left: number[] = [];
    for (const [ticks, afterTickMs] of [
      [0, 0.1],
      [0, 99],
      [1, 0],
      [0, 50],
      [9, 1],
      [0, 60],
    ] as const) {
      cluster.pass(ticks * tickMs);
      sinceTickMs = afterTickMs;
      const times = await router.timesHere(7n, { keys: false });
      left.push(times === "gone" ? -1 : times.remainingSeconds);
    }
    return left;
  };
  cluster.grant(7n, 90);
  expect(await leftSeconds()).toEqual([89, 89, 89, 89, 88, 88]);
  expect(cluster.renew(7n)).toBe(90);
  expect(await leftSeconds()).toEqual([89, 89, 89, 89, 88, 88]);
});

test("of many long lists of leases, one begins in each turn", async () => {
  const cluster = electedCluster(1);
  for (let id = 1n; id <= 50n; id++) cluster.grant(id, 90);
  const { core, id } = cluster.leader;
  const requests = { applyAnnounced: async () => {} };
  const deps = { driver: fakeDriver(), core, clock: { monotonicMs: () => 0 }, requests, loop: testLoop() };
  const options = { memberId: id, requestTimeoutMs: 5_000, renewalTimeoutMs: 3_000, heartbeatMs: tickMs };
  const router = new LeaseRouter(options, deps as unknown as Parts);
  const lists = [router.list(), router.list()];
  expect(await lists[0]).toHaveLength(50);
  expect(await Promise.race([lists[1], new Promise((resolve) => process.nextTick(resolve))])).toBeUndefined();
  expect(await lists[1]).toHaveLength(50);
});
