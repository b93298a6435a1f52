/**
 * The machines of a cluster and the processes on them. Starts, crashes and restarts processes, and gives up machines with a
 * damaged disk.
 */
import type { MemberId, RequestId } from "../../../src/base/brand.js";
import { DamageError } from "../../../src/base/etcd/errors.js";
import { failpoints } from "../../../src/base/etcd/failpoint.js";
import type { Effects } from "../../../src/core/member/events.js";
import type { ConfState } from "../../../src/core/raft/types.js";
import type { InitialMember } from "../../../src/member/start/bootstrap.js";
import { Dice } from "../../support/dice.js";
import { sabotageOf } from "../../support/planted/planted-bugs.js";
import { type Branch, type Coverage, simulatedFailpoints } from "../checks/coverage.js";
import type { History } from "../checks/history.js";
import type { LeaseChecks } from "../checks/lease-checks.js";
import type { RaftChecks } from "../checks/raft-checks.js";
import { DiskFailure, SimulatedCrash, Violation } from "../checks/violation.js";
import type { SimOptions } from "../options.js";
import type { Scheduler } from "../scheduler.js";
import type { Trace } from "../trace.js";
import { SimulatedDisk } from "./disk.js";
import { MachineClock } from "./local-clock.js";
import { LogBook } from "./log-book.js";
import { MemberProcess, type ProcessDeps } from "./member-process.js";
import { Network } from "./network.js";
import { PeerLinks } from "./peer-links.js";
import type { Machine } from "./process.js";

/** What the machines, the clients and the faults of one cluster share. */
export interface ClusterContext {
  readonly scheduler: Scheduler;
  readonly options: SimOptions;
  readonly coverage: Coverage;
  readonly trace: Trace;
  readonly history: History;
}

export interface MachinesDeps extends ClusterContext {
  readonly networkDice: Dice;
  readonly raftChecks: RaftChecks;
  readonly stateChecks: ProcessDeps["checks"];
  readonly leaseChecks: Pick<LeaseChecks, "sent">;
  readonly initialMembers: readonly InitialMember[];
  /** Called when a process serves clients, in an event of that process. */
  readonly started: (process: MemberProcess) => void;
  readonly backups?: ProcessDeps["backups"];
  /** Call this if a check failed. It ends the run. */
  readonly violated: (error: unknown) => void;
}

/** The process on this machine crashes when it reaches `name` for the nth time. */
export interface ArmedFailpoint {
  readonly name: string;
  hitsLeft: number;
  readonly power: boolean;
}

/** A machine, with the process that runs on it now. */
export interface Place {
  readonly machine: Machine;
  process: MemberProcess | undefined;
  /** "lost": the disk is damaged. "removed": the member has left the cluster. */
  state: "up" | "down" | "lost" | "removed";
  lives: number;
  armed: ArmedFailpoint | undefined;
}

export class Machines {
  readonly places = new Map<MemberId, Place>();
  readonly network: Network;
  private readonly dice: Dice;
  private readonly proposed = new Set<RequestId>();
  private changingUntilUs = 0;
  private healed = false;

  constructor(private readonly deps: MachinesDeps) {
    const { options, initialMembers } = deps;
    this.dice = Dice.of(options.seed, "machines");
    this.network = new Network({ ...deps, dice: deps.networkDice, processOf: (id) => this.processOf(id) });
    for (const { id } of initialMembers) this.add(id, initialMembers);
  }

  /** Watches all failpoints, because a process may crash there. Call the result to stop this. */
  watchFailpoints(): () => void {
    for (const name of simulatedFailpoints) failpoints[name] = () => this.reached(name);
    return () => {
      for (const name of simulatedFailpoints) failpoints[name] = undefined;
    };
  }

  processOf(id: MemberId): MemberProcess | undefined {
    const process = this.places.get(id)?.process;
    return process?.alive === true ? process : undefined;
  }

