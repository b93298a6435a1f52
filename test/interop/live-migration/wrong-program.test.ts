/** etcd and quorate share their name, their flags and the format of the log. The wrong one must not write as the member that has the data. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import type { MemberPlan } from "../../support/processes/cluster.js";
import { startMixed } from "../../support/processes/mixed-cluster.js";
import type { ProcessCluster } from "../../support/processes/process-cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { etcdOf } from "../../support/tools/go-tools.js";
import { leaveOut } from "../../support/vitest/leave-out.js";

const etcd = await etcdOf("3.7");
const titles = {
  kept: "an etcd that is started in the data directory of a quorate member ends, and the data stay",
  older: "a member names what etcd has left in a directory without that guard, and has its data without it",
};
let cluster: ProcessCluster;

if ("missing" in etcd) leaveOut(Object.values(titles), etcd.missing);
else {
  const ours = requireOurBinary();
  afterEach(() => cluster.destroy());

  /** A member that has stopped, with one key. */
  const stopped = async () => {
    cluster = await startMixed(ours, 1, 1);
    const [member] = cluster.plans;
    await cluster.clientOf(member!).kv.put("key", "value");
    await cluster.running.get(member!)!.stop();
    return { member: member!, snap: join(member!.dataDir, "member", "snap") };
  };
  const start = (binary: typeof ours, member: MemberPlan) =>
    cluster.startMember(binary, member, cluster.plans, []);
  const keyOf = async (member: MemberPlan) =>
    (await cluster.clientOf(member).kv.get("key")).kvs[0]?.value.toString();

  test(titles.kept, async () => {
    const { member, snap } = await stopped();
    const { process } = start(etcd, member);
    expect((await process.exited).code).toBe(1);
    expect(process.stderr.text).toContain(snap);
    await start(ours, member).healthy();
    expect(await keyOf(member)).toBe("value");
  });

  test(titles.older, async () => {
    const { member, snap } = await stopped();
    await rm(snap);
    const theirs = start(etcd, member);
    await theirs.healthy();
    await theirs.stop();
    const refused = start(ours, member).process;
    expect((await refused.exited).code).toBe(1);
    expect(refused.stderr.text).toContain(`move ${snap} away`);
    await rm(snap, { recursive: true });
    await start(ours, member).healthy();
    expect(await keyOf(member)).toBe("value");
  });
}
