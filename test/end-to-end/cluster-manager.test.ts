/** If this fails, Pacemaker's survivor of two hosts stays without a quorum, or a forgotten --force-new-cluster acts. */
import { rm, writeFile } from "node:fs/promises";
import { expect, test } from "vitest";
import { TestProcess } from "../support/processes/child-process.js";
import { advertisedPeerUrl, clientUrl } from "../support/processes/cluster.js";
import { eventually } from "../support/processes/mixed-cluster.js";
import { ProcessCluster } from "../support/processes/process-cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";

test("a manager that writes the configuration anew forces the survivor of two at each failure", async () => {
  await using cluster = await ProcessCluster.prepare({ count: 2 });
  const [survivor, other] = [cluster.plan(0), cluster.plan(1)];
  const client = cluster.clientOf(survivor);
  const file = `${survivor.dataDir}.json`;
  const settings = {
    name: survivor.name,
    "data-dir": survivor.dataDir,
    "listen-client-urls": clientUrl(survivor),
    "advertise-client-urls": clientUrl(survivor),
    "listen-peer-urls": advertisedPeerUrl(survivor),
    "initial-advertise-peer-urls": advertisedPeerUrl(survivor),
    "initial-cluster": `${survivor.name}=${advertisedPeerUrl(survivor)}`,
    "force-new-cluster": true,
  };
  for (const failures of [0, 1, 2]) {
    await writeFile(file, JSON.stringify(settings));
    await using _server = new TestProcess(requireOurBinary().path, ["--config-file", file]);
    const { count } = await eventually("quorum", () => client.kv.get("joined/", { prefix: true }));
    expect(count).toBe(BigInt(failures));
    if (failures === 2) break;
    await eventually("addition", () => client.cluster.memberAdd([advertisedPeerUrl(other)]));
    await rm(other.dataDir, { recursive: true, force: true });
    cluster.startMember(requireOurBinary(), other, cluster.plans, ["--initial-cluster-state=existing"]);
    await cluster.healthy(1);
    await eventually("write", () => cluster.clientOf(other).kv.put(`joined/${failures}`, ""));
    await cluster.killAll();
  }
});
