/** Runs `apply` in the model, and checks the rules of `setup` at each step, by what is true on the hosts and for clients. */
import { ok } from "node:assert";
import type { nextStep } from "../../../../src/cli/setup/apply/next-step.js";
import type { ClusterStep, HostStep } from "../../../../src/cli/setup/apply/state.js";
import type { Directory, Flags } from "./directory.js";
import { type Machine, trustEachOther, type World } from "./world.js";

/** More ticks than any member needs. */
const waitsMax = 12;

export interface Outcome {
  readonly end: "done" | "interrupted" | "failed";
  readonly reason?: string;
  /** The parts of steps that it has carried out. */
  readonly parts: number;
}

export class Admin {
  constructor(
    private readonly decide: typeof nextStep,
    private readonly world: World,
    readonly directory: Directory,
  ) {}

  apply(flags: Flags, partsMax = Infinity): Outcome {
    const { world, directory } = this;
    const taken = new Set<string>();
    for (let parts = 0, waits = 0; ; world.tick()) {
      const wanted = directory.wanted(flags);
      const step = this.decide(wanted, world.look(directory));
      if (step.kind === "done") {
        this.checkDone();
        return { end: "done", parts };
      }
      if (step.kind === "wait" && waits++ < waitsMax) continue;
      if ("reason" in step) return { end: "failed", reason: step.reason, parts };
      const key = JSON.stringify([wanted.history.at(-1), step.kind, "host" in step && step.host.address]);
      if (taken.has(key)) return { end: "failed", reason: `${step.kind} again`, parts };
      taken.add(key);
      waits = 0;
      this.checkBefore(step, flags);
      const isOnHost = "host" in step && !step.kind.endsWith(" member");
      for (const part of isOnHost
        ? world.partsOf(step as HostStep, directory)
        : [() => world.take(step as ClusterStep, directory)]) {
        if (parts++ === partsMax) return { end: "interrupted", parts };
        this.checkPart(part, flags);
      }
    }
  }

  private checkBefore(step: HostStep | ClusterStep, { setAside = [] }: Flags): void {
    const { world, directory } = this;
    if (!("host" in step)) return;
    const machine = world.at(step.host);
    if (step.kind === "remove member")
      ok(directory.leaving.includes(step.host), "rule 2: a member was removed without a command");
    if (step.kind.endsWith(" member")) return;
    if (machine.history[0] === "ours")
      ok(directory.history.includes(machine.history.at(-1)!), "rule 6: a stale copy changed a host");
    const isOther = machine.history[0] === "theirs" || machine.data?.origin === "stranger";
    ok(
      !(isOther || step.kind === "set aside") || setAside.includes(machine.address),
      "rule 7: other data were touched",
    );
    const isLater = (other: Machine): boolean =>
      other !== machine && world.isReady(other) && other.condition === "up" && this.isOutdated(other);
    if (step.kind === "restart" && machine.data?.leader === machine)
      ok(!directory.hosts.map((host) => world.at(host)).some(isLater), "rule 3: the leader was not last");
  }

  private checkPart(part: () => void, { setAside = [] }: Flags): void {
    const { world } = this;
    const serving = world.clusters.filter((cluster) => {
      const voters = cluster.members.filter(({ isLearner }) => !isLearner);
      // Fewer cannot restart without a pause, and a restore stops the cluster before it.
      return (
        voters.length >= 3 &&
        world.ready(cluster).length > 0 &&
        !voters.some(({ host }) => setAside.includes(host.address))
      );
    });
    part();
    for (const cluster of serving) ok(world.ready(cluster).length > 0, "rule 3: clients lost their quorum");
    for (const cluster of world.clusters) {
      const machines = cluster.members
        .map(({ host }) => world.at(host))
        .filter(({ data }) => data === cluster);
      const connect = machines.every((one) =>
        machines.every((other) => trustEachOther(one.files, other.files)),
      );
      ok(connect, "rule 8: two members would fail their next handshake");
    }
    for (const { files } of world.machines)
      ok(
        files.get("peer.crt")?.split(" ")[0] === files.get("peer.key"),
        "rule 8: a certificate was installed without its key",
      );
  }

  private isOutdated(machine: Machine): boolean {
    const host = this.directory.hosts.find(({ address }) => address === machine.address)!;
    const differs = [...this.directory.filesOf(host)].some(
      ([name, content]) => machine.files.get(name) !== content,
    );
    return differs || machine.isRestartDue || machine.package !== this.directory.package;
  }

  private checkDone(): void {
    const { world, directory } = this;
    const machines = directory.hosts.map((host) => world.at(host));
    const cluster = machines[0]!.data!;
    ok(
      machines.every((one) => one.isEnabled && one.data === cluster && world.isReady(one)),
      "rule 4: success, but a member does not serve",
    );
    ok(!machines.some((one) => this.isOutdated(one)), "rule 5: a restart or a file was forgotten");
    ok(
      cluster.members.length === machines.length && cluster.size === machines.length,
      "the members or the size differ",
    );
    ok(!cluster.users.some((user) => directory.revokedUsers.includes(user)), "a revoked user is left");
    ok(
      directory.generation === "" || cluster.origin === "restore",
      "rule 7: a restore ended with other data",
    );
  }
}
