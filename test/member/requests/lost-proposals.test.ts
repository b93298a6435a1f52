/** Writes that were under way when their leader was lost. Each must be applied, and none twice. */

import { describe, expect, test } from "vitest";
import { latin1ToBytes } from "../../../src/base/bytes.js";
import { notBegunError } from "../../../src/base/etcd/errors.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { RequestField } from "../../../src/core/apply/raft-request.js";
import { type CoreEvent, noEffects } from "../../../src/core/member/events.js";
import { PutRequest } from "../../../src/gen/etcdserver.js";
import type { MemberRequests } from "../../../src/member/requests/requests.js";
import { CoreCluster, electionTimeoutMs, type TestMember } from "../../core/lease/core-cluster.js";
import { patientClient } from "../../support/fakes/callers.js";
import { fakeDriver } from "../fakes.js";
import { requestsWith } from "./fake-parts.js";

const putBody = PutRequest.encode(newMessage(PutRequest, { key: latin1ToBytes("k") })).finish();

function requestsOf(
  member: TestMember,
  push = (event: CoreEvent) => member.core.step(event),
  monotonicMs = () => 0,
) {
  const deps = { core: member.core, driver: fakeDriver(push), clock: { monotonicMs } };
  const requests = requestsWith({ memberId: member.id }, deps);
  member.observe = (effects) => requests.observe(effects);
  member.givenUp = (ids) => requests.givenUp(ids);
  return requests;
}

/** Sends a put to `member`. The returned function says how often it was answered. */
function put(member: TestMember): () => number {
  let answers = 0;
  requestsOf(member)
    .propose(RequestField.Put, putBody, patientClient)
    .settle({
      resolve: () => answers++,
      reject: (error) => {
        throw error;
      },
    });
  return () => answers;
}

function expectAppliedOnce(cluster: CoreCluster, answers: () => number): void {
  expect(answers()).toBe(1);
  // A second application would make revision 3.
  expect(cluster.members.map(({ mvcc }) => mvcc.revision)).toEqual(cluster.members.map(() => 2));
}

function ledByFirst(): { cluster: CoreCluster; leader: TestMember; follower: TestMember } {
  const cluster = new CoreCluster(3);
  const [leader, follower] = cluster.members;
  cluster.elect(leader!);
  return { cluster, leader: leader!, follower: follower! };
}

describe("a write is applied once", () => {
  test("if its follower hears the leader before the connection for entries is back", () => {
    const { cluster, follower } = ledByFirst();
    follower.carriesEntries = false;
    const answers = put(follower);
    cluster.settle();
    follower.carriesEntries = true;
    cluster.settle();
    expectAppliedOnce(cluster, answers);
  });

  test("if its follower sent it to a leader that never got it", () => {
    const { cluster, leader, follower } = ledByFirst();
    leader.cutOff = true;
    const answers = put(follower);
    cluster.settle();
    cluster.loseLeader();
    cluster.heal();
    cluster.pass(electionTimeoutMs);
    expectAppliedOnce(cluster, answers);
  });

  test("if the next leader has it in its log, but does not know that it is committed", () => {
    const { cluster, leader, follower } = ledByFirst();
    const answers = put(follower);
    for (const message of follower.turn()) leader.inbox.push(message);
    for (const message of leader.turn()) {
      cluster.members.find(({ id }) => id === message.to)!.inbox.push(message);
    }
    leader.cutOff = true;
    cluster.settle();
    expect(answers()).toBe(0);
    cluster.loseLeader();
    cluster.heal();
    cluster.pass(electionTimeoutMs);
    expectAppliedOnce(cluster, answers);
  });

  test("if a leader had it in its own log only, where the next leader's entries replace it", () => {
    const { cluster, leader } = ledByFirst();
    leader.cutOff = true;
    const answers = put(leader);
    cluster.settle();
    const before = leader.core.raft.state.log.lastIndex();
    cluster.loseLeader();
    cluster.heal();
    cluster.pass(electionTimeoutMs);
    expect(leader.core.raft.state.log.term(before)).toBeGreaterThan(1);
    expectAppliedOnce(cluster, answers);
  });

  test("if it came to a leader while that tried to transfer its leadership to a member that does not answer", () => {
    const { cluster, leader, follower } = ledByFirst();
    const heir = cluster.members[2]!;
    heir.cutOff = true;
    cluster.grant(1n, 60);
    leader.core.step({ type: "transferLeadership", target: heir.id });
    const answers = put(follower);
    cluster.settle();
    expect(answers()).toBe(0);
    cluster.pass(electionTimeoutMs);
    heir.cutOff = false;
    cluster.pass(electionTimeoutMs);
    expect(leader.leads).toBe(true);
    expectAppliedOnce(cluster, answers);
  });
});

