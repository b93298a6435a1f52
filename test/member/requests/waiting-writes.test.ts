/** If this fails, writes without a quorum fill the memory of a member, or a burst of writes is refused in a small container. */

import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { latin1ToBytes } from "../../../src/base/bytes.js";
import { errorWithReason, storeError } from "../../../src/base/etcd/errors.js";
import { seededRandom } from "../../../src/base/prng.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { RequestField } from "../../../src/core/apply/raft-request.js";
import { ampleRoom } from "../../../src/core/ports/disk-headroom.js";
import {
  DeleteRangeRequest,
  LeaseGrantRequest,
  PutRequest,
  TxnRequest,
} from "../../../src/gen/etcdserver.js";
import { electedCluster, type TestMember } from "../../core/lease/core-cluster.js";
import { patientClient } from "../../support/fakes/callers.js";
import { changeLimits, restoreLimits } from "../../support/vitest/changed-limits.js";
import { defaultTimers, fakeDriver } from "../fakes.js";
import { requestsWith } from "./fake-parts.js";

beforeAll(() => changeLimits({ proposedBytesMax: 2_500, uncommittedBytesMax: 4_500 }));
afterAll(restoreLimits);

function put(valueBytes = 1_000): Uint8Array {
  const request = { key: latin1ToBytes("k"), value: new Uint8Array(valueBytes) };
  return PutRequest.encode(newMessage(PutRequest, request)).finish();
}

function writerAt(member: TestMember, space = ampleRoom) {
  const time = { nowMs: 0 };
  const driver = fakeDriver((event) => member.core.step(event));
  member.observe = driver.report;
  const deps = {
    core: member.core,
    space,
    driver,
    clock: { monotonicMs: () => time.nowMs },
    random: seededRandom(member.id),
  };
  const requests = requestsWith({ memberId: member.id }, deps);
  const outcomes: unknown[] = [];
  const write = (body = put(), cancelled = false, untilMs = Number.POSITIVE_INFINITY): void =>
    requests
      .propose(RequestField.Put, body, {
        ...patientClient,
        untilMs,
        call: { cancelled },
      })
      .settle({ resolve: ({ kind }) => outcomes.push(kind), reject: (error) => outcomes.push(error) });
  return { driver, requests, outcomes, write, time };
}

test("a burst at all members waits for room in the leader's log, and so does a write above every share", () => {
  const cluster = electedCluster(3);
  const writers = cluster.members.map((member) => writerAt(member));
  for (const { write } of writers)
    for (let count = 0; count < 10; count++) write(put(count === 5 ? 9_000 : 1_000));
  for (let round = 0; round < 10; round++) cluster.settle();
  for (const { outcomes } of writers) expect(outcomes).toEqual(Array(10).fill("put"));
});

test("without a quorum, cancelled writes stay neither in the log nor in the queue", () => {
  const cluster = electedCluster(3);
  const { leader } = cluster;
  const { write, requests } = writerAt(leader);
  const before = leader.core.raft.state.log.lastIndex();
  leader.cutOff = true;
  for (let count = 0; count < 100; count++) {
    write(put(), true);
    leader.turn();
  }
  expect(leader.core.raft.state.log.lastIndex() - before).toBe(2);
  expect(requests.proposalsPending).toBeLessThanOrEqual(5);
});

test("writes that are only slow keep their room, however old they are", () => {
  const cluster = electedCluster(3);
  const { write, driver, time } = writerAt(cluster.leader);
  const { log } = cluster.leader.core.raft.state;
  cluster.leader.cutOff = true;
  for (let count = 0; count < 10; count++) write();
  cluster.settle();
  const before = log.lastIndex();
  time.nowMs = defaultTimers.electionTicks * defaultTimers.heartbeatMs;
  driver.passTick(time.nowMs);
  cluster.settle();
  // One write finds out whether the others are lost.
  expect(log.lastIndex() - before).toBe(1);
});

test("writes that were lost on their way to the leader hold up others for an election timeout only", () => {
  const cluster = electedCluster(3);
  const follower = cluster.followers[0]!;
  const { write, driver, outcomes } = writerAt(follower);
  for (let count = 0; count < 3; count++) write();
  // Its messages reach nobody.
  follower.turn();
  cluster.settle();
  expect(outcomes).toEqual([]);
  driver.passTick(defaultTimers.electionTicks * defaultTimers.heartbeatMs);
  cluster.settle();
  expect(outcomes).toEqual(["put"]);
});

describe("writes with a long deadline", () => {
  function patient(count: number) {
    const cluster = electedCluster(3);
    const follower = cluster.followers[0]!;
    const writer = writerAt(follower);
    for (let at = 0; at < count; at++) writer.write(put(2_000), false, 90_000);
    const passTo = (nowMs: number): void => {
      writer.time.nowMs = nowMs;
      writer.driver.passTick(nowMs);
    };
    return { ...writer, cluster, follower, passTo };
  }

  test("time out when nothing is applied for that long", () => {
    const { passTo, outcomes } = patient(3);
    passTo(4_999);
    expect(outcomes).toEqual([]);
    passTo(5_000);
    expect(outcomes).toEqual(Array(3).fill(storeError("Timeout")));
  });

  test("time out when they were lost, although later ones are applied", () => {
    const { cluster, follower, passTo, outcomes } = patient(2);
    // Its messages reach nobody.
    follower.turn();
    passTo(4_000);
    cluster.settle();
    passTo(5_000);
    expect(outcomes).toEqual(["put", storeError("Timeout")]);
  });
});