  /** All living processes, including those that are still starting. */
  processes(): MemberProcess[] {
    return [...this.places.values()].flatMap(({ process }) => (process?.alive === true ? [process] : []));
  }

  /** Adds a machine. Call `start` to start a process on it. */
  add(id: MemberId, initialMembers: readonly InitialMember[] | undefined): Place {
    const { options, coverage } = this.deps;
    const name = id.toString(16);
    const book = new LogBook(name, this.deps.raftChecks);
    this.deps.raftChecks.books.set(id, book);
    const wallMs = 1_700_000_000_000 + this.dice.below(5_000);
    const rate = options.faults.has("clock") ? this.dice.between(0.95, 1.05) : 1;
    const clock = new MachineClock(rate, wallMs);
    const disk = new SimulatedDisk(Dice.of(options.seed, `disk ${name}`), coverage);
    const machine: Machine = { id, name, disk, clock, book, initialMembers };
    const place: Place = { machine, process: undefined, state: "down", lives: 0, armed: undefined };
    this.places.set(id, place);
    return place;
  }

  /** Starts a machine for each new member in the configuration. */
  startNewcomers({ voters, learners }: ConfState): void {
    for (const id of [...voters, ...learners]) {
      if (!this.places.has(id)) this.startAfter(this.dice.exponential(300_000), this.add(id, undefined));
    }
  }

  start(place: Place): void {
    if (place.state !== "down") return;
    const process = new MemberProcess(place.machine, ++place.lives, this.processDeps());
    place.process = process;
    place.state = "up";
    this.deps.trace.event(`${place.machine.name} starts for the ${place.lives}. time`);
    this.deps.scheduler.after(0, process, () => process.start());
  }

  startAfter(delayUs: number, place: Place): void {
    this.deps.scheduler.after(delayUs, undefined, () => this.start(place));
  }

  /** Ends the process at once. If `power` is true, data that was not synced may be lost. */
  crash(place: Place, options: { readonly power: boolean; readonly why: string }): void {
    const { process } = place;
    if (process === undefined || !process.alive) return;
    const { coverage, trace } = this.deps;
    process.alive = false;
    place.state = "down";
    place.armed = undefined;
    coverage.hit(options.power ? "process/power cut" : "process/killed");
    const { machine } = place;
    const { raft } = process.running?.core ?? {};
    if (raft !== undefined && raft.state.tracker.config.votersOutgoing.length > 0)
      coverage.hit("joint/crashed inside");
    trace.event(`${machine.name} crashes${options.power ? " in a power failure" : ""}: ${options.why}`);
    const voted = raft?.state.vote ?? 0n;
    machine.disk.crash(options.power);
    // A machine without power refuses nothing.
    if (!options.power) this.network.closePort(machine.id, this.processes());
    if (options.power && (process.running?.core.applied ?? 0) > machine.book.durableIndex)
      coverage.hit("degraded/power cut while the log lacked applied entries");
    if (options.power && voted !== 0n && raft!.state.term > machine.book.durableTerm)
      coverage.hit("vote/lost with its disk");
  }

  /** The process has ended by itself, after everything was closed. */
  ended(place: Place): void {
    if (place.process?.alive !== true) return;
    place.process.alive = false;
    place.state = "down";
    place.armed = undefined;
    this.deps.coverage.hit("process/stopped");
    this.deps.trace.event(`${place.machine.name} has stopped`);
  }

  /** Gives up a machine with a damaged disk. Data that was durable on it still counts as durable for the checks. */
  lose(place: Place, why: string): void {
    this.crash(place, { power: false, why });
    place.state = "lost";
    this.deps.trace.event(`${place.machine.name} is given up`);
  }

  /** Call this when all faults end. From now on processes do not crash at random. */
  heal(): void {
    this.healed = true;
  }

  /** The opposite. */
  trouble(): void {
    this.healed = false;
  }

  /** The operator has proposed a change, which may still be applied until `timeUs`. */
  changingUntil(timeUs: number): void {
    this.changingUntilUs = timeUs;
  }

