/** How long requests wait. If this fails, a write is applied minutes after its client gave up. */

import { expect, test } from "vitest";
import type { MemberId } from "../../../src/base/brand.js";
import { emptyBytes, latin1ToBytes } from "../../../src/base/bytes.js";
import { isStoreError } from "../../../src/base/etcd/errors.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { isOwnField } from "../../../src/core/apply/own-requests.js";
import { decodeRaftRequest, RequestField } from "../../../src/core/apply/raft-request.js";
import type { Caller } from "../../../src/core/auth/caller.js";
import type { CoreEvent } from "../../../src/core/member/events.js";
import type { MemberRecord } from "../../../src/core/membership/member-record.js";
import { thisMember } from "../../../src/core/ports/peer-transport.js";
import { PutRequest } from "../../../src/gen/etcdserver.js";
import { CoreCluster } from "../../core/lease/core-cluster.js";
import { patientClient } from "../../support/fakes/callers.js";
import { fakeDriver } from "../fakes.js";
import { requestsWith } from "./fake-parts.js";

function setUp() {
  const cluster = new CoreCluster(3);
  const member = cluster.members[0]!;
  const clock = { nowMs: 1_000 };
  const events: CoreEvent["type"][] = [];
  const deps = {
    core: member.core,
    peers: {
      about: (id: MemberId) => (id === 1n ? thisMember : {}),
    },
    driver: fakeDriver((event) => {
      events.push(event.type);
      member.core.step(event);
    }),
    clock: { monotonicMs: () => clock.nowMs },
  };
  return { cluster, member, clock, events, requests: requestsWith({ memberId: member.id }, deps) };
}

function put(key: string): Uint8Array {
  return PutRequest.encode(newMessage(PutRequest, { key: latin1ToBytes(key) })).finish();
}

test("a write whose client gave up while there was no leader is never applied", async () => {
  const { cluster, member, clock, requests } = setUp();
  const hasty: Caller = { ...patientClient, untilMs: clock.nowMs + 300 };
  const givenUp = requests.propose(RequestField.Put, put("given up"), hasty);
  const awaited = requests.propose(RequestField.Put, put("awaited"), patientClient);
  awaited.settle({ resolve() {}, reject() {} });
  member.turn();
  clock.nowMs += 300;
  requests.expire(clock.nowMs);
  await expect(givenUp).rejects.toSatisfy((error) => isStoreError(error, "Timeout"));
  cluster.elect(member);
  cluster.settle();
  for (const { mvcc } of cluster.members) {
    expect(mvcc.keyCount).toBe(1);
    expect(mvcc.revision).toBe(2);
  }
});

/** The delete of the key "a", as npm's etcd3 sends it and as etcd writes it. */
const deletes = { sent: Uint8Array.of(0x0a, 1, 97, 0x12, 0), canonical: [0x0a, 1, 97] };

function lastBodies({ members }: CoreCluster): readonly (readonly number[])[] {
  return members.map(({ core }) => {
    const [entry] = core.appliedEntries(core.applied - 1, core.applied, 1_000)!;
    return [...decodeRaftRequest(entry!.data).body];
  });
}

test("an explicit empty range end, which etcd 3.6 reads as all later keys, is not in the log", () => {
  const { cluster, member, requests } = setUp();
  cluster.elect(member);
  requests
    .propose(RequestField.DeleteRange, deletes.sent, patientClient)
    .settle({ resolve() {}, reject() {} });
  cluster.settle();
  expect(lastBodies(cluster)).toEqual(Array(3).fill(deletes.canonical));
});

test("a read ends at its client's deadline, or at the request timeout if that is earlier", async () => {
  const { clock, requests } = setUp();
  const soon = requests.linearize({ ...patientClient, untilMs: clock.nowMs + 300 });
  const late = requests.linearize({ ...patientClient, untilMs: clock.nowMs + 60_000 });
  clock.nowMs += 300;
  requests.expire(clock.nowMs);
  await expect(soon).rejects.toSatisfy((error) => isStoreError(error, "Timeout"));
  expect(requests.failures.reads).toBe(1);
  clock.nowMs += 4_700;
  requests.expire(clock.nowMs);
  await expect(late).rejects.toSatisfy((error) => isStoreError(error, "Timeout"));
});

// One by one, 100,000 writes took more than a minute. Without a quorum the member could not vote in this time.
test("writes that end together are withdrawn in one step", () => {
  const { clock, events, requests } = setUp();
  const give = { resolve() {}, reject() {} };
  for (let at = 0; at < 100; at++)
    requests.propose(RequestField.Put, put(`${at}`), patientClient).settle(give);
  clock.nowMs += 5_000;
  events.length = 0;
  requests.expire(clock.nowMs);
  expect(events).toEqual(["abandon"]);
});

test("reads that ended while there was no leader take no memory", () => {
  const { member, clock, requests } = setUp();
  expect(member.core.hasWork).toBe(false);
  requests.linearize(patientClient);
  expect(member.core.hasWork).toBe(true);
  clock.nowMs += 5_000;
  requests.expire(clock.nowMs);
  expect(member.core.hasWork).toBe(false);
});

test("none of our own requests enters the log while a member runs etcd, which would end on it", () => {
  const { member, events, requests } = setUp();
  const { membership } = member.core.state;
  const [{ id }] = membership.members() as [MemberRecord];
  membership.setAttributes(id, { name: "old", clientUrls: [], etcdSince: 1 });
  const own = Object.values(RequestField).filter(isOwnField);
  expect(own.length).toBeGreaterThan(0);
  for (const field of own)
    expect(() => requests.propose(field, emptyBytes, patientClient)).toThrow(
      /all members run quorate, but etcd runs on old/,
    );
  expect(events).toEqual([]);
});

/** The member leads, and a follower has applied a put whose acknowledgements have not reached the leader yet. */
function withAnnouncedPut() {
  const all = setUp();
  const { cluster, member, requests } = all;
  cluster.elect(member);
  member.observe = (effects) => requests.observe(effects);
  cluster.submit(member, RequestField.Put, put("a"));
  const sent = [...member.turn(), ...member.turn()];
  const follower = cluster.members[1]!;
  follower.inbox.push(...sent.filter(({ to }) => to === follower.id));
  member.inbox.push(...follower.turn(), ...follower.turn());
  expect([member.mvcc.keyCount, follower.mvcc.keyCount]).toEqual([0, 1]);
  return all;
}

test("applyAnnounced resolves only when the leader has a write that a follower has answered", async () => {
  const { cluster, member, requests } = withAnnouncedPut();
  const keysSeen = requests.applyAnnounced().then(() => member.mvcc.keyCount);
  await new Promise(setImmediate);
  cluster.settle();
  expect(await keysSeen).toBe(1);
});

test("applyAnnounced gives up after a second without a quorum, so that a backup still works", async () => {
  const { clock, requests } = withAnnouncedPut();
  const applied = requests.applyAnnounced();
  requests.expire(clock.nowMs + 1_000);
  await expect(applied).resolves.toBeUndefined();
});
