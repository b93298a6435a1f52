/** A stand-in for the scheduler and the kubelet: it runs each pod of one namespace on this host. */
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import type { KubeApiServer } from "../../../cluster-test/kubernetes/api-server.js";
import { Mirror } from "../../../cluster-test/kubernetes/mirror.js";
import type { KubeObject } from "../../../cluster-test/kubernetes/objects.js";
import type { Image } from "../../package/container.js";
import { ClusterDns } from "./cluster-dns.js";
import type { Pod } from "./objects.js";
import { RunningPod } from "./running-pod.js";
import { Volumes } from "./volumes.js";

export class Kubelet {
  /** All pods that it has ever run, by their UIDs. */
  readonly history = new Map<string, RunningPod>();
  readonly volumes: Volumes;
  readonly dns: ClusterDns;
  private readonly pods: Mirror<Pod>;
  private readonly watching = new AbortController();

  constructor(
    namespace: string,
    directory: string,
    deps: { readonly server: KubeApiServer; readonly image: Image },
  ) {
    const mirror = <Item extends KubeObject>(kind: string) =>
      new Mirror<Item>(deps.server, `/api/v1/namespaces/${namespace}/${kind}`, this.watching.signal);
    this.volumes = new Volumes(directory, mirror("secrets"), mirror("configmaps"));
    this.dns = new ClusterDns(namespace, mirror("endpoints"));
    this.pods = mirror("pods");
    const start = (pod: Pod) =>
      new RunningPod(pod, mkdtempSync(join(directory, "pod-")), { ...deps, volumes: this.volumes });
    this.pods.observe(() => {
      for (const pod of this.pods.objects.values()) {
        const { uid, deletionTimestamp } = pod.metadata;
        if (!this.history.has(uid)) this.history.set(uid, start(pod));
        if (deletionTimestamp !== undefined) void this.history.get(uid)!.terminate();
      }
    });
  }

  /** The present pods with this label `app`, in the order of their names. */
  podsOf(app: string): readonly RunningPod[] {
    return [...this.pods.objects.values()]
      .filter(({ metadata }) => metadata.labels?.app === app)
      .sort((a, b) => a.metadata.name.localeCompare(b.metadata.name))
      .map(({ metadata }) => this.history.get(metadata.uid)!);
  }

  /** Resolves when another pod has the name of `old`. */
  replaced({ pod: { metadata: old } }: RunningPod): Promise<void> {
    return this.pods.until(() => (this.pods.objects.get(old.name)?.metadata.uid ?? old.uid) !== old.uid);
  }

  async stop(): Promise<void> {
    this.watching.abort();
    await Promise.all([...this.history.values()].map((pod) => pod.crash()));
    this.dns.close();
  }
}
