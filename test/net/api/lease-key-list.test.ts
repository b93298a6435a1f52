/** If this fails, a compaction breaks off the list of a lease's keys, or waits for a list that has ended. */
import { expect, test, vi } from "vitest";
import { tooManyRequests } from "../../../src/base/etcd/errors.js";
import { limits } from "../../../src/base/limits.js";
import type { LongMessage } from "../../../src/base/protobuf/long-message.js";
import { otherMember } from "../../../src/core/auth/caller.js";
import type { Member } from "../../../src/member/contract.js";
import { LeaseRouter } from "../../../src/member/leases/lease-router.js";
import { leaseMethods } from "../../../src/net/api/lease/lease.js";
import type { UnaryService } from "../../../src/net/api/service.js";
import { fakeDriver, type Parts } from "../../member/fakes.js";
import { patientCall } from "../../support/fakes/callers.js";
import { freshStore, put } from "../../support/fakes/mvcc.js";

function list(keyBytes: number, checkKeysRead = () => {}, linearize = () => {}) {
  const { store: mvcc, leases } = freshStore();
  leases.grant(1n);
  mvcc.put(put("k".repeat(keyBytes), "", { lease: 1n }));
  const options = { memberId: 1n, requestTimeoutMs: 1, renewalTimeoutMs: 1, heartbeatMs: 1 };
  const deps = {
    driver: fakeDriver(),
    core: { state: { mvcc, leases } },
    clock: { monotonicMs: () => 0 },
  };
  const router = new LeaseRouter(options, deps as unknown as Parts);
  router.times = vi.fn(async () => ({ remainingSeconds: 9, grantedSeconds: 60, keys: [] }));
  const member = {
    leases: router,
    requests: { linearize },
    keys: { admitList: (_caller: unknown, read: () => unknown) => read() },
    access: { keys: { checkKeysRead } },
    header: () => ({ clusterId: 1n, memberId: 1n, revision: 2, raftTerm: 1 }),
  } as unknown as Member;
  const methods = leaseMethods(member, { ttlSecondsMin: 1 });
  const method = methods.find(({ path }) => path.endsWith("/LeaseTimeToLive")) as UnaryService<
    unknown,
    unknown
  >;
  return {
    answer: method.handle({ ID: 1n, keys: true }, otherMember, patientCall, () => otherMember),
    times: router.times,
    isHeld: () => mvcc.held.holdsBelow(mvcc.revision + 1),
  };
}

test("compactions wait until a long list is closed", async () => {
  const { answer, isHeld } = list(limits.answerStepBytes);
  const message = (await answer) as LongMessage;
  expect(isHeld()).toBe(true);
  message.close();
  expect(isHeld()).toBe(false);
});

test("a short or refused list leaves no hold", async () => {
  const short = list(1);
  await short.answer;
  const refused = list(1, () => {
    throw new Error("denied");
  });
  await expect(refused.answer).rejects.toThrow("denied");
  expect([short.isHeld(), refused.isHeld()]).toEqual([false, false]);
});

test("a refused read leaves no question to the leader behind, whose failure would end the process", async () => {
  const { answer, times } = list(1, undefined, () => {
    throw tooManyRequests;
  });
  await expect(answer).rejects.toBe(tooManyRequests);
  expect(times).not.toHaveBeenCalled();
});