  /** True if no change is pending, and all members that are not lost run with the newest configuration. */
  isSettled(): boolean {
    const { votersOutgoing, voters, learners } = this.deps.history.configuration;
    const { nowUs } = this.deps.scheduler;
    if (votersOutgoing.length > 0 || nowUs < this.changingUntilUs) return false;
    if (this.processes().some(({ pausedUntilUs }) => pausedUntilUs > nowUs)) return false;
    return [...voters, ...learners].every(
      (id) => this.places.get(id)?.state === "lost" || this.knowsNewest(id),
    );
  }

  /** True if a member has the newest configuration, also after a restart. */
  private knowsNewest(id: MemberId): boolean {
    const store = this.processOf(id)?.running?.keeper.store;
    return store !== undefined && store.durableApplied.index >= this.deps.history.configurationIndex;
  }

  /**
   * True if a removed member may be switched off: a majority of the remaining members must have the new configuration, also
   * after a restart. Before that, their elections may need its vote. A real operator waits for the answer to the removal.
   */
  private mayRetire(): boolean {
    const { voters } = this.deps.history.configuration;
    return voters.filter((id) => this.knowsNewest(id)).length > voters.length / 2;
  }

  /** Switches off a removed member. Returns false if this is not possible yet. */
  retire(place: Place): boolean {
    if (place.state !== "lost" && !this.mayRetire()) return false;
    this.retireNow(place);
    return true;
  }

  private retireNow(place: Place): void {
    this.crash(place, { power: false, why: "it was removed from the cluster" });
    if (place.state !== "lost") place.state = "removed";
  }

  private reached(name: string): undefined {
    const process = this.deps.scheduler.current;
    if (!(process instanceof MemberProcess) || !process.alive) return undefined;
    const role = process.role === "leader" ? "leader" : "follower";
    this.deps.coverage.failpoint(name, role);
    const place = this.places.get(process.machine.id)!;
    const { armed } = place;
    const isArmed = armed?.name === name && --armed.hitsLeft <= 0;
    if (!isArmed && !this.crashesInstalling(name)) return undefined;
    this.deps.coverage.crashedAt(name, role);
    if (name.startsWith("compact")) this.deps.coverage.hit("compaction/crashed inside");
    this.crash(place, { power: isArmed ? armed.power : this.dice.chance(0.5), why: `at ${name}` });
    this.startAfter(this.dice.exponential(700_000), place);
    throw new SimulatedCrash(name);
  }

  /** Snapshots are rarely installed, so failpoints during an installation crash at random without being armed. */
  private crashesInstalling(name: string): boolean {
    return (
      installing.has(name) &&
      !this.healed &&
      this.deps.options.faults.has("failpoint") &&
      this.dice.chance(0.1)
    );
  }

  private processDeps(): ProcessDeps {
    const { scheduler, options, coverage, trace, stateChecks, raftChecks, leaseChecks } = this.deps;
    return {
      scheduler,
      options,
      coverage,
      trace,
      checks: stateChecks,
      backups: this.deps.backups,
      sabotage: sabotageOf(options.bug),
      // The other runs keep their partial partitions, which Raft must survive too.
      links: (process) =>
        new PeerLinks(
          process,
          this.network,
          [...this.places.keys()],
          options.faults.has("degraded") || options.faults.has("badLink"),
          (message) => {
            if (message.type === "MsgAppResp" && message.reject) trace.note(message.index, message.term);
            raftChecks.sent(message);
            leaseChecks.sent(message);
            if (message.type === "MsgVoteResp" && !message.reject) this.mayCrashAfterVote(process);
          },
        ),
      failed: (process, error) => this.failed(process, error),
      mayCrash: (process, where, probability) => this.mayCrash(process, where, probability),
      started: (process) => {
        trace.event(`${process.name} is up`);
        this.deps.started(process);
      },
      observed: (process, effects) => this.observed(process, effects),
    };
  }

