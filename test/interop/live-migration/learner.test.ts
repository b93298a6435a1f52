/** Our server in a cluster of etcd members. If this fails, nobody can move a running cluster without a stop. */
import { beforeAll, describe, expect, test } from "vitest";
import type { QuorateClient } from "../../../src/client/index.js";
import type { MemberPlan } from "../../support/processes/cluster.js";
import { addLearner, eventually, peerHash, startMixed } from "../../support/processes/mixed-cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { pinnedEtcdBinary } from "../../support/tools/go-tools.js";
import { forAllTests } from "../../support/vitest/fixtures.js";
import { leaveOut } from "../../support/vitest/leave-out.js";

const etcd = await pinnedEtcdBinary();

describe("a learner that joins an etcd cluster with the flags that etcd itself would get", () => {
  if ("missing" in etcd) {
    leaveOut(["has the hash of the others at each revision"], etcd.missing);
    return;
  }
  const ours = requireOurBinary();
  let old: MemberPlan;
  let learner: MemberPlan;
  let client: QuorateClient;

  const cluster = forAllTests(() => startMixed(etcd, 1, 2), "destroy");
  beforeAll(async () => {
    [old, learner] = cluster.plans as [MemberPlan, MemberPlan];
    client = cluster.clientOf(old);
    await write(0);
    await client.kv.compact(8);
    await addLearner(cluster, ours, learner, old);
  });

  async function write(round: number): Promise<void> {
    for (let at = 0; at < 10; at++) await client.kv.put(`key ${at % 4}`, `value ${round} ${at}`);
    await client.kv.delete("key 1");
    await client.leases.grant(600, { id: BigInt(round + 1) });
    await client.kv.put("leased", "value", { lease: BigInt(round + 1) });
  }

  /** From the compacted revision to the newest one. */
  async function expectEqualHashes(from: number): Promise<void> {
    const { header } = await client.kv.get("key 0");
    for (let revision = from; revision <= Number(header!.revision); revision++) {
      // A compaction makes its hash a moment after it was decided.
      await eventually(`equal hash at revision ${revision}`, async () =>
        expect(await peerHash(learner, revision)).toEqual(await peerHash(old, revision)),
      );
    }
  }

  test("has the hash of the others at each revision, also of those before it came", async () => {
    await expectEqualHashes(8);
    await write(1);
    await client.kv.compact(15);
    await expectEqualHashes(15);
  });

  test("shows its name and client URL in the list of members of etcd", async () => {
    await eventually("name", async () => {
      const { members } = await client.cluster.memberList();
      expect(members.find(({ isLearner }) => isLearner)).toMatchObject({
        name: learner.name,
        clientUrls: [`http://127.0.0.1:${learner.clientPort}`],
      });
    });
  });

  test("follows again after its process was killed", async () => {
    await cluster.running.get(learner)!.process.kill();
    await write(2);
    cluster.startMember(ours, learner, [old, learner], ["--initial-cluster-state", "existing"]);
    // A member that starts again has lost the hash that the compaction at 15 made, as in etcd.
    await expectEqualHashes(16);
  });
});
