/** Runs the real loop of `apply` in the model, and checks the rules of `setup` at each step, by what is true on the hosts and for clients. */
import { AssertionError, ok } from "node:assert";
import type { nextStep } from "../../../../src/cli/setup/apply/next-step.js";
import { Run, type RunDeps } from "../../../../src/cli/setup/apply/run.js";
import type { Action, PreparedRestore } from "../../../../src/cli/setup/apply/state.js";
import type { Directory, Flags } from "./directory.js";
import type { Cluster, Machine, Parts } from "./machine.js";
import { trustEachOther, type World } from "./world.js";

/** A member needs at most four ticks to start. */
const tickMs = 2_500;
const waitMs = 12 * tickMs;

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

  /** Rejects at the first broken rule. */
  async apply(flags: Flags, partsMax = Infinity): Promise<Outcome> {
    const interruption = new AbortController();
    let [parts, nowMs] = [0, 0];
    const carryOut = (step: Action, all: Parts): void => {
      try {
        this.checkBefore(step, flags);
        for (const part of all) {
          if (parts++ === partsMax) throw new Error("interrupted");
          this.checkPart(part, flags);
        }
      } catch (error) {
        interruption.abort(error);
        throw error;
      }
    };
    const site = this.siteOf(flags, carryOut);
    const pause = async (): Promise<void> => {
      nowMs += tickMs;
    };
    const clock = { nowMs: () => nowMs, pause };
    const run = new Run(waitMs, {
      site,
      decide: this.decide,
      say() {},
      ...clock,
      interrupted: interruption.signal,
    });
    try {
      await run.untilDone(await site.look());
    } catch (error) {
      const { aborted, reason } = interruption.signal;
      if (reason instanceof AssertionError) throw reason;
      if (!(error instanceof Error) || !("exitCode" in error)) throw error;
      return aborted ? { end: "interrupted", parts } : { end: "failed", reason: error.message, parts };
    }
    this.checkDone();
    return { end: "done", parts };
  }

  private siteOf(flags: Flags, carryOut: (step: Action, parts: Parts) => void): RunDeps["site"] {
    const { world, directory } = this;
    const earlier = world.machines.filter(
      ({ condition, process, history, files }) =>
        condition === "up" &&
        process &&
        history[0] === "ours" &&
        files.get("generation") !== directory.generation,
    );
    const earlierRevision = Math.max(0, ...earlier.map(({ data }) => data?.revision ?? 0));
    let prepared: PreparedRestore | undefined;
    const wasServing = world.clusters.some((cluster) => world.serves(cluster));
    let wanted = directory.wanted(flags);
    return {
      get wanted() {
        return wanted;
      },
      async look() {
        world.tick();
        return { ...world.look(directory), earlierRevision, prepared };
      },
      async onHost(step) {
        const machine = world.overSsh(step.host);
        const restore = (): void => {
          ok(
            directory.hasTarget || !wasServing || prepared!.revision >= earlierRevision,
            "rule 16: acknowledged writes are lost",
          );
          world.found("restore", [machine], prepared!.revision);
        };
        carryOut(step, machine.partsOf(step, directory, world.dice, restore));
        if (step.kind !== "prepare restore") return;
        if (world.backups.condition === "unreadable") throw new Error("the backups cannot be read");
        prepared = { revision: world.backups.revision, ageMs: 0, warnings: [] };
      },
      async onCluster(step) {
        carryOut(step, [() => world.take(step, directory)]);
        wanted = directory.wanted(flags);
      },
      logOf: async () => "",
    };
  }

  private checkBefore(step: Action, { setAside = [] }: Flags): void {
    const { world, directory } = this;
    if (!("host" in step)) return;
    const machine = world.overSsh(step.host);
    if (step.kind === "remove member")
      ok(directory.leaving.includes(step.host), "rule 2: a member was removed without a command");
    if (step.kind.endsWith(" member")) return;
    if (machine.history[0] === "ours")
      ok(directory.history.includes(machine.history.at(-1)!), "rule 6: a stale copy changed a host");
    const isOther = machine.history[0] === "theirs" || machine.data?.origin === "stranger";
    ok(
      !(isOther || (step.kind === "set aside" && !machine.isUnserved)) || setAside.includes(machine.address),
      "rule 7: other data were touched",
    );
    const isRestoring = machine.files.get("generation") !== directory.generation;
    ok(
      step.kind !== "set aside" || isRestoring || !world.isReady(machine),
      "rule 16: a ready member was set aside",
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
        world.serves(cluster) &&
        !voters.some(({ host }) => setAside.includes(host.address))
      );
    });
    const withData = () =>
      world.clusters.filter((cluster) => world.machines.some((one) => holds(one, cluster)));
    const before = withData();
    part();
    for (const cluster of serving) ok(world.ready(cluster).length > 0, "rule 3: clients lost their quorum");
    ok(
      before.every((cluster) => withData().includes(cluster)),
      "rule 7: the last copy is gone",
    );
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
      ([name, text]) => machine.files.get(name) !== text,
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
    ok(
      machines.every(({ admitsClients, setting }) => admitsClients && setting !== "forgetful"),
      "rule 14: success, but clients or backups do not work",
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

function holds({ stores, setAside }: Machine, cluster: Cluster): boolean {
  return [...stores.values(), ...setAside.map(({ data }) => data)].includes(cluster);
}
