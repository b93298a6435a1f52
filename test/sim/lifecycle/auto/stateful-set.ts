/** Up to five pods with the same flags, as the chart runs them. `hosts` are those that should be members. */
import { initialCluster, type Manifest, Site } from "../site.js";
import { Namespace, peerPort } from "../system/net.js";
import type { World } from "../world.js";
import { Pod, serviceName, sizeFile } from "./pod.js";

export const autoFlags = [
  "--initial-cluster-state=auto",
  `--peer-service-url=http://${serviceName}:${peerPort}`,
  `--cluster-size-file=/${sizeFile}`,
];

export class StatefulSet extends Site {
  declare hosts: readonly Pod[];
  readonly initial: readonly Pod[];
  readonly pods: readonly Pod[];

  constructor(world: World, name: string, manifest: Manifest) {
    super(world, name, new Namespace(), manifest);
    this.initial = this.hosts;
    this.pods = [...this.initial, this.newHost(4), this.newHost(5)];
    this.setFlags(autoFlags);
    for (const pod of this.pods) pod.mountSize(this.hosts.length);
  }

  override newHost(number: number, name = `m${number}`): Pod {
    return new Pod(this.world, this.name, name, this.namespace, `${this.manifest.subnet}.${number}`);
  }

  /** For the next starts. */
  setFlags(flags: readonly string[]): void {
    for (const pod of this.pods) pod.flags = [initialCluster(this.initial), ...this.manifest.flags, ...flags];
  }

  /** Starts the missing pods. The size reaches the file of each running one at its own time. */
  async resize(size: number): Promise<void> {
    const { world, hosts: running } = this;
    world.trace.event(`the size is now ${size}`);
    this.hosts = this.pods.slice(0, size);
    const mounts = this.pods.map(async (pod) => {
      if (running.includes(pod)) await world.pause(world.dice.exponential(1));
      pod.mountSize(size);
    });
    this.start();
    await Promise.all(mounts);
  }

  deleteSurplus(): void {
    for (const pod of this.pods.slice(this.hosts.length)) pod.delete();
  }
}
