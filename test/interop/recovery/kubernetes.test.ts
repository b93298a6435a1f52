/** API servers of Kubernetes that outlive a recovery. If this fails, their informers keep objects that are lost. */
import { expect, test } from "vitest";
import { KubeApiServer, type KubeList } from "../../../cluster-test/scenarios/kubernetes/api-server.js";
import { Mirror } from "../../../cluster-test/scenarios/kubernetes/mirror.js";
import type { KubeObject } from "../../../cluster-test/scenarios/kubernetes/objects.js";
import { startProxy } from "../../client/breaking-proxy.js";
import { ProcessCluster } from "../../support/processes/process-cluster.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { kubernetesPrograms } from "../../support/tools/kubernetes.js";
import { leaveOut } from "../../support/vitest/leave-out.js";
import { cases } from "../../support/vitest/runs.js";
import { forcedStart, restore } from "./lost-writes.js";

const path = "/api/v1/namespaces/default/configmaps";
/** The server would write a lease every ten seconds, which would be one more lost write. */
const args = ["--feature-gates=APIServerIdentity=false"];

/** With this version, the server answers from its cache. */
async function cachedNames(server: KubeApiServer): Promise<readonly string[]> {
  const { body } = await server.insist("GET", `${path}?resourceVersion=0`);
  return (body as KubeList<KubeObject>).items.map(({ metadata }) => metadata.name);
}

const programs = await kubernetesPrograms();

if ("missing" in programs) leaveOut(["an informer drops lost objects"], programs.missing);
else
  test.for(
    cases(
      [{ recovery: forcedStart, writes: 1 }],
      [
        { recovery: forcedStart, writes: 20 },
        { recovery: restore, writes: 1 },
        { recovery: restore, writes: 20 },
      ],
    ),
  )("informers drop the $writes objects that $recovery.name loses", async ({ recovery, writes }) => {
    await using cluster = await ProcessCluster.start(requireOurBinary(), { count: recovery.members });
    using link = await startProxy(cluster.endpoint(0));
    const start = (endpoints: readonly string[]) =>
      KubeApiServer.start(programs.paths["kube-apiserver"], endpoints, { args });
    await using witness = await start(cluster.endpoints);
    await using unaware = await start([link.endpoint]);
    using stack = new DisposableStack();
    const watching = stack.adopt(new AbortController(), (controller) => controller.abort());
    const informer = new Mirror(witness, path, watching.signal);
    const create = async (name: string): Promise<void> => {
      await witness.create(path, { metadata: { name } });
      await informer.until(() => informer.objects.has(name));
    };
    await create("kept");
    await expect.poll(() => cachedNames(unaware)).toEqual(["kept"]);
    let lostVersion = 0;
    await recovery.lose(cluster, async () => {
      link.pause();
      for (let at = 0; at < writes; at++) await create(`lost-${at}`);
      lostVersion = Number(informer.objects.get(`lost-${writes - 1}`)!.metadata.resourceVersion);
    });
    link.resume();
    await create("later");
    expect([...informer.objects.keys()].sort()).toEqual(["kept", "later"]);

    // An informer that has seen the lost objects continues at the server that has not. Any event would make it keep them.
    expect(await unaware.watch(path, lostVersion, () => watching.abort(), watching.signal)).toBe("expired");
    for (const server of [witness, unaware]) expect(await cachedNames(server)).toEqual(["kept", "later"]);
  });
