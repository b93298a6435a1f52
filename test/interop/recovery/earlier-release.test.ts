/** If this fails, a member of an earlier release serves a restored store without its gap, or a rollback after a restore is impossible. */
import { rm } from "node:fs/promises";
import { expect, test } from "vitest";
import { restoreFlagsOf } from "../../support/processes/cluster.js";
import { buildRelease, findCommit } from "../../support/processes/old-release.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { lastRelease } from "../../support/releases.js";
import { leaveOut } from "../../support/vitest/leave-out.js";
import { quorate } from "./lost-writes.js";

const title = "the last release refuses a restored directory until its timeline has begun";
const old = findCommit(lastRelease.commit);

if ("missing" in old) leaveOut([title], old.missing);
else
  test(title, async () => {
    const earlier = await buildRelease(old.hash);
    await using cluster = await ProcessCluster.prepare({ count: 1 });
    const plan = cluster.plan(0);
    const file = `${plan.dataDir}.db`;
    const serve = async (binary = requireOurBinary()) => {
      const member = cluster.startMember(binary, plan, [plan], []);
      await member.healthy();
      const { revision } = (await cluster.clientOf(plan).kv.put("k", "")).header;
      await quorate("snapshot", "save", file, `--endpoints=${cluster.endpoint(0)}`, "--dial-timeout=10m");
      await cluster.stop(0);
      return revision;
    };
    await serve();
    await rm(plan.dataDir, { recursive: true });
    const flags = restoreFlagsOf(plan).filter((flag) => !flag.startsWith("--bump-revision"));
    await quorate("snapshot", "restore", file, ...flags);

    await expect(serve(earlier)).rejects.toThrow("start the version that wrote it");
    const begun = await serve();
    expect(await serve(earlier)).toBe(begun + 1n);
  });
