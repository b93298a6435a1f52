/** The real API server, and the real controllers that the chart's objects need. */
import { dirname } from "node:path";
import { KubeApiServer } from "../../../cluster-test/kubernetes/api-server.js";
import { TestProcess } from "../../support/child-process.js";
import { startCluster } from "../../support/cluster.js";
import { requireOurBinary } from "../../support/server-binary.js";
import { condaTool } from "../../tools/conda.js";
import { nodeAddress } from "./isolate.js";

export interface ControlPlane {
  readonly server: KubeApiServer;
  readonly kubeconfig: string;
  stop(): Promise<void>;
}

export async function startControlPlane(): Promise<ControlPlane> {
  const store = await startCluster(requireOurBinary(), 1, { extraArgs: [], withTls: false });
  const server = await KubeApiServer.start(await condaTool("kube-apiserver"), store.endpoints, {
    // No pod here needs a token.
    args: [`--advertise-address=${nodeAddress}`, "--disable-admission-plugins=ServiceAccount"],
  });
  const kubeconfig = await server.writeKubeconfig();
  const controllers = new TestProcess(await condaTool("kube-controller-manager"), [
    `--kubeconfig=${kubeconfig}`,
    "--controllers=statefulset,endpoint,disruption,job",
    "--secure-port=0",
    "--leader-elect=false",
    `--flex-volume-plugin-dir=${dirname(kubeconfig)}/volume-plugins`,
  ]);
  const stop = async (): Promise<void> => {
    await controllers.kill();
    await server.stop();
    await store.destroy();
  };
  return { server, kubeconfig, stop };
}
