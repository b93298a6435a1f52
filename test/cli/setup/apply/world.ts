/** A model of hosts, their self-managed members, their clients and their backups. It knows nothing of how steps are chosen. */
import { quorumOf } from "../../../../src/base/quorum.js";
import type {
  ClusterStep,
  Finding,
  HostState,
  ObservedState,
} from "../../../../src/cli/setup/apply/state.js";
import { type Host, urlOf } from "../../../../src/cli/setup/plan.js";
import type { Dice } from "../../../support/dice.js";
import { type Directory, settingsIn } from "./directory.js";
import { type Cluster, Machine } from "./machine.js";

/** True if a new connection between members with these files passes its handshake. */
export function trustEachOther(
  one: ReadonlyMap<string, string>,
  other: ReadonlyMap<string, string>,
): boolean {
  const trusts = (a: typeof one, b: typeof one) =>
    a.get("peer-ca.crt")!.split(",").includes(b.get("peer.key")!);
  return trusts(one, other) && trusts(other, one);
}

function connects(one: Machine, other: Machine): boolean {
  const isRefused = one.setting === "lonely" || other.setting === "lonely";
  return one === other || (!isRefused && trustEachOther(one.process!.files, other.process!.files));
}

export class World {
  readonly machines: Machine[] = [];
  readonly clusters: Cluster[] = [];
  /** The admin's mistake: for the address of the key, SSH reaches the machine at the value. */
  readonly sshNames = new Map<string, string>();
  /** They lag by a tick. "stale": members save theirs elsewhere. "unreadable": a restore fails. */
  readonly backups = { revision: 1, condition: "fine" as "fine" | "stale" | "unreadable" };

  constructor(readonly dice: Dice) {}

  /** Each address has a machine, which is empty at first. */
  at({ address }: Pick<Host, "address">): Machine {
    if (!this.machines.some((machine) => machine.address === address))
      this.machines.push(new Machine(address));
    return this.machines.find((machine) => machine.address === address)!;
  }

  overSsh({ address }: Host): Machine {
    return this.at({ address: this.sshNames.get(address) ?? address });
  }

  /** The voters that could commit a write now. */
  ready(cluster: Cluster): readonly Machine[] {
    const voters = cluster.members.filter(({ isLearner }) => !isLearner).map(({ host }) => this.at(host));
    const working = voters.filter(
      (one) => one.data === cluster && one.isListening && one.process!.ticksToReady <= 0,
    );
    return working.filter(
      (one) => working.filter((other) => connects(one, other)).length >= quorumOf(voters.length),
    );
  }

  isReady(machine: Machine): boolean {
    return machine.data !== undefined && this.ready(machine.data).includes(machine);
  }

  /** A client that tries all endpoints can write. */
  serves(cluster: Cluster): boolean {
    return this.ready(cluster).some(({ admitsClients }) => admitsClients);
  }

  tick(): void {
    for (const machine of this.machines) if (machine.process !== undefined) machine.process.ticksToReady--;
    for (const cluster of this.clusters) {
      const ready = this.ready(cluster);
      if (!ready.includes(cluster.leader!))
        cluster.leader = ready.length > 0 ? this.dice.pick(ready) : undefined;
      const { leader } = cluster;
      if (leader === undefined) continue;
      if (this.backups.condition !== "stale") this.backups.revision = cluster.revision;
      if (this.serves(cluster)) cluster.revision++;
      for (const member of cluster.members) {
        const machine = this.at(member.host);
        if (!machine.isListening || !connects(machine, leader)) continue;
        if (machine.data === cluster && machine.process!.ticksToReady <= 0) member.isLearner = false;
        // A member that has lost its data is rebuilt as a learner.
        if (machine.data === undefined) member.isLearner = true;
        machine.data ??= cluster;
      }
    }
    this.bootstrap();
  }

  /** As without backups: initial members that are all empty create a cluster. */
  private bootstrap(): void {
    for (const { initialAddresses } of this.machines) {
      const initial = initialAddresses?.map((address) => this.at({ address }));
      if (initial?.every(({ isListening, data }) => isListening && data === undefined))
        this.found("bootstrap", initial);
    }
  }