  private failed(process: MemberProcess, error: unknown): void {
    if (!process.alive || error instanceof SimulatedCrash) return;
    const place = this.places.get(process.machine.id)!;
    if (error instanceof DiskFailure) {
      this.crash(place, { power: false, why: error.message });
      this.startAfter(this.dice.exponential(1_000_000), place);
      return;
    }
    if (error instanceof DamageError && place.machine.disk.damaged !== undefined) {
      const isMisdirected = place.machine.disk.damaged === "misdirected";
      const atStart = process.running === undefined;
      this.deps.coverage.hit(
        isMisdirected
          ? "disk/misdirected write found"
          : atStart
            ? "disk/flip found at start"
            : "disk/flip found by a read",
      );
      this.lose(place, error.message);
      return;
    }
    if (error instanceof Violation) this.deps.violated(error);
    else this.deps.violated(new Violation("process", `${process.name} stopped: ${stackOf(error)}`));
  }

  /** Restarts the process so soon that another candidate of the same term can ask for its vote. */
  private mayCrashAfterVote(process: MemberProcess): void {
    const { faults } = this.deps.options;
    if (this.healed || !(faults.has("power") || faults.has("kill")) || !this.dice.chance(0.05)) return;
    const place = this.places.get(process.machine.id)!;
    this.deps.scheduler.after(1, process, () => {
      this.deps.coverage.hit("vote/crash right after it was given");
      this.crash(place, { power: faults.has("power"), why: "right after a vote" });
      this.startAfter(this.dice.exponential(5_000), place);
    });
  }

  /** Crashes with `probability`. Called at points where a crash is otherwise rare. */
  private mayCrash(process: MemberProcess, where: Branch, probability: number): void {
    const { faults } = this.deps.options;
    const power = faults.has("power");
    if (this.healed || !(power || faults.has("kill")) || !this.dice.chance(probability)) return;
    this.deps.coverage.hit(where);
    const place = this.places.get(process.machine.id)!;
    this.crash(place, { power, why: where });
    this.startAfter(this.dice.exponential(500_000), place);
    throw new SimulatedCrash(where);
  }

  private observed(process: MemberProcess, effects: Effects): void {
    const { scheduler, coverage } = this.deps;
    const { running } = process;
    if (running === undefined) return;
    for (const id of effects.proposed?.ids ?? []) {
      if (this.proposed.has(id)) coverage.hit("write/proposed again");
      this.proposed.add(id);
    }
    const { trace } = this.deps;
    trace.note(running.core.applied, running.core.state.mvcc.revision);
    if (effects.leaderChanged) {
      const { role, term, leader } = running.core.raft.state;
      trace.event(`${process.name} is ${role} in term ${term}, led by ${leader}`);
    }
    if (!effects.membershipChanged) return;
    const { membership } = running.core.state;
    if (!membership.isRemoved(process.machine.id)) return;
    if (running.seen.role === "leader") coverage.hit("leader/removed itself");
    const place = this.places.get(process.machine.id)!;
    const retire = (): void => {
      if (!this.retire(place)) scheduler.after(300_000, undefined, retire);
    };
    scheduler.after(this.dice.exponential(300_000), undefined, retire);
  }
}

const installing: ReadonlySet<string> = new Set([
  "raftBeforeApplySnap",
  "applyBeforeOpenSnapshot",
  "applyAfterOpenSnapshot",
  "raftAfterApplySnap",
  "raftBeforeSaveSnap",
  "raftAfterSaveSnap",
  "raftAfterWALRelease",
]);

/** The first one has the id `firstId`, and the others follow. */
export function initialMembersOf(count: number, firstId: MemberId): readonly InitialMember[] {
  return Array.from({ length: count }, (_, at) => {
    const id = firstId + BigInt(at);
    return { id, name: `m${id}`, peerUrls: [`http://m${id}:2380`] };
  });
}

function stackOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
