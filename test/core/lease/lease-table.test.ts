/** If these fail, a client loses a lease that it keeps alive, or the keys of an expired lease stay forever. */
import { beforeEach, describe, expect, test } from "vitest";
import { isStoreError } from "../../../src/base/etcd/errors.js";
import { MetricRegistry } from "../../../src/base/etcd/metrics.js";
import { limits } from "../../../src/base/limits.js";
import { Lease } from "../../../src/core/lease/lease.js";
import { leaseMetrics } from "../../../src/core/lease/lease-metrics.js";
import { LeaseTable } from "../../../src/core/lease/lease-table.js";
import { MemoryRecords } from "./core-cluster.js";

let records: MemoryRecords;
let table: LeaseTable;
const registry = new MetricRegistry();

function open(): LeaseTable {
  return new LeaseTable({ records, metrics: leaseMetrics(registry) });
}

beforeEach(() => {
  records = new MemoryRecords();
  table = open();
});

function errorOf(action: () => unknown): unknown {
  try {
    return action();
  } catch (error) {
    return error;
  }
}

describe("the table of every member", () => {
  test("a grant is refused for id 0, for an id in use, and for a time above the limit", () => {
    const longest = limits.leaseTtlSecondsMax;
    expect(
      isStoreError(
        errorOf(() => table.grant(0n, 5)),
        "LeaseNotFound",
      ),
    ).toBe(true);
    expect(
      isStoreError(
        errorOf(() => table.grant(1n, longest + 1)),
        "LeaseTTLTooLarge",
      ),
    ).toBe(true);
    expect(table.grant(1n, longest).ttlSeconds).toBe(longest);
    expect(
      isStoreError(
        errorOf(() => table.grant(1n, 5)),
        "LeaseExist",
      ),
    ).toBe(true);
  });

  // Known bug (durability): Leases granted or revoked a second time after a restart.
  test("a restarted member has its leases with their time left, without the revoked ones", () => {
    table.grant(-1n, 60);
    table.grant(2n, 60);
    table.remove(table.grant(3n, 60));
    table.checkpoint(2n, 17);
    table.checkpoint(99n, 5);
    const again = open();
    expect(
      [...again.all()].map(({ id, ttlSeconds, remainingSeconds }) => [id, ttlSeconds, remainingSeconds]),
    ).toEqual([
      [2n, 60, 17],
      [-1n, 60, 0],
    ]);
  });

  test("a checkpoint can not set the time left below zero or above the granted time", () => {
    const lease = table.grant(2n, 60);
    table.checkpoint(2n, 1_000);
    expect(lease.remainingSeconds).toBe(60);
    table.checkpoint(2n, -5);
    expect(lease.remainingSeconds).toBe(0);
  });

  test("a lease that is copied again keeps its keys", () => {
    const ring = { keyCount: 3, firstKey: 7 };
    Object.assign(table.grant(2n, 60), ring);
    table.copy(new Lease(2n, 60));
    expect(table.find(2n)).toMatchObject(ring);
  });
});