test("a write is not proposed again if a snapshot may contain it", () => {
  const { follower } = ledByFirst();
  const proposed: CoreEvent[] = [];
  const requests = requestsOf(follower, (event) => proposed.push(event));
  for (const field of [RequestField.Put, RequestField.Put]) {
    requests.propose(field, putBody, patientClient).settle({ resolve() {}, reject() {} });
  }
  const [first, second] = proposed.map((event) => (event.type === "propose" ? event.id : 0n));
  requests.observe({ ...noEffects(), proposed: { ids: [first!], term: 2 } });
  requests.observe({ ...noEffects(), entriesSkipped: true, proposed: { ids: [second!], term: 3 } });
  requests.observe({ ...noEffects(), termBegun: 4 });
  expect(proposed.slice(2)).toMatchObject([{ type: "propose", id: second }]);
});

describe("a member that stops", () => {
  /** Sends a put, and records how it ends. */
  function putWithOutcome(requests: MemberRequests): unknown[] {
    const outcomes: unknown[] = [];
    requests
      .propose(RequestField.Put, putBody, patientClient)
      .settle({ resolve: () => outcomes.push("applied"), reject: (error) => outcomes.push(error) });
    return outcomes;
  }

  test("refuses a write that waits for a leader, and never proposes it", () => {
    const cluster = new CoreCluster(3);
    const [first, second] = cluster.members;
    const requests = requestsOf(first!);
    const outcomes = putWithOutcome(requests);
    cluster.settle();
    requests.refuseNew();
    expect(outcomes).toEqual([notBegunError()]);
    cluster.elect(second!);
    expect(cluster.members.map(({ mvcc }) => mvcc.revision)).toEqual([1, 1, 1]);
  });

  test("still answers a write that is in the log", () => {
    const { cluster, follower } = ledByFirst();
    const requests = requestsOf(follower);
    const outcomes = putWithOutcome(requests);
    const forwarded = follower.turn();
    requests.refuseNew();
    expect(outcomes).toEqual([]);
    for (const message of forwarded) cluster.members.find(({ id }) => id === message.to)!.inbox.push(message);
    cluster.settle();
    expect(outcomes).toEqual(["applied"]);
  });

  test("refuses a write when it turns out to be lost with its leader", () => {
    const { cluster, leader, follower } = ledByFirst();
    leader.cutOff = true;
    const requests = requestsOf(follower);
    const outcomes = putWithOutcome(requests);
    cluster.settle();
    requests.refuseNew();
    expect(outcomes).toEqual([]);
    cluster.loseLeader();
    expect(outcomes).toEqual([notBegunError()]);
    cluster.heal();
    cluster.pass(electionTimeoutMs);
    expect(cluster.members.map(({ mvcc }) => mvcc.revision)).toEqual([1, 1, 1]);
  });
});

test.each(["Canceled", "Timeout"])(
  "a write that has waited for the connection is dropped alone: %s",
  (code) => {
    const { cluster, follower } = ledByFirst();
    let nowMs = 0;
    const requests = requestsOf(follower, undefined, () => nowMs);
    const call = { cancelled: false };
    const outcomes: unknown[] = [];
    follower.carriesEntries = false;
    for (const caller of [{ ...patientClient, call, untilMs: 100 }, patientClient])
      requests
        .propose(RequestField.Put, putBody, caller)
        .settle({ resolve: ({ kind }) => outcomes.push(kind), reject: (error) => outcomes.push(error) });
    cluster.settle();
    if (code === "Canceled") call.cancelled = true;
    else nowMs = 100;
    follower.carriesEntries = true;
    cluster.settle();
    expect(outcomes).toMatchObject([{ detail: { code: expect.stringContaining(code) } }, "put"]);
    expect([follower.mvcc.revision, requests.proposalsPending]).toEqual([2, 0]);
  },
);
