/** Bugs that systems of this kind have had with leases, one scenario for each. If one fails, that bug is here too. */
import { beforeEach, describe, expect, test } from "vitest";
import { isStoreError } from "../../../src/base/etcd/errors.js";
import { limits } from "../../../src/base/limits.js";
import { decodeRaftRequest, RequestField } from "../../../src/core/apply/raft-request.js";
import { CoreCluster, electionTimeoutMs, type TestMember, tickMs } from "./core-cluster.js";

let cluster: CoreCluster;
let first: TestMember;
let second: TestMember;

beforeEach(() => {
  cluster = new CoreCluster(3);
  first = cluster.members[0]!;
  second = cluster.members[1]!;
  cluster.elect(first);
  cluster.pass(tickMs);
});

function holders(id: bigint): readonly bigint[] {
  return cluster.members.filter(({ leases }) => leases.exists(id)).map((member) => member.id);
}

/** The kinds of the requests in the log of `first`, from `index` on, as fields of InternalRaftRequest. */
function fieldsFrom(index: number): readonly number[] {
  const { log } = first.core.raft.state;
  const fields: number[] = [];
  for (let at = index; at <= log.lastIndex(); at++) fields.push(decodeRaftRequest(log.entry(at).data).field);
  return fields;
}

describe("a lease", () => {
  test("ends on every member when its time is over, with its keys, and not earlier", () => {
    cluster.grant(7n, 5);
    cluster.put("a", 7n);
    const revision = first.mvcc.revision;
    cluster.pass(5_000);
    expect(holders(7n)).toEqual([1n, 2n, 3n]);
    cluster.pass(3 * tickMs);
    expect(holders(7n)).toEqual([]);
    for (const { mvcc } of cluster.members) {
      expect(mvcc.revision).toBe(revision + 1);
      expect(mvcc.keyCount).toBe(0);
    }
  });

  // Known bug (leases): Leases never freed on followers.
  test("is freed on followers too", () => {
    for (let id = 1n; id <= 100n; id++) cluster.grant(id, 2 + Number(id % 5n));
    expect(cluster.members.map(({ leases }) => leases.count)).toEqual([100, 100, 100]);
    cluster.pass(8_000);
    expect(cluster.members.map(({ leases }) => leases.count)).toEqual([0, 0, 0]);
  });

  // Known bug (leases): A negative lease id.
  test("may have a negative id", () => {
    expect(cluster.grant(-3n, 5)).toMatchObject({ kind: "leaseGrant", id: -3n });
    cluster.put("a", -3n);
    expect([...first.mvcc.keysOf(-3n)]).toEqual(["a"]);
    expect(cluster.renew(-3n)).toBe(5);
    cluster.pass(6_000);
    expect(holders(-3n)).toEqual([]);
    expect(first.mvcc.keyCount).toBe(0);
  });

  // Known bug (leases): A put with a lease that a concurrent revoke had removed.
  test("refuses a put that follows its revoke in the log", () => {
    cluster.grant(7n, 60);
    const revoked = cluster.submit(first, 9, Uint8Array.of(8, 7));
    const put = cluster.submit(first, 4, Uint8Array.of(10, 1, 97, 24, 7));
    cluster.settle();
    expect(revoked()).toMatchObject({ kind: "leaseRevoke" });
    expect(isStoreError(put(), "LeaseNotFound")).toBe(true);
    expect(first.mvcc.keyCount).toBe(0);
  });
});

