/** One more member joins as a learner, gets a vote, and is removed again. */

import { rm } from "node:fs/promises";
import { setTimeout as delay } from "node:timers/promises";
import type { QuorateClient } from "../../../src/client/index.js";
import type { Member } from "../../../src/gen/etcdserver.js";
import { patienceMs } from "../../../test/support/patience.js";
import type { TestProcess } from "../../../test/support/processes/child-process.js";
import { advertisedPeerUrl, type MemberPlan } from "../../../test/support/processes/cluster.js";
import { callMs, unlessRefused } from "./calls.js";
import type { FaultKind, Field } from "./kind.js";

const retryMs = 200;

export const oneMoreMember: FaultKind = {
  name: "one-more-member",
  withEtcd: true,
  isRare: true,
  draw: () => ({}),
  async begin(_, field) {
    const { tls } = field.cluster.plan(0);
    const plan = { ...(await field.environment.planGuest()), ...(tls && { tls }) };
    const process = await join(plan, field);
    return async () => {
      if (!process.running) throw new Error(`${plan.name} ended by itself:\n${process.stderr.tail(20)}`);
      await repeat("removed", plan, field, async ({ cluster }, present) => {
        if (present === undefined) return true;
        await cluster.memberRemove(present.ID, { timeoutMs: callMs });
        return false;
      });
      await process.kill();
      await rm(plan.dataDir, { recursive: true });
    };
  },
};

async function join(plan: MemberPlan, field: Field): Promise<TestProcess> {
  let process: TestProcess | undefined;
  await repeat("added with a vote", plan, field, async ({ cluster }, present, all) => {
    if (present === undefined) {
      await cluster.memberAdd([advertisedPeerUrl(plan)], { learner: true, timeoutMs: callMs });
      return false;
    }
    if (!present.isLearner) return true;
    // It ends if no other member answers at its start, or if the list changes then: another member may just be rebuilt.
    if (process?.running !== true)
      process = field.cluster.startGuest(
        plan,
        all.flatMap(({ peerURLs }) => peerURLs),
      );
    // Refused until it has caught up.
    await cluster.memberPromote(present.ID, { timeoutMs: callMs });
    return false;
  });
  return process!;
}

/** Repeats `step`, which gets the member as the cluster knows it, until it returns true. */
async function repeat(
  what: string,
  plan: MemberPlan,
  { cluster }: Field,
  step: (client: QuorateClient, present: Member | undefined, all: readonly Member[]) => Promise<boolean>,
): Promise<void> {
  await using client = cluster.connect();
  const deadline = performance.now() + patienceMs;
  const attempt = async (): Promise<boolean> => {
    const { members } = await client.cluster.memberList({ timeoutMs: callMs });
    const url = advertisedPeerUrl(plan);
    return step(
      client,
      members.find(({ peerURLs }) => peerURLs.includes(url)),
      members,
    );
  };
  let refusal: unknown;
  const noteRefusal = (error: unknown): never => {
    refusal = error;
    throw error;
  };
  while ((await unlessRefused(() => attempt().catch(noteRefusal))) !== true) {
    if (performance.now() > deadline) throw new Error(`${plan.name} could not be ${what}: ${refusal}`);
    await delay(retryMs);
  }
}
