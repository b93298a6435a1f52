/** If this fails, a member whose heap is full of users or leases dies of each snapshot that it gets, and never catches up. */
import { expect, onTestFinished, test } from "vitest";
import { User } from "../../cluster-test/scenarios/greedy/users.js";
import * as pb from "../../src/gen/etcdserver.js";
import { TestProcess } from "../support/processes/child-process.js";
import { advertisedPeerUrl, clientEndpoint, memberArgs, planCluster } from "../support/processes/cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";
import { logMessage, savesSnapshotAfter } from "../support/processes/server-log.js";

const usersMax = 1_000;

async function addUsersUntilRefused(root: User): Promise<void> {
  const role = "r".repeat(100_000);
  await root.call(pb.AuthDefinition, "roleAdd", { name: role });
  for (let at = 0; at < usersMax; at++) {
    await root.call(pb.AuthDefinition, "userAdd", { name: `u${at}`, options: { noPassword: true } });
    await root.call(pb.AuthDefinition, "userGrantRole", { user: `u${at}`, role });
  }
}

test("a member whose heap is full of users replaces its store by a snapshot", async () => {
  const binary = requireOurBinary();
  const { members, directory } = await planCluster(2);
  const started: TestProcess[] = [];
  onTestFinished(async () => {
    await Promise.all(started.map((process) => process.kill()));
    await directory.remove();
  });
  const start = async (at: number, state: string, awaited: string): Promise<TestProcess> => {
    const args = [
      ...memberArgs(binary, members[at]!, members.slice(0, at + 1)),
      ...[`--initial-cluster-state=${state}`, "--election-timeout=50000", "--strict-reconfig-check=false"],
    ];
    const process = new TestProcess(binary.path, args, { env: { NODE_OPTIONS: "--max-old-space-size=64" } });
    started.push(process);
    await process.stderr.waitFor(awaited, (line) => logMessage(line) === awaited);
    return process;
  };
  const leader = await start(0, "new", "ready to serve client requests");
  const root = await User.connect(clientEndpoint(members[0]!));
  onTestFinished(() => root.close());
  await expect(addUsersUntilRefused(root)).rejects.toThrow("nearly full");
  const peerURLs = [advertisedPeerUrl(members[1]!)];
  await root.call(pb.ClusterDefinition, "memberAdd", { peerURLs, isLearner: true });
  await (await start(1, "existing", "applied snapshot")).kill();
  const { raftIndex } = await root.call(pb.MaintenanceDefinition, "status", {});
  // The leader keeps 8 MiB of its log.
  const isLongAfter = savesSnapshotAfter(Number(raftIndex) + 15);
  const writeMib = () => root.call(pb.KVDefinition, "deleteRange", { key: new Uint8Array(2 ** 20) });
  for (let at = 0; at < 30; at++) await writeMib();
  await leader.stderr.waitFor("a log compaction", isLongAfter);
  await start(1, "existing", "applied snapshot");
});
