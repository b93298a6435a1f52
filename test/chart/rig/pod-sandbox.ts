/** Turns the specification of a pod into the settings of a container: a network with a new address, variables and mounts. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ContainerSettings } from "../../package/container.js";
import { succeed } from "../../package/project.js";
import { bridge, nodeAddress } from "./isolate.js";
import type { Pod } from "./objects.js";
import type { Volumes } from "./volumes.js";

export interface Sandbox {
  readonly address: string;
  readonly settings: ContainerSettings;
  /** From then on, packets to the address are lost, and its connections get no reset. */
  disconnect(): Promise<void>;
}

let sandboxes = 0;

export async function createSandbox(pod: Pod, bundle: string, volumes: Volumes): Promise<Sandbox> {
  const [container] = pod.spec.containers;
  const resolver = join(bundle, "resolv.conf");
  const search = `${pod.metadata.namespace}.svc.cluster.local svc.cluster.local cluster.local`;
  writeFileSync(resolver, `nameserver ${nodeAddress}\nsearch ${search}\noptions ndots:5\n`);
  const mounts = [{ source: resolver, destination: "/etc/resolv.conf", readOnly: true }];
  for (const { name, mountPath, readOnly = false } of container.volumeMounts) {
    const volume = pod.spec.volumes.find((each) => each.name === name)!;
    mounts.push({ source: await volumes.mount(pod, volume), destination: mountPath, readOnly });
  }

  const link = `pod${++sandboxes}`;
  const address = `10.244.${1 + (sandboxes >> 8)}.${sandboxes & 255}`;
  const ip = async (command: string): Promise<void> =>
    void (await succeed(bundle, "ip", ...command.split(" ")));
  await ip(`netns add ${link}`);
  await ip(`link add name ${link} up master ${bridge} type veth peer name eth0 netns ${link}`);
  for (const command of [`address add ${address}/16 dev eth0`, "link set eth0 up", "link set lo up"])
    await ip(`-n ${link} ${command}`);

  const env = variablesOf(pod, volumes);
  const { memory } = container.resources.limits;
  const settings = {
    command: container.command.map((word) => word.replace(/\$\((\w+)\)/g, (all, name) => env[name] ?? all)),
    env: Object.entries(env).map(([name, value]) => `${name}=${value}`),
    mounts,
    network: `/run/netns/${link}`,
    memoryMib: Number.parseInt(memory, 10) * (memory.endsWith("Gi") ? 1024 : 1),
    tasks: 1024,
  };
  return { address, settings, disconnect: () => ip(`link set ${link} nomaster`) };
}

function variablesOf({ metadata, spec }: Pod, volumes: Volumes): Readonly<Record<string, string>> {
  const [{ env = [], envFrom = [] }] = spec.containers;
  const fields = { "metadata.name": metadata.name, "metadata.namespace": metadata.namespace };
  return Object.fromEntries([
    ...envFrom.flatMap(({ secretRef }) => Object.entries(volumes.secret(secretRef.name))),
    ...env.map(({ name, value = "", valueFrom }) => [
      name,
      valueFrom ? fields[valueFrom.fieldRef.fieldPath] : value,
    ]),
  ]);
}