describe("a keep-alive", () => {
  test.each([2, 3, 10])("of clientv3 over a slow link needs no log entry, with a TTL of %i s", (ttl) => {
    cluster.grant(7n, ttl);
    const next = first.core.raft.state.log.lastIndex() + 1;
    for (let count = 0; count < 3; count++) {
      expect(cluster.renew(7n)).toBe(ttl);
      cluster.pass((ttl * 1_000) / 3 + 500 + 600);
    }
    expect(fieldsFrom(next)).toEqual([]);
    first.core.step({ type: "transferLeadership", target: second.id });
    cluster.settle();
    expect(cluster.leader.leases.find(7n)!.remainingSeconds).toBe(0);
  });

  // Known bug (leases): A keep-alive right after the grant did not find the lease (3.5.3).
  test("that arrives right after the grant finds the lease", () => {
    const granted = cluster.submit(first, 8, Uint8Array.of(8, 5, 16, 7));
    const renewed = cluster.startRenewal(first, 7n);
    cluster.settle();
    expect(granted()).toMatchObject({ kind: "leaseGrant" });
    // This one came before the grant was committed, so both answers are right. The next one must find the lease.
    expect([0, 5]).toContain(renewed());
    expect(cluster.renew(7n)).toBe(5);
  });

  test("of a lease that was revoked or never existed reports that it is gone", () => {
    cluster.grant(7n, 60);
    cluster.revoke(7n);
    expect(cluster.renew(7n)).toBe("gone");
    expect(cluster.renew(99n)).toBe("gone");
  });

  test("after the deadline is not confirmed, and is answered only when the keys are deleted", () => {
    cluster.grant(7n, 5);
    cluster.put("a", 7n);
    cluster.pass(5_000);
    // The leader can not end the lease now, because no follower gets its entries.
    for (const follower of cluster.followers) follower.cutOff = true;
    cluster.pass(3 * tickMs);
    const answer = cluster.startRenewal(first, 7n);
    cluster.pass(tickMs);
    expect(answer()).toBeUndefined();
    for (const follower of cluster.followers) follower.cutOff = false;
    cluster.pass(2 * tickMs);
    expect(answer()).toBe("gone");
    expect(first.mvcc.keyCount).toBe(0);
  });

  // Known bug (leases): A keep-alive confirmed after the lease was revoked (3.5.23).
  test("that races with a revoke is not confirmed if the revoke is applied first", () => {
    cluster.grant(7n, 60);
    // The log holds a checkpoint, so the keep-alive must wait for an entry that takes the checkpoint back.
    cluster.pass(13_000);
    expect(first.leases.find(7n)!.remainingSeconds).toBeGreaterThan(0);
    const revoked = cluster.submit(first, 9, Uint8Array.of(8, 7));
    const renewed = cluster.startRenewal(first, 7n);
    cluster.settle();
    expect(revoked()).toMatchObject({ kind: "leaseRevoke" });
    expect(renewed()).toBe("gone");
  });

  test("at a follower ends with notLeader, so that the follower forwards it", () => {
    cluster.grant(7n, 5);
    expect(cluster.renew(7n, cluster.followers[0])).toBe("notLeader");
  });

  test("is not confirmed by a deposed leader that does not know it yet", () => {
    cluster.grant(7n, 30);
    cluster.loseLeader();
    first.paused = false;
    const answer = cluster.startRenewal(first, 7n);
    cluster.settle();
    expect(answer()).toBeUndefined();
    first.cutOff = false;
    cluster.pass(2 * tickMs);
    expect(answer()).toBe("notLeader");
  });
});

describe("a deposed leader", () => {
  // Known bug (leases): A paused leader ended leases that the new one had renewed.
  test("that was paused past the deadline ends no lease that the new leader renewed", () => {
    cluster.grant(7n, 5);
    cluster.put("a", 7n);
    cluster.loseLeader();
    cluster.pass(2_000);
    expect(cluster.renew(7n)).toBe(5);
    cluster.pass(3_000);
    // The old leader continues. By its clock the lease is over, and it still believes that it leads.
    first.cutOff = false;
    first.paused = false;
    expect(first.leads).toBe(true);
    first.core.step({ type: "tick", nowMs: cluster.nowMs });
    cluster.settle();
    cluster.pass(tickMs);
    expect(first.leads).toBe(false);
    expect(holders(7n)).toEqual([1n, 2n, 3n]);
    expect(cluster.leftSeconds(7n)).toBeGreaterThanOrEqual(1);
    cluster.pass(3_000);
    expect(holders(7n)).toEqual([]);
  });

  test("revokes an expired lease only after a quorum has confirmed it as the leader since the deadline", () => {
    cluster.grant(7n, 5);
    cluster.pass(4_900);
    for (const follower of cluster.followers) follower.cutOff = true;
    const next = first.core.raft.state.log.lastIndex() + 1;
    cluster.pass(5 * tickMs);
    expect(first.leads).toBe(true);
    expect(first.leases.countdowns.earliestExpired()).toBeDefined();
    expect(fieldsFrom(next)).not.toContain(RequestField.LeaseRevoke);
    cluster.heal();
    cluster.pass(tickMs);
    expect(fieldsFrom(next)).toContain(RequestField.LeaseRevoke);
  });
});

