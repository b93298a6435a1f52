/** Learners that get their vote without an operator. If these fail, a cluster stays one vote short, or loses its leader. */
import { expect, test } from "vitest";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import { storeError } from "../../../src/base/etcd/errors.js";
import { silentLogger } from "../../../src/base/logger.js";
import { Membership } from "../../../src/core/membership/membership.js";
import type { ChangeRequest } from "../../../src/core/ports/peer-rpcs.js";
import { ChangeDecisions } from "../../../src/member/cluster/change-decisions.js";
import { LearnerPlans } from "../../../src/member/cluster/learner-plans.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { MemoryState } from "../../support/fakes/memory-state.js";
import { defaultTimers, type Parts } from "../fakes.js";

/** A leader with the learners 2 and 3, which shall get a vote. Learner 2 is down. */
function setUp() {
  const membership = new Membership({ records: new MemoryState() });
  for (const id of [2n, 3n]) {
    const member = { id, peerUrls: [`http://m${id}`], name: "", clientUrls: [], isLearner: true };
    membership.add(member, { replaces: 0n });
  }
  const options = { ...defaultTimers, memberId: 1n, learnersMax: 2, strictChanges: true };
  const decisions = new ChangeDecisions(options, { clock: nodeClock } as never);
  decisions.decideNext = async ({ change }: ChangeRequest) => {
    if (change.kind !== "promote" || change.id === 2n) throw storeError("LearnerNotReady");
    membership.promote(change.id);
    return "notLeader";
  };
  const core = { state: { membership }, raft: { state: { role: "leader" } } };
  const requests = { linearize: async () => {} };
  const deps = { core, decisions, requests, clock: nodeClock, logger: silentLogger };
  const plans = new LearnerPlans(options, deps as unknown as Parts);
  return { membership, decisions, plans };
}

test("a learner gets its vote although an earlier one is down", async () => {
  const { membership, plans } = setUp();
  for (let look = 0; look < 3; look++) {
    plans.look();
    await nextTurn();
  }
  expect(membership.member(3n)?.isLearner).toBe(false);
  expect([...membership.plans.keys()]).toEqual([2n]);
});

test("a leader with too many changes that wait looks again later", async () => {
  const { membership, decisions, plans } = setUp();
  const { promise: first, resolve: end } = Promise.withResolvers<void>();
  const waiting = Array.from({ length: 64 }, () => decisions.serialized(1_000, () => first));
  plans.look();
  end();
  await Promise.all(waiting);
  for (let look = 0; look < 3; look++) {
    plans.look();
    await nextTurn();
  }
  expect(membership.member(3n)?.isLearner).toBe(false);
});
