/** A model of hosts and their self-managed members. It knows nothing of how steps are chosen. */
import { quorumOf } from "../../../../src/base/quorum.js";
import type { ClusterStep, HostState, HostStep, Seen } from "../../../../src/cli/setup/apply/state.js";
import { type Host, urlOf } from "../../../../src/cli/setup/plan.js";
import type { Dice } from "../../../support/dice.js";
import type { Directory } from "./directory.js";

export interface Cluster {
  readonly origin: "bootstrap" | "restore" | "stranger";
  members: { readonly host: Host; isLearner: boolean }[];
  size: number;
  users: readonly string[];
  leader?: Machine | undefined;
}

export class Machine {
  /** Off: the member is down too. Without SSH, it still serves. */
  condition: "up" | "off" | "no ssh" = "up";
  files = new Map<string, string>();
  history: readonly string[] = [];
  package: string | undefined = undefined;
  data: Cluster | undefined = undefined;
  isEnabled = false;
  /** What the process has started with; undefined while it is stopped. */
  process:
    | { readonly files: ReadonlyMap<string, string>; readonly package: string; ticksToReady: number }
    | undefined = undefined;

  constructor(public address: string) {}

  get name(): string {
    return this.files.get("settings.env")?.split(" ")[0] ?? "";
  }

  /** It listens at the address of its settings. */
  get isListening(): boolean {
    return (
      this.condition !== "off" && this.process?.files.get("settings.env")?.split(" ")[1] === this.address
    );
  }

  get isRestartDue(): boolean {
    const { process, files } = this;
    const isReloaded = (name: string): boolean => name === "peer.crt" || name === "revoked.crl";
    const differs = [...files].some(
      ([name, content]) => !isReloaded(name) && process?.files.get(name) !== content,
    );
    return process !== undefined && (differs || process.package !== this.package);
  }

  start(dice: Dice): void {
    const { files } = this;
    const canStart =
      files.get("members.env") !== "fatal" && files.get("peer.crt")?.split(" ")[0] === files.get("peer.key");
    const ticksToReady = files.get("members.env") === "useless" ? Infinity : dice.below(4);
    this.process =
      canStart && this.package !== undefined
        ? { files: new Map(files), package: this.package, ticksToReady }
        : undefined;
  }
}

/** True if a new connection between members with these files passes its handshake. */
export function trustEachOther(
  one: ReadonlyMap<string, string>,
  other: ReadonlyMap<string, string>,
): boolean {
  const trusts = (a: typeof one, b: typeof one) =>
    a.get("peer-ca.crt")!.split(",").includes(b.get("peer.key")!);
  return trusts(one, other) && trusts(other, one);
}

export class World {
  readonly machines: Machine[] = [];
  readonly clusters: Cluster[] = [];

  constructor(private readonly dice: Dice) {}

  /** Each address has a machine, which is empty at first. */
  at({ address }: Pick<Host, "address">): Machine {
    if (!this.machines.some((machine) => machine.address === address))
      this.machines.push(new Machine(address));
    return this.machines.find((machine) => machine.address === address)!;
  }

  /** The voters that could serve a write now. */
  ready(cluster: Cluster): readonly Machine[] {
    const voters = cluster.members.filter(({ isLearner }) => !isLearner).map(({ host }) => this.at(host));
    const working = voters.filter(
      (one) => one.data === cluster && one.isListening && one.process!.ticksToReady <= 0,
    );
    const reach = (one: Machine) =>
      working.filter((other) => trustEachOther(one.process!.files, other.process!.files));
    return working.filter((one) => reach(one).length >= quorumOf(voters.length));
  }

  tick(): void {
    for (const machine of this.machines) if (machine.process !== undefined) machine.process.ticksToReady--;
    for (const cluster of this.clusters) {
      const ready = this.ready(cluster);
      if (!ready.includes(cluster.leader!))
        cluster.leader = ready.length > 0 ? this.dice.pick(ready) : undefined;
      const { leader } = cluster;
      for (const member of leader === undefined ? [] : cluster.members) {
        const machine = this.at(member.host);
        if (!machine.isListening || !trustEachOther(machine.process!.files, leader!.process!.files)) continue;
        if (machine.data === cluster && machine.process!.ticksToReady <= 0) member.isLearner = false;
        machine.data ??= cluster;
      }
    }
    this.bootstrap();
  }

