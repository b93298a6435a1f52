/** A member that was removed: its clients must go on at the others at once, not only when its process has ended. */
import { expect, test, vi } from "vitest";
import { storeError } from "../../src/base/etcd/errors.js";
import { limits } from "../../src/base/limits.js";
import { connect } from "../../src/client/index.js";
import { startCluster } from "../../src/embedded/testing.js";
import { RunningMember } from "../../src/member/member.js";
import { isReadyBefore } from "../../src/server/start/restarts.js";

/** It only ends what hangs. Time stands still for the members, so a member that waited for a timeout would never answer. */
const timeoutMs = 120_000;

test("clients of a removed follower go on at the other members before any timeout", async () => {
  await using cluster = await startCluster({ clock: "virtual", flags: { strictReconfigCheck: false } });
  const removed = cluster.members.find(({ isLeader }) => !isLeader)!;
  const { endpoint, name } = removed;
  const others = cluster.members.filter((member) => member !== removed);
  // All of them begin at the member that leaves.
  const endpoints = [endpoint, ...others.map((member) => member.endpoint)];
  await using client = connect({ endpoints, balance: "ordered", timeouts: { callMs: timeoutMs } });
  await client.kv.put("a", "before");
  const { members } = await client.cluster.memberList();
  const { ID } = members.find((member) => member.name === name)!;
  const refusing = vi.spyOn(RunningMember.prototype, "refuseNewRequests");
  const done = others[0]!.client().cluster.memberRemove(ID, { timeoutMs });
  // A put may reach the leader just after the removal. Its member never hears of it again, and gives it up after the farewell.
  const farewell = expect
    .poll(() => refusing.mock.calls.length)
    .toBe(1)
    .then(() => cluster.advance({ milliseconds: limits.peerFarewellMs }));
  for (let round = 0; round < 50; round++) {
    await client.kv.get("a");
    await client.kv.put("a", `${round}`).catch((error: Error) => {
      // It was under way, so nobody knows whether it is in the log.
      expect(error.message).toContain("server stopped");
    });
  }
  await Promise.all([done, farewell]);
  await client.kv.put("a", "after");
  expect((await client.kv.get("a")).kvs[0]!.value.toString()).toBe("after");
});

test("a member that is removed before it is ready has not failed to start", async () => {
  const looksForSuccessor = new Promise<never>(() => {});
  const after = (error: Error) => isReadyBefore(looksForSuccessor, { ready: Promise.reject(error) });
  expect(await after(storeError("Stopped"))).toBe(false);
  await expect(after(new Error("a fault"))).rejects.toThrow("a fault");
});
