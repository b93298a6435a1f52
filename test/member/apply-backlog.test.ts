/** If this fails, a member whose store is slower than its log runs out of memory. */
import { afterEach, expect, test, vi } from "vitest";
import { latin1ToBytes } from "../../src/base/bytes.js";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { RequestField } from "../../src/core/apply/raft-request.js";
import { PutRequest } from "../../src/gen/etcdserver.js";
import { electedCluster, type TestMember, tickMs } from "../core/lease/core-cluster.js";
import { testMemory } from "../support/fakes/test-memory.js";
import { changeLimits, restoreLimits } from "../support/vitest/changed-limits.js";

afterEach(restoreLimits);

function fillStoreWhile({ core }: TestMember, isFull: () => boolean): void {
  const get = (): number => (isFull() ? testMemory.shares.pendingRevisionBytesMax + 1 : 0);
  Object.defineProperty(core.state.records, "pendingBytes", { get });
}

test("a follower that cannot apply takes a bounded number of entries, and catches up later", () => {
  changeLimits({ uncommittedBytesMax: 5_000 });
  const cluster = electedCluster(3);
  const follower = cluster.followers[0]!;
  let isFull = true;
  fillStoreWhile(follower, () => isFull);
  for (let at = 0; at < 50; at++) cluster.put(`key ${at}`, 0n);
  cluster.pass(3 * tickMs);
  expect(follower.core.raft.state.log.lastIndex() - follower.core.applied).toBeLessThan(15);
  isFull = false;
  cluster.pass(3 * tickMs);
  expect(follower.mvcc.keyCount).toBe(50);
});

test("a page of entries stops where it has filled the store, which can then write what was applied", () => {
  const cluster = electedCluster(3);
  const { leader } = cluster;
  let keysMax = 3;
  fillStoreWhile(leader, () => leader.mvcc.keyCount >= keysMax);
  const seal = vi.spyOn(leader.core.state.records, "seal");
  for (let at = 0; at < 10; at++) {
    const request = newMessage(PutRequest, { key: latin1ToBytes(`key ${at}`) });
    cluster.submit(leader, RequestField.Put, PutRequest.encode(request).finish());
  }
  cluster.settle();
  expect(leader.mvcc.keyCount).toBe(3);
  expect(seal.mock.lastCall?.[0].index).toBe(leader.core.applied);
  keysMax = 100;
  cluster.settle();
  expect(leader.mvcc.keyCount).toBe(10);
});
