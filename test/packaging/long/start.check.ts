/** What the start of a member costs, beside etcd. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { planCluster, startMember } from "../../support/processes/cluster.js";
import { packageServer } from "../../support/processes/old-release.js";
import { cpuSeconds, residentBytes } from "../../support/processes/proc.js";
import { repositoryRoot, type ServerBinary } from "../../support/processes/server-binary.js";
import { median } from "../../support/statistics.js";
import { makeTempDir } from "../../support/temp-dir.js";
import { pinnedEtcdBinary } from "../../support/tools/go-tools.js";

const starts = 7;
const isReady = (line: string): boolean => line.includes("ready to serve client requests");

/** Starts an empty member, and reads the cost when it serves clients. */
async function startOnce(
  binary: ServerBinary,
): Promise<{ readonly cpuMs: number; readonly megabytes: number }> {
  const { members, directory } = await planCluster(1);
  const { process } = startMember(binary, members[0]!, { members, extraArgs: [] });
  try {
    await process.stderr.waitFor("a line that it is ready", isReady);
    return { cpuMs: cpuSeconds(process.pid) * 1000, megabytes: residentBytes(process.pid) / 1e6 };
  } finally {
    await process.kill();
    await directory.remove();
  }
}

test("an empty member from the archive starts within a second of CPU time", async () => {
  const etcd = await pinnedEtcdBinary();
  if ("missing" in etcd) throw new Error(etcd.missing);
  await using directory = await makeTempDir("start");
  const quorate = await packageServer(repositoryRoot, join(directory.path, "packages"));
  const costs = { quorate: [], etcd: [] } as Record<string, { cpuMs: number; megabytes: number }[]>;
  for (let at = 0; at < starts; at++)
    for (const [name, binary] of Object.entries({ quorate, etcd }))
      costs[name]!.push(await startOnce(binary));
  const middle = (name: string, value: "cpuMs" | "megabytes"): number =>
    Math.round(median(costs[name]!.map((cost) => cost[value])));
  for (const name of Object.keys(costs))
    console.log(`${name}: ${middle(name, "cpuMs")} ms of CPU time, ${middle(name, "megabytes")} MB`);
  expect(middle("quorate", "cpuMs")).toBeLessThan(1_000);
});
