/**
 * Log entries that take long are applied in steps. If these tests fail, a delete of many keys costs the leader its place, or
 * clients see a part of it.
 */

import { afterEach, beforeEach, expect, test } from "vitest";
import { latin1ToBytes } from "../../src/base/bytes.js";
import { limits } from "../../src/base/limits.js";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { RequestField } from "../../src/core/apply/raft-request.js";
import { AuthRoleAddRequest, DeleteRangeRequest } from "../../src/gen/etcdserver.js";
import {
  type CoreCluster,
  electedCluster,
  electionTimeoutMs,
  type TestMember,
  tickMs,
} from "../core/lease/core-cluster.js";
import { range } from "../support/fakes/mvcc.js";

const usual = { ...limits };
beforeEach(() => {
  Object.assign(limits, { applyStepKeys: 2 });
});
afterEach(() => {
  Object.assign(limits, usual);
});

const keys = 100;
const everything = DeleteRangeRequest.encode(
  newMessage(DeleteRangeRequest, { key: latin1ToBytes("\0"), rangeEnd: latin1ToBytes("\0") }),
).finish();

/** Each member has `keys` keys, all of the lease 7. */
function filled(): CoreCluster {
  const cluster = electedCluster(3);
  cluster.grant(7n, 60);
  for (let at = 0; at < keys; at++) cluster.put(`key ${at}`, 7n);
  return cluster;
}

const countAt = ({ mvcc }: TestMember): number => mvcc.range(range("\0", "\0", { countOnly: true })).count;

test("while the members apply a delete of many keys, heartbeats go on, and nobody sees a part of it", () => {
  const cluster = filled();
  const { leader } = cluster;
  const { term } = leader.core.raft.state;
  const deleted = cluster.submit(leader, RequestField.DeleteRange, everything);
  const later = cluster.submit(leader, RequestField.DeleteRange, everything);
  let ticks = 0;
  const seen = new Set<number>();
  for (; deleted() === undefined; ticks++) {
    cluster.pass(tickMs);
    for (const member of cluster.members) {
      seen.add(countAt(member));
      expect(member.mvcc.keysOf(7n)).toHaveLength(countAt(member));
    }
    if (countAt(leader) > 0) expect(later()).toBeUndefined();
  }
  // An election would have begun long before.
  expect(ticks * tickMs).toBeGreaterThan(electionTimeoutMs);
  expect(leader.core.raft.state).toMatchObject({ role: "leader", term });
  expect([...seen].sort()).toEqual([0, keys]);
  expect(deleted()).toMatchObject({ deleteRange: { deleted: keys } });
  cluster.pass(10 * tickMs);
  expect(later()).toMatchObject({ deleteRange: { deleted: 0 } });
});

test("linearizable reads and keep-alives do not wait for a delete of many keys, at any member", () => {
  const cluster = filled();
  const deleted = cluster.submit(cluster.leader, RequestField.DeleteRange, everything);
  cluster.pass(tickMs);
  const kept = cluster.startRenewal(cluster.leader, 7n);
  for (const { core } of cluster.members) core.step({ type: "read", ticket: 1_000 });
  cluster.pass(tickMs);
  expect(deleted()).toBeUndefined();
  expect(kept()).toBe(60);
  for (const member of cluster.members) expect(member.reads).toContain(1_000);
});

test("after the delete is answered, no member answers a linearizable read with the keys", () => {
  const cluster = filled();
  const deleted = cluster.submit(cluster.leader, RequestField.DeleteRange, everything);
  while (deleted() === undefined) cluster.pass(tickMs);
  for (const { core } of cluster.members) core.step({ type: "read", ticket: 1_000 });
  for (let ticks = 0; ticks < keys; ticks++) {
    cluster.pass(tickMs);
    for (const member of cluster.members) if (member.reads.has(1_000)) expect(countAt(member)).toBe(0);
  }
  for (const member of cluster.members) expect(member.reads).toContain(1_000);
});

test("if the leader fails in the middle, the next one deletes the keys", () => {
  const cluster = filled();
  const deleted = cluster.submit(cluster.leader, RequestField.DeleteRange, everything);
  cluster.pass(tickMs);
  expect(deleted()).toBeUndefined();
  const lost = cluster.loseLeader();
  cluster.pass(keys * tickMs);
  expect(cluster.members.filter((member) => member !== lost).map(countAt)).toEqual([0, 0]);
  cluster.heal();
  cluster.pass(keys * tickMs);
  expect(cluster.members.map(countAt)).toEqual([0, 0, 0]);
});

// Its log may be on another disk. Then only its lag shows that it must give up leadership.
test("a leader whose disk does not deliver the values of a delete lets the others apply it, and later writes", () => {
  const cluster = filled();
  const { leader } = cluster;
  const fetch = { isOver: false, isFull: false, bytes: 1, add: () => {}, whenOver: () => {} };
  leader.mvcc.watches = { wantAny: true, areBehind: false, wantsPrevious: () => true };
  Object.assign(leader.mvcc.log, { isInMemory: () => false, fetch: () => fetch });
  const deleted = cluster.submit(leader, RequestField.DeleteRange, everything);
  const follower = cluster.members.find((member) => member !== leader)!;
  const later = cluster.submit(follower, RequestField.DeleteRange, everything);
  cluster.pass(keys * tickMs);
  expect(later()).toMatchObject({ deleteRange: { deleted: 0 } });
  expect(countAt(leader)).toBe(keys);
  fetch.isOver = true;
  cluster.pass(keys * tickMs);
  expect(deleted()).toMatchObject({ deleteRange: { deleted: keys } });
});

// A role of thousands of permissions takes milliseconds to sort and store, and a client may send many changes at once.
test("changes of users and roles are applied one in each turn", () => {
  const cluster = filled();
  const changes = Array.from({ length: 40 }, (_, at) =>
    cluster.submit(
      cluster.leader,
      RequestField.AuthRoleAdd,
      AuthRoleAddRequest.encode({ name: `role ${at}` }).finish(),
    ),
  );
  let ticks = 0;
  for (; changes.some((answer) => answer() === undefined); ticks++) cluster.pass(tickMs);
  expect(ticks).toBeGreaterThan(5);
});
