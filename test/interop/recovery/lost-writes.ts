/** The recoveries that lose writes, done as an operator does them. The clients of a test keep running meanwhile. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { run } from "../../support/made-once.js";
import { restoreFlagsOf } from "../../support/processes/cluster.js";
import type { ProcessCluster } from "../../support/processes/process-cluster.js";
import { repositoryRoot, requireOurBinary } from "../../support/processes/server-binary.js";

export interface Recovery {
  readonly name: string;
  /** The size of the cluster before it. */
  readonly members: number;
  /** Loses all that `write` writes. Afterwards, the first member is a healthy cluster by itself. */
  lose(cluster: ProcessCluster, write: () => Promise<unknown>): Promise<void>;
}

/** Runs a command of this checkout. Rejects if it fails. */
export const quorate = (...args: readonly string[]) =>
  run(join(repositoryRoot, "bin/quorate"), args, repositoryRoot);

export const restore: Recovery = {
  name: "a restore",
  members: 1,
  async lose(cluster, write) {
    const plan = cluster.plan(0);
    const file = `${plan.dataDir}.db`;
    await quorate("snapshot", "save", file, `--endpoints=${cluster.endpoint(0)}`, "--dial-timeout=10m");
    await write();
    await cluster.killAll();
    await rm(plan.dataDir, { recursive: true });
    const flags = restoreFlagsOf(plan).filter((flag) => !flag.startsWith("--bump-revision"));
    await quorate("snapshot", "restore", file, ...flags);
    cluster.startMember(requireOurBinary(), plan, [plan], []);
    await cluster.healthy(0);
  },
};

export const forcedStart: Recovery = {
  name: "a forced start",
  members: 3,
  async lose(cluster, write) {
    // The answer to a linearizable read shows that this member has all writes so far.
    await cluster.healthy(0);
    await cluster.stop(0);
    await Promise.all([cluster.healthy(1), cluster.healthy(2)]);
    await write();
    await cluster.killAll();
    cluster.restart(0, {}, ["--force-new-cluster"]);
    await cluster.healthy(0);
  },
};
