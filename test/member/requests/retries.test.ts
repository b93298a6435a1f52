/**
 * What a member repeats until it succeeds, while its clients have sent more requests than it takes. If these fail, the
 * member hangs: it tries again for ever, and handles nothing else.
 */

import { expect, test } from "vitest";
import { storeError } from "../../../src/base/etcd/errors.js";
import { silentLogger } from "../../../src/base/logger.js";
import type { MemberPeers } from "../../../src/member/context.js";
import { RunningMember, type RunningMemberDeps } from "../../../src/member/member.js";
import { Publisher } from "../../../src/member/start/publisher.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { testLoop } from "../../support/fakes/test-loop.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import type { Parts } from "../fakes.js";

/** Refuses reads until some other event was handled. */
function fullMember() {
  let isFull = true;
  let refusals = 0;
  setImmediate(() => {
    isFull = false;
  });
  const linearize = (): void => {
    if (!isFull) return;
    if (++refusals > 100) throw new Error("no other event is handled");
    throw storeError("RequestTooManyRequests");
  };
  return { linearize };
}

test("a member becomes ready when there is room for its read", async () => {
  const deps = {
    parts: { requests: fullMember() },
    loop: testLoop(),
  } as unknown as RunningMemberDeps<MemberPeers>;
  const member = new RunningMember({ clusterId: 1n, memberId: 2n }, deps);
  await expect(member.ready()).resolves.toBeUndefined();
});

test("a member publishes its name when there is room for the request", async () => {
  const published = { name: "m2", clientUrls: ["http://m2"] };
  const deps = {
    requests: fullMember(),
    core: { state: { membership: { member: () => published, clusterVersion: "3.7.0" } } },
    clock: nodeClock,
    logger: silentLogger,
    memory: testMemory,
  } as unknown as Parts;
  const publisher = new Publisher({ memberId: 2n, name: "m2", clusterVersion: "3.7.0" }, deps);
  await expect(publisher.run(published.clientUrls)).resolves.toBeUndefined();
});