describe("a new leader", () => {
  test("continues with the time left, from the checkpoint that the old leader writes before a transfer", () => {
    cluster.grant(7n, 60);
    cluster.pass(20_000);
    first.core.step({ type: "transferLeadership", target: second.id });
    cluster.settle();
    cluster.pass(tickMs);
    expect(cluster.leader).toBe(second);
    const left = cluster.leftSeconds(7n)!;
    expect(left).toBeGreaterThanOrEqual(40);
    expect(left).toBeLessThanOrEqual(40 + 1 + electionTimeoutMs / 1_000);
  });

  test("has its full time again without the feature gate LeaseCheckpoint, as in etcd", () => {
    const plain = new CoreCluster(3, { leaseCheckpoints: false });
    const [old, next] = plain.members;
    old!.core.step({ type: "campaign" });
    plain.settle();
    plain.grant(7n, 60);
    plain.pass(40_000);
    plain.leader.core.step({ type: "transferLeadership", target: next!.id });
    plain.settle();
    plain.pass(tickMs);
    expect(plain.leader).toBe(next);
    expect(plain.leftSeconds(7n)).toBeGreaterThanOrEqual(60);
  });

  // Known bug (leases): A lease got its full time again at each change of leader.
  test("continues from the last checkpoint if the old leader failed, also after several failures", () => {
    const ttl = 60;
    cluster.grant(7n, ttl);
    const startedMs = cluster.nowMs;
    for (let change = 0; change < 3; change++) {
      cluster.pass(15_000);
      const gone = cluster.loseLeader();
      cluster.heal();
      cluster.pass(tickMs);
      expect(cluster.leader).not.toBe(gone);
      const elapsedSeconds = (cluster.nowMs - startedMs) / 1_000;
      // Never less than the real time left. Each change of leader adds at most the time between two checkpoints, an
      // election timeout and rounding.
      expect(cluster.leftSeconds(7n)).toBeGreaterThanOrEqual(Math.floor(ttl - elapsedSeconds));
    }
    expect(cluster.leftSeconds(7n)).toBeLessThan(ttl / 2);
  });

  test("does not end a lease early if it was renewed while a checkpoint of it was not committed yet", () => {
    cluster.grant(7n, 10);
    // The checkpoint is due after 2 seconds. Without followers it is proposed but not committed.
    cluster.pass(1_900);
    for (const follower of cluster.followers) follower.cutOff = true;
    cluster.pass(3 * tickMs);
    const answer = cluster.startRenewal(first, 7n);
    cluster.settle();
    for (const follower of cluster.followers) follower.cutOff = false;
    cluster.pass(2 * tickMs);
    expect(answer()).toBe(10);
    for (const { leases } of cluster.members) expect(leases.find(7n)!.remainingSeconds).toBe(0);
    cluster.loseLeader();
    // The full 10 seconds less the time since the election, and not the 8 seconds of the checkpoint.
    expect(cluster.leftSeconds(7n)).toBeGreaterThanOrEqual(9);
  });

  test("extends every lease by an election timeout", () => {
    cluster.grant(7n, 5);
    cluster.loseLeader();
    const lease = cluster.leader.leases.find(7n)!;
    const leftMs = cluster.leader.leases.countdowns.remainingMs(lease)!;
    // The new leader took the lease over one tick after its election, at most one election timeout ago.
    expect(leftMs).toBeGreaterThan(5_000 - electionTimeoutMs + electionTimeoutMs - tickMs);
    cluster.heal();
    cluster.pass(leftMs + 3 * tickMs);
    expect(holders(7n)).toEqual([]);
  });
});

describe("many leases", () => {
  test("that expire at the same moment are revoked in batches, so that puts can run in between", () => {
    const count = 3 * limits.leaseRevokesInFlightMax;
    for (let id = 1n; id <= BigInt(count); id++) {
      cluster.submit(first, 8, Uint8Array.of(8, 5, 16, ...varint(id)));
    }
    cluster.settle();
    expect(first.leases.count).toBe(count);
    cluster.pass(5_000);
    expect(first.leases.count).toBe(count);
    cluster.pass(3 * tickMs);
    expect(cluster.members.map(({ leases }) => leases.count)).toEqual([0, 0, 0]);
    expect(first.registry.counter("etcd_debugging_server_lease_expired_total").value).toBe(count);
    expect(second.registry.counter("etcd_debugging_lease_revoked_total").value).toBe(count);
    expect(second.registry.counter("etcd_debugging_server_lease_expired_total").value).toBe(0);
  });
});

function varint(value: bigint): number[] {
  const bytes: number[] = [];
  for (let rest = value; ; rest >>= 7n) {
    if (rest < 0x80n) return [...bytes, Number(rest)];
    bytes.push(Number(rest & 0x7fn) | 0x80);
  }
}
