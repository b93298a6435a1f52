/** A backup of ours moves a cluster to etcd, with its keys, its history and its leases. */
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { connect } from "../../../src/client/index.js";
import { run } from "../../support/made-once.js";
import { clientEndpoint, planCluster, startMember } from "../../support/processes/cluster.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { findProgram, requireOurBinary } from "../../support/processes/server-binary.js";
import { goTool, pinnedEtcdBinary } from "../../support/tools/go-tools.js";
import { leaveOut } from "../../support/vitest/leave-out.js";
import { addUsers, contentOf, expectUsers, fill, root } from "./moved-content.js";

const title = "etcdctl saves it, etcdutl accepts and restores it, and etcd goes on from it";

describe("a backup of a quorate cluster", () => {
  const debian = findProgram("etcdctl");
  if (findProgram("go") === undefined || debian === undefined) {
    leaveOut([title], "go or etcdctl is not in PATH");
    return;
  }
  test(title, async () => {
    const etcd = await pinnedEtcdBinary();
    if ("missing" in etcd) throw new Error(etcd.missing);
    const etcdutl = await goTool("etcdutl");
    await using ours = await ProcessCluster.start(requireOurBinary(), { count: 1 });
    await using target = await planCluster(1);
    const [member] = target.members;
    const here = target.directory.path;
    await using client = connect({ endpoints: ours.endpoints });
    await using moved = connect({ endpoints: [clientEndpoint(member!)], auth: root });
    await fill(client);
    const before = await contentOf(client);
    await addUsers(await goTool("etcdctl"), ours.endpoints[0]!);
    for (const etcdctl of [debian, await goTool("etcdctl")]) {
      const file = join(here, `${before.revision}.db`);
      const source = ["--endpoints", ours.endpoints[0]!, "--user", "root:secret"];
      await run(etcdctl, [...source, "snapshot", "save", file], here);
      const status = JSON.parse(await run(etcdutl, ["snapshot", "status", file, "-w", "json"], here));
      expect(status).toMatchObject({ revision: Number(before.revision), totalKey: before.pairs.length });
    }
    const peer = `http://127.0.0.1:${member!.peerPort}`;
    const place = ["--data-dir", member!.dataDir, "--name", member!.name];
    const cluster = ["--initial-cluster", `${member!.name}=${peer}`, "--initial-advertise-peer-urls", peer];
    const file = join(here, `${before.revision}.db`);
    await run(etcdutl, ["snapshot", "restore", file, ...place, ...cluster], here);
    await using running = startMember(etcd, member!, { members: target.members, extraArgs: [] });
    await running.healthy();
    expect(await contentOf(moved)).toEqual(before);
    await expectUsers(clientEndpoint(member!));
    // etcd changes pages that we wrote.
    await moved.kv.delete("", { prefix: true });
    await moved.kv.compact(before.revision + 1n, { physical: true });
    expect((await moved.kv.get("", { prefix: true })).count).toBe(0n);
  });
});
