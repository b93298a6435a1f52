/** A backup of etcd moves a cluster to quorate, with its keys, its history and its leases. */
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { connect } from "../../../src/client/index.js";
import { deferred } from "../../support/cleanup.js";
import { run } from "../../support/fakes/fake-host.js";
import { run as runProgram } from "../../support/made-once.js";
import {
  clientEndpoint,
  planCluster,
  type RunningMember,
  startMember,
} from "../../support/processes/cluster.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { etcdBinary, findProgram, requireOurBinary } from "../../support/processes/server-binary.js";
import { goTool, pinnedEtcdBinary } from "../../support/tools/go-tools.js";
import { leaveOut } from "../../support/vitest/leave-out.js";
import { isLongRun } from "../../support/vitest/runs.js";
import { addUsers, contentOf, expectUsers, fill, root } from "./moved-content.js";

async function succeed(...args: readonly string[]): Promise<string> {
  const { exitCode, out, error } = await run(args, { program: "quorate" });
  expect([exitCode, error.split("\n").filter((line) => line.startsWith("Error"))]).toEqual([0, []]);
  return out.toString();
}

const sources = {
  "of the pinned release": pinnedEtcdBinary,
  ...(isLongRun && { "of etcd in PATH": async () => etcdBinary() }),
};
const titleOf = (source: string): string =>
  `a snapshot ${source} becomes three members with the same content`;

describe("a backup of an etcd cluster", () => {
  if (findProgram("go") === undefined || findProgram("etcd") === undefined) {
    leaveOut(Object.keys(sources).map(titleOf), "go or etcd is not in PATH");
    return;
  }
  for (const [source, find] of Object.entries(sources)) {
    test(titleOf(source), async () => {
      const etcd = await find();
      if ("missing" in etcd) throw new Error(etcd.missing);
      await using old = await ProcessCluster.start(etcd, { count: 1 });
      await using target = await planCluster(3);
      const file = join(target.directory.path, "backup.db");
      await using client = connect({ endpoints: old.endpoints });
      const running: RunningMember[] = [];
      await using _running = deferred(() => Promise.all(running.map((member) => member.process.kill())));
      await fill(client);
      const before = await contentOf(client);
      await addUsers(await goTool("etcdctl"), old.endpoints[0]!);
      const at = ["--endpoints", old.endpoints[0]!, "--user", "root:secret", "--dial-timeout=5m"];
      await succeed("snapshot", "save", file, ...at);
      const status = await succeed("snapshot", "status", file, "-w", "json");
      const etcdutl = await goTool("etcdutl");
      expect(status.trim()).toBe(await runProgram(etcdutl, ["snapshot", "status", file, "-w", "json"], "."));
      const peers = target.members.map(({ name, peerPort }) => `${name}=http://127.0.0.1:${peerPort}`).join();
      for (const { name, dataDir, peerPort } of target.members) {
        const own = [
          "--bump-revision=0",
          "--name",
          name,
          "--data-dir",
          dataDir,
          `--initial-advertise-peer-urls=http://127.0.0.1:${peerPort}`,
        ];
        // The members start with the usual flags, which have no token.
        const token = "--initial-cluster-token=restored";
        await succeed("snapshot", "restore", file, ...own, "--initial-cluster", peers, token);
      }
      for (const member of target.members) {
        running.push(startMember(requireOurBinary(), member, { members: target.members, extraArgs: [] }));
      }
      await Promise.all(running.map((member) => member.healthy()));
      for (const member of target.members) {
        await using moved = connect({ endpoints: [clientEndpoint(member)], auth: root });
        expect(await contentOf(moved)).toEqual(before);
        await expectUsers(clientEndpoint(member));
      }
      await using moved = connect({ endpoints: target.members.map(clientEndpoint), auth: root });
      const { header } = await moved.kv.put("goes on", "yes");
      expect(header!.revision).toBe(before.revision + 1n);
    });
  }
});
