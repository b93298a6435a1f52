/** If this fails, writes without a quorum fill the memory of a member, or a burst of writes is refused in a small container. */
import { afterAll, beforeAll, expect, test } from "vitest";
import { latin1ToBytes } from "../../src/base/bytes.js";
import { Histogram } from "../../src/base/etcd/metrics.js";
import { newMessage } from "../../src/base/new-message.js";
import { seededRandom } from "../../src/base/prng.js";
import { RequestField } from "../../src/core/apply/raft-request.js";
import { RequestTimes } from "../../src/core/apply/request-times.js";
import { PutRequest } from "../../src/gen/etcdserver.js";
import { LeaderWatch } from "../../src/member/cluster/leader-watch.js";
import { MemberRequests } from "../../src/member/requests/requests.js";
import { CoreCluster, type TestMember } from "../core/lease/core-cluster.js";
import { patientClient } from "../support/callers.js";
import { changeLimits, restoreLimits } from "../support/changed-limits.js";
import { testMemory } from "../support/test-memory.js";
import { defaultTimers, fakeDriver, type Parts } from "./fakes.js";

beforeAll(() => changeLimits({ proposedBytesMax: 2_500, uncommittedBytesMax: 4_500 }));
afterAll(restoreLimits);

function put(valueBytes = 1_000): Uint8Array {
  const request = { key: latin1ToBytes("k"), value: new Uint8Array(valueBytes) };
  return PutRequest.encode(newMessage(PutRequest, request)).finish();
}

function writerAt(member: TestMember) {
  const driver = fakeDriver((event) => member.core.step(event));
  member.observe = driver.report;
  const deps = {
    core: member.core,
    memory: testMemory,
    driver,
    leaders: new LeaderWatch({ electionMs: 1_000, startedMs: 0 }),
    clock: { monotonicMs: () => 0 },
    requestTimes: new RequestTimes(() => new Histogram([])),
    random: seededRandom(member.id),
  } as unknown as Parts;
  const options = { ...defaultTimers, memberId: member.id, requestBytesMax: 10_000, requestTimeoutMs: 5_000 };
  const requests = new MemberRequests(options, deps);
  const outcomes: unknown[] = [];
  const write = (body = put(), cancelled = false): void =>
    requests
      .propose(RequestField.Put, body, {
        ...patientClient,
        call: { cancelled },
      })
      .settle({ resolve: ({ kind }) => outcomes.push(kind), reject: (error) => outcomes.push(error) });
  return { driver, requests, outcomes, write };
}

function elected(): CoreCluster {
  const cluster = new CoreCluster(3);
  cluster.elect(cluster.members[0]!);
  return cluster;
}

test("a burst at all members waits for room in the leader's log, and so does a write above every share", () => {
  const cluster = elected();
  const writers = cluster.members.map(writerAt);
  for (const { write } of writers)
    for (let count = 0; count < 10; count++) write(put(count === 5 ? 9_000 : 1_000));
  for (let round = 0; round < 10; round++) cluster.settle();
  for (const { outcomes } of writers) expect(outcomes).toEqual(Array(10).fill("put"));
});

test("without a quorum, cancelled writes stay neither in the log nor in the queue", () => {
  const cluster = elected();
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

test("writes that were lost on their way to the leader hold up others for an election timeout only", () => {
  const cluster = elected();
  const follower = cluster.followers[0]!;
  const { write, driver, outcomes } = writerAt(follower);
  for (let count = 0; count < 3; count++) write();
  // Its messages reach nobody.
  follower.turn();
  cluster.settle();
  expect(outcomes).toEqual([]);
  for (let tick = 0; tick < defaultTimers.electionTicks; tick++) driver.passTick();
  cluster.settle();
  expect(outcomes).toEqual(["put"]);
});