test("a write whose caller has timed out holds its room until it is applied", () => {
  const cluster = electedCluster(3);
  const { requests, write, driver, outcomes } = writerAt(cluster.leader);
  const { log } = cluster.leader.core.raft.state;
  cluster.leader.cutOff = true;
  requests.propose(RequestField.Put, put(2_000), { ...patientClient, untilMs: 50 });
  write();
  cluster.settle();
  const before = log.lastIndex();
  driver.passTick(100);
  cluster.settle();
  expect([requests.proposalsPending, log.lastIndex()]).toEqual([1, before]);
  cluster.leader.cutOff = false;
  cluster.leader.core.step({ type: "tick", nowMs: 100 });
  for (let round = 0; round < 3; round++) cluster.settle();
  expect(outcomes).toEqual(["put"]);
});

test("a write whose caller has timed out gives up its room when it was lost with its leader", () => {
  const follower = electedCluster(3).followers[0]!;
  const { requests, write, driver } = writerAt(follower);
  requests.propose(RequestField.Put, put(2_000), { ...patientClient, untilMs: 50 });
  // Its messages reach nobody.
  follower.turn();
  driver.passTick(100);
  write();
  const propose = vi.spyOn(follower.core.raft, "propose");
  follower.turn();
  expect(propose).not.toHaveBeenCalled();
  driver.report({ termBegun: ++follower.core.raft.state.term });
  follower.turn();
  expect(propose).toHaveBeenCalledOnce();
});

test("a tick that a write causes at a resting follower does not run within the queue", () => {
  const { driver, write } = writerAt(electedCluster(3).followers[0]!);
  driver.push = () => expect.unreachable("push can run a tick");
  const awake = vi.spyOn(driver, "stayAwake");
  write();
  expect(awake).toHaveBeenCalledOnce();
});

test("writes that were lost with a leader are proposed again before later ones", () => {
  const follower = electedCluster(3).followers[0]!;
  const { driver, write, requests } = writerAt(follower);
  write(put(100));
  follower.turn();
  const term = ++follower.core.raft.state.term;
  write(put(200));
  expect(requests.holdsOrder).toBe(true);
  driver.report({ termBegun: term });
  expect(requests.holdsOrder).toBe(false);
  const propose = vi.spyOn(follower.core.raft, "propose");
  follower.turn();
  expect(propose.mock.calls[0]![0].map(({ length }) => Math.floor(length / 100))).toEqual([1, 2]);
});

describe("puts that wait for disk space", () => {
  function held() {
    const cluster = electedCluster(3);
    const space = { ...ampleRoom, admit: () => false };
    const follower = cluster.followers[0]!;
    const writer = writerAt(follower, space);
    follower.givenUp = (ids) => writer.requests.givenUp(ids);
    const passTick = (nowMs = 0): void => {
      writer.driver.passTick(nowMs);
      cluster.settle();
    };
    writer.write();
    passTick();
    expect([writer.outcomes, writer.requests.pendingBytes]).toEqual([[], 0]);
    return { ...writer, space, passTick, mvcc: cluster.leader.core.state.mvcc };
  }

  test("are applied when there is some, unless they were cancelled", () => {
    const { space, write, passTick, outcomes } = held();
    write(put(), true);
    space.admit = () => true;
    passTick();
    expect(outcomes).toEqual([storeError("Canceled"), "put"]);
  });

  test("end at their deadline, and have no effect", () => {
    const { space, passTick, requests, mvcc } = held();
    passTick(5_000);
    space.admit = () => true;
    passTick(5_000);
    expect([requests.proposalsPending, requests.pendingBytes, mvcc.revision]).toEqual([0, 0, 1]);
  });

  test("are refused as soon as the disk is known to be full", () => {
    const { space, passTick, outcomes } = held();
    space.shortage = () => "full";
    passTick();
    expect(outcomes).toEqual([errorWithReason("NoSpace", "full")]);
  });

  test("hold up no delete and no lease", async () => {
    const { requests, passTick, outcomes } = held();
    const value = newMessage(DeleteRangeRequest, { key: latin1ToBytes("k") });
    const txn = newMessage(TxnRequest, { success: [{ request: { $case: "requestDeleteRange", value } }] });
    const answers = [
      requests.propose(RequestField.DeleteRange, DeleteRangeRequest.encode(value).finish(), patientClient),
      requests.propose(RequestField.Txn, TxnRequest.encode(txn).finish(), patientClient),
      requests.propose(
        RequestField.LeaseGrant,
        LeaseGrantRequest.encode({ ID: 1n, TTL: 60n }).finish(),
        patientClient,
      ),
    ];
    passTick();
    expect([requests.proposalsPending, outcomes]).toEqual([1, []]);
    await Promise.all(answers);
  });
});