  /** As without backups: initial members that are all empty create a cluster. */
  private bootstrap(): void {
    for (const { process } of this.machines) {
      const initial = process?.files
        .get("settings.env")
        ?.split(" ")
        .slice(2)
        .map((address) => this.at({ address }));
      if (!initial?.every(({ isListening, data }) => isListening && data === undefined)) continue;
      this.found("bootstrap", initial);
    }
  }

  found(origin: Cluster["origin"], machines: readonly Machine[]): void {
    const members = machines.map(({ name, address }) => ({
      host: { name, address, port: 2379 },
      isLearner: false,
    }));
    const cluster = { origin, members, size: members.length, users: ["shop"] };
    this.clusters.push(cluster);
    for (const machine of machines) machine.data = cluster;
  }

  look(directory: Directory): Seen {
    const all = [...directory.hosts, ...directory.leaving];
    const cluster = this.clusterOf(directory);
    const members = cluster?.members.map(({ host, isLearner }) => ({
      name: host.name,
      peerURLs: [urlOf(host, "peer")],
      isLearner,
    }));
    return {
      hosts: new Map(all.map((host) => [host.address, this.stateOf(this.at(host))])),
      cluster: cluster
        ? { kind: "seen", members: members!, size: cluster.size, users: cluster.users }
        : { kind: "unreachable", reason: "" },
    };
  }

  /** The one that answers the admin, whose certificate is of the newest CA. */
  private clusterOf(directory: Directory): Cluster | undefined {
    const machines = [...directory.hosts, ...directory.leaving].map((host) => this.at(host));
    const answers = (machine: Machine): boolean =>
      machine.condition === "up" &&
      this.isReady(machine) &&
      machine.files.get("generation") === directory.generation &&
      machine.files.get("peer-ca.crt")!.split(",").includes(`${directory.ca}`);
    return machines.find(answers)?.data;
  }

  isReady(machine: Machine): boolean {
    return machine.data !== undefined && this.ready(machine.data).includes(machine);
  }

  private stateOf(machine: Machine): HostState {
    if (machine.condition !== "up") return { kind: "unreachable", reason: "" };
    const { history, name, files, isEnabled, isRestartDue } = machine;
    return {
      ...{ kind: "seen", name, files: new Map(files), isEnabled, isRestartDue, appliedBy: "", reason: "" },
      history: history.length === 0 ? undefined : { cluster: history[0]!, version: history.at(-1)! },
      generation: files.get("generation") ?? "",
      package: machine.package === undefined ? "none" : { digest: machine.package },
      hasData: machine.data !== undefined,
      isRunning: machine.process !== undefined,
      isReady: this.isReady(machine),
      isLeader: machine.data?.leader === machine,
    };
  }

  /** The parts of a step, between which an interruption can come. */
  partsOf(step: HostStep, directory: Directory): readonly (() => void)[] {
    const machine = this.at(step.host);
    const files = directory.filesOf(step.host);
    const copy = (names: Iterable<string>) => () => {
      for (const name of names) machine.files.set(name, files.get(name)!);
    };
    const set = (change: Partial<Machine>) => () => void Object.assign(machine, change);
    const [stop, disable] = [set({ process: undefined }), set({ isEnabled: false })];
    switch (step.kind) {
      case "claim":
        return [set({ history: directory.history })];
      case "retire":
        return [disable, stop];
      case "set aside":
        return [
          disable,
          stop,
          set({ data: undefined }),
          set(step.withFiles ? { files: new Map(), history: [] } : {}),
        ];
      case "reload":
        return [copy(step.files)];
      default: {
        const install = [set(step.withPackage ? { package: directory.package } : {}), copy(files.keys())];
        return step.kind === "restore"
          ? [disable, stop, ...install, () => this.found("restore", [machine])]
          : [stop, ...install, set({ isEnabled: true }), () => machine.start(this.dice)];
      }
    }
  }

  take(step: ClusterStep, directory: Directory): void {
    const cluster = this.clusterOf(directory)!;
    if (step.kind === "add member" && !cluster.members.some(({ isLearner }) => isLearner))
      cluster.members.push({ host: step.host, isLearner: true });
    if (step.kind === "remove member")
      cluster.members = cluster.members.filter(({ host }) => host.address !== step.host.address);
    if (step.kind === "scale") cluster.size = step.size;
    if (step.kind === "replace users")
      cluster.users = cluster.users.filter((user) => !directory.revokedUsers.includes(user));
    directory.take(step);
  }
}
