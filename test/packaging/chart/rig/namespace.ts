/** One test's namespace in the Kubernetes of cluster.sh, with its pods and volumes. */
import { randomUUID } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { succeed } from "../../project.js";

const clusterDirectory = process.env.QUORATE_CLUSTER;
// Elsewhere, kubectl and Helm would change the developer's own cluster.
if (clusterDirectory === undefined) throw new Error("run these tests with: npm run chart-test");

/** Where pods reach a server of the test. */
export const hostAddress = process.env.GATEWAY!;
const apiProxy = "http://127.0.0.1:8001";
const volumesPerTest = 5;

export interface Pod {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly deletionTimestamp?: string;
  };
  readonly spec: { readonly nodeName?: string };
  readonly status: {
    readonly podIP?: string;
    readonly containerStatuses?: readonly [
      {
        readonly containerID?: string;
        readonly started: boolean;
        readonly ready: boolean;
        readonly restartCount: number;
      },
    ];
  };
}

export const containerOf = (pod: Pod) => pod.status.containerStatuses?.[0];

export class Namespace {
  readonly name = `test-${randomUUID().slice(0, 8)}`;
  readonly directory = join(clusterDirectory!, this.name);
  private readonly restarted = new Set<string>();

  /** It enforces the restricted pod security standard, and is deleted at the end of the test. */
  static async create(): Promise<Namespace> {
    const namespace = new Namespace();
    const { name, directory } = namespace;
    mkdirSync(directory);
    const config = JSON.parse(readFileSync(process.env.KUBECONFIG!, "utf8"));
    config.contexts[0].context.namespace = name;
    namespace.writeFile("kubeconfig", JSON.stringify(config));
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    const disks = Array.from({ length: volumesPerTest }, () => makeDisk(`disk-${randomUUID()}`));
    await namespace.apply({ kind: "Namespace", metadata: { name, labels } }, ...disks);
    onTestFinished(({ task }) => namespace.delete(task.result?.state === "fail"));
    return namespace;
  }

  /** Runs a command in `directory`, with this namespace as the default. Rejects if it fails. */
  run(...command: readonly string[]): Promise<string> {
    // It leaves the urgent cgroup of the writers.
    const unhurried = ["sh", "-ec", 'echo $$ >/sys/fs/cgroup/cpu/cgroup.procs; exec "$@"', "sh"] as const;
    return succeed(
      this.directory,
      ...unhurried,
      "env",
      `KUBECONFIG=${this.directory}/kubeconfig`,
      ...command,
    );
  }

  writeFile(name: string, content: string): string {
    const path = join(this.directory, name);
    writeFileSync(path, content, { mode: 0o600 });
    return path;
  }

  async get<T>(path: string, group = "api/v1"): Promise<T> {
    const url = `${apiProxy}/${group}/namespaces/${this.name}/${path}`;
    const response = await fetch(url);
    if (!response.ok) throw new Error(`${url}: ${await response.text()}`);
    return (await response.json()) as T;
  }

  /** Those of the members, by name. */
  async pods(): Promise<readonly Pod[]> {
    const { items } = await this.get<{ items: Pod[] }>("pods?labelSelector=app=quorate");
    for (const pod of items) if (containerOf(pod)?.restartCount) this.restarted.add(pod.metadata.name);
    return items;
  }

  setSecret(name: string, stringData: Readonly<Record<string, string>>): Promise<void> {
    return this.apply({ kind: "Secret", metadata: { name }, stringData });
  }

  /** Creates a ReadWriteMany claim, and returns its folder. Like NFS, a hostPath ignores fsGroup. */
  async createSharedClaim(name: string): Promise<string> {
    const volumeName = `${this.name}-${name}`;
    const path = volumeFolder(volumeName);
    await this.run("mkdir", "--mode=777", path);
    const size = { storage: "1Gi" };
    const shared = { storageClassName: "shared", accessModes: ["ReadWriteMany"] };
    await this.apply(
      {
        kind: "PersistentVolume",
        metadata: { name: volumeName },
        spec: { ...shared, capacity: size, hostPath: { path } },
      },
      {
        kind: "PersistentVolumeClaim",
        metadata: { name },
        spec: { ...shared, volumeName, resources: { requests: size } },
      },
    );
    return path;
  }

  async folderOf(claim: string): Promise<string> {
    const { spec } = await this.get<{ spec: { volumeName: string } }>(`persistentvolumeclaims/${claim}`);
    return volumeFolder(spec.volumeName);
  }

  private async apply(...objects: readonly object[]): Promise<void> {
    const text = objects.map((object) => JSON.stringify({ apiVersion: "v1", ...object })).join("\n");
    await this.run(
      "kubectl",
      "apply",
      "--server-side",
      "--validate=false",
      "-f",
      this.writeFile("objects.json", text),
    );
  }

  private async delete(hasFailed: boolean): Promise<void> {
    await this.pods();
    if (hasFailed || this.restarted.size > 0) {
      const report = "kubectl get pods -o wide; kubectl events; kubectl logs -l app --prefix --tail=100";
      console.log(await this.run("sh", "-c", report).catch(String));
    }
    await this.run("kubectl", "delete", "namespace", this.name, "--wait=false");
    expect([...this.restarted], "a member waits, and does not exit").toEqual([]);
  }
}

/** Stops the processes of a pod at once, as a failure of its node does. Its kubelet can still kill them. */
export function freeze(pod: Pod): void {
  const container = containerOf(pod)!.containerID!.replace("containerd://", "");
  const group = `/sys/fs/cgroup/pids/${pod.spec.nodeName}/kubepods/burstable/pod${pod.metadata.uid}/${container}`;
  for (const pid of readFileSync(`${group}/cgroup.procs`, "utf8").match(/[1-9]\d*/g)!)
    process.kill(Number(pid), "SIGSTOP");
}

function volumeFolder(name: string): string {
  return join(clusterDirectory!, "volumes", name);
}

/** A volume that fits any node and gets fsGroup, like a network disk. Its size is not enforced. */
function makeDisk(name: string): object {
  const path = volumeFolder(name);
  mkdirSync(join(path, "lost+found"), { recursive: true, mode: 0o700 });
  const anyNode = { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "Exists" }] };
  const spec = {
    storageClassName: "disks",
    capacity: { storage: "8Gi" },
    accessModes: ["ReadWriteOnce"],
    local: { path },
    nodeAffinity: { required: { nodeSelectorTerms: [anyNode] } },
  };
  return { kind: "PersistentVolume", metadata: { name }, spec };
}
