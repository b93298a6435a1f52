/** An etcd member in a cluster of ours. If this fails, there is no way back from quorate without a stop. */
import { afterEach, beforeAll, describe, expect, test } from "vitest";
import type { QuorateClient } from "../../../src/client/index.js";
import type { MemberPlan } from "../../support/processes/cluster.js";
import { addLearner, eventually, peerHash, startMixed } from "../../support/processes/mixed-cluster.js";
import { findProgram, requireOurBinary } from "../../support/processes/server-binary.js";
import { etcdOf } from "../../support/tools/go-tools.js";
import { forAllTests } from "../../support/vitest/fixtures.js";
import { leaveOut } from "../../support/vitest/leave-out.js";

describe.each(["3.5", "3.7"] as const)(
  "an etcd member of release %s that joins a cluster of ours",
  (release) => {
    if (findProgram("go") === undefined) {
      leaveOut(["takes over from it"], "go is not in PATH");
      return;
    }
    let old: MemberPlan;
    let joining: MemberPlan;
    let client: QuorateClient;
    const limited = { prefix: "b/" };

    // An etcd member joins no cluster that works at a higher version than its own.
    const cluster = forAllTests(
      () => startMixed(requireOurBinary(), 1, 2, [`--cluster-version-max=${release}`]),
      "destroy",
    );
    beforeAll(async () => {
      [old, joining] = cluster.plans as [MemberPlan, MemberPlan];
      client = cluster.clientOf(old);
      // etcd would end on this entry, and raise the time to live of the lease.
      await client.limits.set(limited, { keys: 5 });
      await client.leases.grant(1, { id: 7n });
      for (let at = 0; at < 20; at++) await client.kv.put(`a/${at % 3}`, `value ${at}`);
    });
    afterEach(() => cluster.expectAllRun());

    async function expectEqualHashes(): Promise<void> {
      const revision = Number((await client.kv.get("a/0")).header!.revision);
      expect(await peerHash(joining, revision)).toEqual(await peerHash(old, revision));
    }

    test("waits while there are usage limits, which etcd does not have", async () => {
      const { process } = cluster.running.get(old)!;
      const waits = process.stderr.waitFor("the reason", (line) => line.includes("an etcd member waits"));
      const etcd = await etcdOf(release);
      if ("missing" in etcd) throw new Error(etcd.missing);
      await addLearner(cluster, etcd, joining, old);
      expect(await waits).toContain("usage limits");
    });

    test("gets the data when the limits are gone, and has the same hash", async () => {
      await client.limits.remove(limited);
      await expectEqualHashes();
    });

    test("gets a vote and the lead, and is a cluster of its own when our member has left", async () => {
      const added = await eventually("vote for the learner", async () => {
        const { members } = await client.cluster.memberList();
        const learner = members.find(({ isLearner }) => isLearner)!.ID;
        await client.cluster.memberPromote(learner);
        return learner;
      });
      await expect(client.limits.set(limited, { keys: 5 })).rejects.toThrow(`etcd runs on ${joining.name}`);
      await eventually("change of the leader", () => client.maintenance.moveLeader(added));
      const { header } = await client.kv.put("a/0", "by etcd");
      await expectEqualHashes();
      const at = cluster.clientOf(joining);
      await at.cluster.memberRemove(header!.memberId);
      await cluster.running.get(old)!.process.exited;
      cluster.running.delete(old);
      expect((await at.kv.get("a/0")).kvs[0]!.value.toString()).toBe("by etcd");
    });
  },
);
