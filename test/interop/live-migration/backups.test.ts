/** If this fails, `backup verify` rejects the intact backups of a cluster that an etcd member has joined. */
import { readdir } from "node:fs/promises";
import { expect, test } from "vitest";
import { run } from "../../support/fakes/fake-host.js";
import type { MemberPlan } from "../../support/processes/cluster.js";
import { addLearner, eventually, peerHash, startMixed } from "../../support/processes/mixed-cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { etcdOf } from "../../support/tools/go-tools.js";
import { tempPathForTest } from "../../support/vitest/fixtures.js";
import { leaveOut } from "../../support/vitest/leave-out.js";

const etcd = await etcdOf("3.7");
const title =
  "backups are verified after an etcd member has joined between a forced start and the first write";

if ("missing" in etcd) leaveOut([title], "go is not in PATH");
else
  test(title, async ({ onTestFinished }) => {
    const [before, after] = [await tempPathForTest("backups"), await tempPathForTest("backups")];
    const cluster = await startMixed(requireOurBinary(), 1, 2);
    onTestFinished(() => cluster.destroy());
    const [ours, theirs] = cluster.plans as [MemberPlan, MemberPlan];
    const restart = async (...flags: string[]): Promise<void> => {
      await cluster.running.get(ours)!.stop();
      await cluster.startMember(requireOurBinary(), ours, [ours], flags).healthy();
    };
    const { kv } = cluster.clientOf(ours);
    await kv.put("key", "before the gap");
    await restart("--force-new-cluster", `--backup-dir=${before}`);
    await expect.poll(() => readdir(before)).toContainEqual(expect.stringMatching(/\.db$/));
    await addLearner(cluster, etcd, theirs, ours);
    const { header } = await kv.get("key");
    await eventually("the data at etcd", () => peerHash(theirs, Number(header!.revision)));
    const revision = Number((await kv.put("key", "after the gap")).header!.revision);

    // A start records a hash. The first directory has the join in its log, and the second one in its snapshot.
    for (const directory of [before, after]) {
      await restart(`--backup-dir=${directory}`);
      const verify = async (): Promise<string> => {
        const { out, error } = await run(["backup", "verify", directory, "-w", "json"], {
          program: "quorate",
        });
        return `${out}${error}`;
      };
      await expect.poll(verify).toMatch(new RegExp(`(?:"hashRevision":|at revision )${revision}`));
      expect(await verify()).toContain(`"hashRevision":${revision}`);
    }
  });
