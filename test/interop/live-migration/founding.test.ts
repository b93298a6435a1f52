/** A new cluster of both programs. If this fails, its members disagree from the first entry on, or nobody learns why one ended. */
import { afterEach, expect, test } from "vitest";
import { get, put } from "../../../src/client/index.js";
import { advertisedPeerUrl, type MemberPlan } from "../../support/processes/cluster.js";
import { lateElectionFlags } from "../../support/processes/etcd-flags.js";
import { eventually, peerHash, prepareMixed, startMixed } from "../../support/processes/mixed-cluster.js";
import type { ProcessCluster } from "../../support/processes/process-cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { etcdOf } from "../../support/tools/go-tools.js";
import { leaveOut } from "../../support/vitest/leave-out.js";

const [older, etcd] = [await etcdOf("3.5"), await etcdOf("3.7")];
let cluster: ProcessCluster;
const titles = {
  founded: "a new cluster of our members and etcd members works, with equal data",
  voter: "an etcd member that is added with a vote to a lone member of ours gets all data",
  refused: "while an initial member is missing, our member refuses the same transactions as etcd 3.7",
  tooOld: "an etcd member that comes late to a new cluster and is too old for it is named, with what helps",
};

if ("missing" in older || "missing" in etcd) leaveOut(Object.values(titles), "go is not in PATH");
else {
  afterEach(() => cluster.destroy());

  /** Writes through the etcd member, and compares the data. */
  async function expectEqualData(ours: MemberPlan, theirs: MemberPlan): Promise<void> {
    const { header } = await cluster.clientOf(theirs).kv.put("key", "by etcd");
    const revision = Number(header!.revision);
    expect(await peerHash(ours, revision)).toEqual(await peerHash(theirs, revision));
  }

  test.each([
    ["ours", lateElectionFlags, []],
    ["the etcd member", [], lateElectionFlags],
  ])(`${titles.founded}, if %s leads first`, async (_title, theirFlags, ourFlags) => {
    cluster = await prepareMixed(2);
    const members = cluster.plans;
    const [ours, theirs] = members as [MemberPlan, MemberPlan];
    const running = [
      cluster.startMember(requireOurBinary(), ours, members, ourFlags),
      cluster.startMember(etcd, theirs, members, theirFlags),
    ];
    await Promise.all(running.map((member) => member.healthy()));
    await expectEqualData(ours, theirs);
  });

  test(titles.voter, async () => {
    cluster = await startMixed(requireOurBinary(), 1, 2);
    const [ours, theirs] = cluster.plans as [MemberPlan, MemberPlan];
    const client = cluster.clientOf(ours);
    await client.kv.put("before", "value");
    await client.cluster.memberAdd([advertisedPeerUrl(theirs)]);
    // It is in the log of our member, which cannot commit it alone any more. As with etcd, its caller may not wait so long.
    const asked = client.kv.put("meanwhile", "value").catch(() => {});
    await cluster.startMember(etcd, theirs, cluster.plans, ["--initial-cluster-state", "existing"]).healthy();
    await asked;
    for (const key of ["before", "meanwhile"])
      expect((await cluster.clientOf(theirs).kv.get(key)).kvs[0]!.value.toString()).toBe("value");
    await expectEqualData(ours, theirs);
  });

  test(titles.refused, async () => {
    cluster = await prepareMixed(3);
    const members = cluster.plans;
    const [ours, theirs] = members as [MemberPlan, MemberPlan];
    const running = cluster.startMember(requireOurBinary(), ours, members, lateElectionFlags);
    await cluster.startMember(etcd, theirs, members, []).healthy();
    await eventually("cluster version", async () =>
      expect((await running.get("/version")).body).toContain('"etcdcluster":"3.0.0"'),
    );
    for (const member of [theirs, ours]) {
      const txn = cluster.clientOf(member).txn();
      const refused = txn.then(put("never", ""), get("key", { revision: 1_000 })).commit();
      await expect(refused).rejects.toThrow("future revision");
    }
    await expectEqualData(ours, theirs);
  });

  test(titles.tooOld, async () => {
    cluster = await prepareMixed(3);
    const members = cluster.plans;
    const [late, ...initialMembers] = members as [MemberPlan, ...MemberPlan[]];
    const [one] = initialMembers.map((member) =>
      cluster.startMember(requireOurBinary(), member, members, []),
    );
    await eventually("cluster version", async () =>
      expect((await one!.get("/version")).body).toContain('"etcdcluster":"3.7.0"'),
    );
    const named = one!.process.stderr.waitFor("the advice", (line) => line.includes("too old for"));
    await cluster.startMember(older, late, members, []).process.exited;
    expect(await named).toContain("--cluster-version-max=3.5");
  });
}