  found(origin: Cluster["origin"], machines: readonly Machine[], revision = 1): void {
    const members = machines.map(({ name, address }) => ({
      host: { name, address, port: 2379 },
      isLearner: false,
    }));
    const cluster = { origin, members, size: members.length, users: ["shop"], revision };
    this.clusters.push(cluster);
    for (const machine of machines) machine.data = cluster;
  }

  look(directory: Directory): Pick<ObservedState, "hosts" | "cluster" | "findings"> {
    const all = [...directory.hosts, ...directory.leaving];
    const cluster = this.clusterOf(directory);
    const members = cluster?.members.map(({ host, isLearner }) => ({
      name: host.name,
      peerURLs: [urlOf(host, "peer")],
      isLearner,
    }));
    return {
      hosts: new Map(all.map((host) => [host.address, this.stateOf(host, directory)])),
      cluster: cluster
        ? { kind: "seen", members: members!, size: cluster.size, users: cluster.users }
        : { kind: "unreachable", reason: "" },
      findings: all.flatMap((host) => this.findingsAt(host, directory, cluster !== undefined)),
    };
  }

  /** The admin's certificate is of the newest CA. */
  private admitsAdmin(machine: Machine, { ca }: Directory): boolean {
    return machine.admitsClients && machine.files.get("peer-ca.crt")!.split(",").includes(`${ca}`);
  }

  private isAsked(machine: Machine, { generation }: Directory): boolean {
    return (
      machine.condition === "up" && this.isReady(machine) && machine.files.get("generation") === generation
    );
  }

  /** The one that answers the admin. */
  private clusterOf(directory: Directory): Cluster | undefined {
    const machines = [...directory.hosts, ...directory.leaving].map((host) => this.at(host));
    return machines.find((one) => this.isAsked(one, directory) && this.admitsAdmin(one, directory))?.data;
  }

  private findingsAt(host: Host, directory: Directory, hasCluster: boolean): readonly Finding[] {
    const machine = this.at(host);
    const found = (kind: Finding["kind"], members = [host.name]): readonly Finding[] => [
      { kind, members, id: `${kind} ${host.name}`, text: `${kind} fails at ${host.name}` },
    ];
    if (machine.condition === "off" && hasCluster) return found("why", []);
    if (machine.setting === "lonely" && hasCluster) return found("peer");
    if (!this.isAsked(machine, directory)) return [];
    if (!this.admitsAdmin(machine, directory)) return found("client");
    if (machine.setting === "forgetful") return found("backups");
    return machine.setting === "worrying" ? found("why", []) : [];
  }

  private stateOf(host: Host, directory: Directory): HostState {
    const machine = this.overSsh(host);
    if (machine.condition !== "up") return { kind: "unreachable", reason: "" };
    const { history, name, files, isEnabled, isRestartDue, knowsCluster, isUnserved, isListening, data } =
      machine;
    const later = machine.stores.get(directory.dataDir);
    const isInvalid = directory.setting === "misspelt" || directory.certificate === "early";
    return {
      ...{ kind: "seen", name, isEnabled, isRestartDue, knowsCluster, isUnserved, isListening },
      ...{ appliedBy: "", reason: "", notes: [], ownBackups: undefined },
      files: new Map(files),
      settings: settingsIn(files),
      history: history.length === 0 ? undefined : { cluster: history[0]!, version: history.at(-1)! },
      generation: files.get("generation") ?? "",
      package: machine.package === undefined ? "none" : { digest: machine.package },
      hasData: (data ?? later) !== undefined,
      leavesData: data !== undefined && files.get("data.env") !== directory.dataDir,
      setAside: machine.setAside.flatMap(({ generation }) => generation ?? []),
      objection: isInvalid ? "invalid" : "",
      trial: machine.trial,
      initialUrls: machine.initialAddresses?.map((address) => urlOf({ ...host, address }, "peer")),
      isRunning: machine.process !== undefined,
      isReady: this.isReady(machine),
      isLeader: data?.leader === machine,
    };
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