describe("the countdowns of the leader", () => {
  let lease: Lease;

  beforeEach(() => {
    lease = table.grant(7n, 10);
    table.countdowns.promote(table.all(), 1_000);
    table.countdowns.tick(1_000);
  });

  /** Applies the checkpoints that are due, and returns their times left in seconds. */
  function checkpoint(): readonly number[] {
    const taken = table.countdowns.takeCheckpoints();
    for (const { id, remainingSeconds } of taken) table.checkpoint(id, remainingSeconds);
    return taken.map(({ remainingSeconds }) => remainingSeconds);
  }

  test("a member that does not lead has no countdowns", () => {
    table.countdowns.demote();
    table.countdowns.tick(1_000_000);
    expect(table.countdowns.remainingMs(lease)).toBeUndefined();
    expect(table.countdowns.earliestExpired()).toBeUndefined();
  });

  test("a keep-alive after the deadline is answered only when the lease has ended", () => {
    table.countdowns.tick(20_000);
    table.countdowns.renew(lease, 1);
    expect(table.countdowns.takeAnswers()).toEqual([]);
    expect(table.countdowns.takeExpired(20_000, 10)).toEqual([lease]);
    table.countdowns.renew(lease, 2);
    expect(table.countdowns.takeAnswers()).toEqual([]);
    table.remove(lease);
    expect(table.countdowns.takeAnswers()).toEqual([
      { ticket: 1, outcome: "gone" },
      { ticket: 2, outcome: "gone" },
    ]);
  });

  test("after a change of leader, a keep-alive that waits for the end is forwarded, because the lease may live on", () => {
    table.countdowns.tick(20_000);
    table.countdowns.renew(lease, 1);
    table.countdowns.demote();
    expect(table.countdowns.takeAnswers()).toEqual([{ ticket: 1, outcome: "notLeader" }]);
  });

  test("a lease without keep-alives is checkpointed at every fifth of its time", () => {
    const seen: number[] = [];
    for (let nowMs = 1_000; nowMs <= 13_000; nowMs += 100) {
      table.countdowns.tick(nowMs);
      seen.push(...checkpoint());
    }
    // The lease had 11 seconds: the granted 10, and 1 for the election.
    expect(seen).toEqual([8, 6, 4, 2]);
  });

  test("a lease that is renewed at every third of its time is not checkpointed after its first renewal", () => {
    table.countdowns.renew(lease, 0);
    const seen: number[] = [];
    for (let nowMs = 1_000; nowMs <= 60_000; nowMs += 100) {
      table.countdowns.tick(nowMs);
      if (nowMs % 3_300 === 0) table.countdowns.renew(lease, nowMs);
      seen.push(...checkpoint());
    }
    expect(seen).toEqual([]);
    expect(table.countdowns.takeAnswers()).toHaveLength(19);
  });

  test("if a keep-alive waits for the log, the full time counts from when the log took the checkpoint back", () => {
    table.countdowns.tick(4_000);
    expect(checkpoint()).toEqual([9]);
    table.countdowns.renew(lease, 1);
    const [taken] = table.countdowns.takeCheckpoints();
    expect(taken).toEqual({ id: 7n, remainingSeconds: 0 });
    // There is no quorum for a long time, and the checkpoints that become due meanwhile are skipped.
    for (let nowMs = 4_100; nowMs <= 12_900; nowMs += 100) table.countdowns.tick(nowMs);
    expect(checkpoint()).toEqual([]);
    table.checkpoint(7n, 0);
    expect(table.countdowns.takeAnswers()).toEqual([{ ticket: 1, outcome: 10 }]);
    expect(table.countdowns.remainingMs(lease)).toBe(10_000);
    const seen: number[] = [];
    for (let nowMs = 13_000; nowMs <= 18_000; nowMs += 100) {
      table.countdowns.tick(nowMs);
      seen.push(...checkpoint());
    }
    expect(seen).toEqual([6]);
    expect(table.countdowns.earliestExpired()).toBeUndefined();
    table.countdowns.tick(23_100);
    expect(table.countdowns.earliestExpired()).toBe(23_001);
  });

  test("a keep-alive is not confirmed if its lease ran out before the log took the checkpoint back", () => {
    table.countdowns.tick(4_000);
    checkpoint();
    table.countdowns.renew(lease, 1);
    table.countdowns.takeCheckpoints();
    table.countdowns.tick(4_100);
    table.countdowns.tick(14_200);
    table.countdowns.renew(lease, 2);
    table.checkpoint(7n, 0);
    expect(table.countdowns.takeAnswers()).toEqual([]);
    expect(table.countdowns.takeExpired(14_200, 10)).toEqual([lease]);
    table.remove(lease);
    expect(table.countdowns.takeAnswers()).toEqual([
      { ticket: 2, outcome: "gone" },
      { ticket: 1, outcome: "gone" },
    ]);
  });

  test("a refused revoke is tried again once, after leaseRevokeRetryMs", () => {
    table.countdowns.tick(20_000);
    expect(table.countdowns.takeExpired(20_000, 10)).toEqual([lease]);
    table.countdowns.revokeFailed(lease);
    expect(table.countdowns.takeExpired(20_000, 10)).toEqual([]);
    table.countdowns.tick(20_000 + limits.leaseRevokeRetryMs);
    expect(table.countdowns.takeExpired(30_000, 10)).toEqual([lease]);
    expect(table.countdowns.takeExpired(30_000, 10)).toEqual([]);
  });

  test("a keep-alive that waits for the end of a lease is not answered while the revoke is refused", () => {
    const expire = (): void => {
      table.countdowns.tick(20_000);
      table.countdowns.renew(lease, 1);
      expect(table.countdowns.takeExpired(20_000, 10)).toEqual([lease]);
      table.countdowns.revokeFailed(lease);
      expect(table.countdowns.takeAnswers()).toEqual([]);
    };
    expire();
    table.countdowns.demote();
    // The next leader gives the lease its time again.
    expect(table.countdowns.takeAnswers()).toEqual([{ ticket: 1, outcome: "notLeader" }]);
    table.countdowns.promote(table.all(), 0);
    table.countdowns.tick(1_000);
    table.countdowns.tick(31_000);
    table.countdowns.renew(lease, 2);
    expect(table.countdowns.takeExpired(31_000, 10)).toEqual([lease]);
    table.countdowns.revokeFailed(lease);
    table.remove(lease);
    expect(table.countdowns.takeAnswers()).toEqual([{ ticket: 2, outcome: "gone" }]);
  });

  test("an expired lease that a client has revoked is not revoked again", () => {
    table.countdowns.tick(20_000);
    table.remove(lease);
    expect(table.countdowns.earliestExpired()).toBeUndefined();
    expect(table.countdowns.takeExpired(20_000, 10)).toEqual([]);
  });

  test("at most leaseRevokesInFlightMax revokes are under way at once", () => {
    for (let id = 100n; id < 100n + 2n * BigInt(limits.leaseRevokesInFlightMax); id++) table.grant(id, 5);
    table.countdowns.tick(1_000);
    table.countdowns.tick(20_000);
    const taken = table.countdowns.takeExpired(20_000, Number.POSITIVE_INFINITY);
    expect(taken).toHaveLength(limits.leaseRevokesInFlightMax);
    expect(table.countdowns.hasWork(20_000)).toBe(false);
    table.remove(taken[0]!);
    expect(table.countdowns.takeExpired(20_000, 10)).toHaveLength(1);
  });

  test("only leases that expired before the leader was confirmed are revoked", () => {
    table.countdowns.tick(20_000);
    expect(table.countdowns.takeExpired(12_000, 10)).toEqual([]);
    expect(table.countdowns.takeExpired(12_001, 10)).toEqual([lease]);
  });

  test("after a takeover all leases end, even if they are too many to start in one tick", () => {
    table.countdowns.demote();
    const count = limits.leaseStartsPerTickMax + 5_000;
    for (let id = 1_000n; id < 1_000n + BigInt(count); id++) table.grant(id, 5);
    table.countdowns.promote(table.all(), 0);
    for (let nowMs = 1_000; nowMs <= 12_000; nowMs += 100) table.countdowns.tick(nowMs);
    table.countdowns.tick(100_000);
    let ended = 0;
    for (let round = 0; round < 1_000; round++) {
      const taken = table.countdowns.takeExpired(100_000, 10_000);
      if (taken.length === 0) break;
      ended += taken.length;
      for (const one of taken) table.remove(one);
    }
    expect(ended).toBe(count + 1);
  });
});
