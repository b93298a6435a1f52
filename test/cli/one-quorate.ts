import type { RealEtcd } from "../client/real-etcd.js";
import { ProcessCluster } from "../support/processes/process-cluster.js";
import { requireOurBinary } from "../support/processes/server-binary.js";

/** Starts one member of ours, for tests that run on etcd too. */
export async function startQuorate(flags: readonly string[] = []): Promise<RealEtcd> {
  const extraArgs = ["--bcrypt-cost=4", ...flags];
  const cluster = await ProcessCluster.start(requireOurBinary(), { count: 1, extraArgs });
  return { endpoint: cluster.endpoints[0]!, stop: () => cluster.destroy() };
}
