/** kwok stands in for the kubelets: it reports that nodes are alive and that pods run, and removes pods that are deleted. */
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { parse } from "yaml";
import { TestProcess } from "../../../test/support/processes/child-process.js";
import { goModuleSources, goTool } from "../../../test/support/tools/go-tools.js";
import type { KubeApiServer } from "./api-server.js";

export interface KwokProgram {
  readonly path: string;
  /** Files that say what kwok does with a node or a pod. */
  readonly stages: readonly string[];
}

/** A line of its log. */
interface Failure {
  /** "namespace/name" */
  readonly pod?: string;
  readonly node?: string;
  readonly err: string;
}

const stageFolders = ["node/fast", "node/heartbeat-with-lease", "pod/fast"];

/** Needs `go`, and the Go module proxy the first time. */
export async function kwokProgram(): Promise<KwokProgram> {
  const path = await goTool("kwok");
  const sources = await goModuleSources("sigs.k8s.io/kwok", "kwok");
  const stages: string[] = [];
  for (const name of stageFolders) {
    const folder = join(sources, "kustomize/stage", name);
    const { resources } = parse(await readFile(join(folder, "kustomization.yaml"), "utf8"));
    stages.push(...(resources as readonly string[]).map((file) => join(folder, file)));
  }
  return { path, stages };
}

export class Kwok {
  /** Requests of kwok that failed, and that it was made to repeat. */
  reminders = 0;
  /** Rejects when the process has ended. */
  readonly ended: Promise<unknown>;
  private readonly process: TestProcess;

  constructor(
    { path, stages }: KwokProgram,
    private readonly server: KubeApiServer,
    kubeconfig: string,
  ) {
    // Without --server-address, it listens on no port. The addresses of pods are only text in their status.
    const args = [
      `--kubeconfig=${kubeconfig}`,
      "--manage-all-nodes",
      "--node-lease-duration-seconds=40",
      "--cidr=10.64.0.1/12",
      ...stages.map((file) => `--config=${file}`),
    ];
    // It would also read the user's own configuration.
    this.process = new TestProcess(path, args, { env: { KWOK_WORKDIR: dirname(kubeconfig) } });
    this.ended = new Promise((_, reject) => {
      const read = (line: string): boolean => {
        this.remindIfFailed(line).catch(reject);
        return false;
      };
      this.process.stderr.waitFor("a request to stop kwok", read).catch(reject);
    });
  }

  async stop(): Promise<void> {
    await this.process.kill();
  }

  /** Unlike a kubelet, kwok gives up if the store fails a request. It looks at the object again when that changes. */
  private async remindIfFailed(line: string): Promise<void> {
    if (!line.includes('"msg":"failed to apply stage"')) return;
    const { pod, node, err } = JSON.parse(line) as Failure;
    // It often deletes a pod twice.
    if (err.endsWith("not found")) return;
    const path = pod === undefined ? `nodes/${node}` : `namespaces/${pod.replace("/", "/pods/")}`;
    const annotations = { reminder: `${++this.reminders}` };
    await this.server.insist("PATCH", `/api/v1/${path}`, { metadata: { annotations } });
  }
}
