/**
 * One run: a cluster, its clients and its faults, on one thread and from one seed. Then all faults end, and the cluster
 * must recover and must have kept its promises.
 */

import { Dice } from "../support/dice.js";
import { sabotageOf } from "../support/planted/planted-bugs.js";
import { AvailabilityChecks } from "./checks/availability-checks.js";
import { ClientChecks } from "./checks/client-checks.js";
import { ConfigurationChecks } from "./checks/configuration-checks.js";
import { Ending } from "./checks/ending.js";
import { History } from "./checks/history.js";
import { LeaseChecks } from "./checks/lease-checks.js";
import { RaftChecks } from "./checks/raft-checks.js";
import { StateChecks } from "./checks/state-checks.js";
import { UserChecks } from "./checks/user-checks.js";
import { Admin } from "./clients/admin.js";
import { watchAnonymously } from "./clients/anonymous-watch.js";
import { BalancedClient } from "./clients/balanced-client.js";
import { SimulatedClient } from "./clients/clients.js";
import { LeaseClient } from "./clients/lease-clients.js";
import { clientUsers, UserAdmin } from "./clients/user-admin.js";
import { UserWatch } from "./clients/user-watch.js";
import { WatchClient } from "./clients/watch-clients.js";
import { BadLink } from "./faults/bad-link.js";
import { ChangeFaults } from "./faults/change-faults.js";
import { Degrader } from "./faults/degrader.js";
import { Distance } from "./faults/distance.js";
import { Firewall } from "./faults/firewall.js";
import { FullQuorum } from "./faults/full-quorum.js";
import { Nemesis } from "./faults/nemesis.js";
import { SlowCatchUp } from "./faults/slow-catch-up.js";
import { clockRates } from "./machine/local-clock.js";
import { initialMembersOf, Machines } from "./machine/machines.js";
import { MemberProcess } from "./machine/member-process.js";
import { electionTimeoutMs } from "./machine/process.js";
import type { SimOptions } from "./options.js";
import { Run } from "./runner/run.js";
import type { Outcome } from "./runner/simulator.js";
import { type Owner, outsidePromises } from "./scheduler.js";

export interface SimResult extends Outcome {
  readonly options: SimOptions;
}

/** Runs until the end or the first violation. Only one simulation may run at a time. */
export function simulate(options: SimOptions): Promise<SimResult> {
  return outsidePromises(() => new Simulation(options).run());
}

class Simulation extends Run<SimOptions> {
  private readonly history = new History();
  private readonly raftChecks: RaftChecks;
  private readonly clientChecks: ClientChecks;
  private readonly machines: Machines;
  private readonly availability: AvailabilityChecks;
  private readonly clients: (SimulatedClient | BalancedClient)[];
  private readonly watchers: WatchClient[];
  private readonly leaseChecks: LeaseChecks;
  private readonly leaseClients: LeaseClient[];
  private readonly userChecks: UserChecks;
  private readonly userAdmin: UserAdmin;

  constructor(options: SimOptions) {
    super(options);
    const { scheduler, trace, history, coverage } = this;
    const context = { scheduler, options, coverage, trace, history };
    this.raftChecks = new RaftChecks({ history, coverage });
    this.clientChecks = new ClientChecks({ history, coverage });
    const leaseChecks = new LeaseChecks({
      history,
      coverage,
      nowUs: () => scheduler.nowUs,
      rates: options.faults.has("clock") ? clockRates : { slowest: 1, fastest: 1 },
      extendMs: electionTimeoutMs,
      isDistant: () => this.machines.network.conditions.distanceUs > 0,
    });
    this.leaseChecks = leaseChecks;
    this.userChecks = new UserChecks({ coverage });
    const machines = new Machines({
      ...context,
      networkDice: Dice.of(options.seed, "network"),
      raftChecks: this.raftChecks,
      stateChecks: new StateChecks({
        history,
        coverage,
        leases: leaseChecks,
        configurations: new ConfigurationChecks({ history, books: this.raftChecks.books }),
        users: this.userChecks,
      }),
      leaseChecks,
      initialMembers: initialMembersOf(options.members, 1n),
      started: (process) => watchAnonymously(process, { scheduler, trace, users: this.userChecks }),
      violated: this.violated,
    });
    this.machines = machines;
    const processes = (): readonly MemberProcess[] => machines.processes();
    const deps = { ...context, checks: this.clientChecks, users: this.userChecks, processes };
    this.clients = Array.from(
      { length: options.clients },
      (_, at) => new SimulatedClient(`c${at}`, clientUsers[at % clientUsers.length]!, deps),
    );
    const availability = new AvailabilityChecks(options, { history, coverage, nowUs: () => scheduler.nowUs });
    this.availability = availability;
    if (options.faults.has("degraded")) {
      const sabotage = sabotageOf(options.bug);
      const routing = { availability, sabotage, network: this.machines.network, leases: leaseChecks };
      this.clients.push(new BalancedClient("b", { ...deps, ...routing }));
    }
    this.watchers = Array.from({ length: options.watchers }, (_, at) => new WatchClient(`w${at}`, deps));
    if (options.faults.has("users") && options.watchers > 0)
      for (const user of clientUsers.slice(1)) new UserWatch(user, deps).start();
    this.leaseClients = Array.from(
      { length: options.leaseClients },
      (_, at) => new LeaseClient(`l${at}`, at, { ...deps, leases: leaseChecks }),
    );
    this.userAdmin = new UserAdmin(deps);
  }

  run(): SimResult {
    const stopWatching = this.machines.watchFailpoints();
    this.supervise(() => this.act());
    stopWatching();
    const { answeredCount, readCount } = this.clientChecks;
    return {
      ...this.outcome({ writes: answeredCount, "linearizable reads": readCount }),
      options: this.options,
    };
  }

  private act(): void {
    const { scheduler, options, coverage, trace, history, isOver } = this;
    const { machines, clients, watchers, leaseClients } = this;
    const { network } = machines;
    const world = {
      scheduler,
      options,
      coverage,
      trace,
      history,
      machines,
      network,
      leases: this.leaseChecks,
    };
    const nemesis = new Nemesis(world);
    const admin = new Admin(world);
    for (const place of machines.places.values()) machines.start(place);
    for (const client of [...clients, ...watchers, ...leaseClients]) client.start();
    this.checkCountdowns();
    nemesis.start();
    new Degrader({ ...world, availability: this.availability }).start();
    new ChangeFaults(world).start();
    void new SlowCatchUp(world).run();
    void new Firewall(world).run();
    void new BadLink(world).run();
    void new Distance(world).run();
    void new FullQuorum(world).run();
    admin.start();
    this.userAdmin.start();
    scheduler.run(options.durationMs * 1_000, isOver);
    if (isOver()) return;
    trace.event("all faults have ended");
    for (const client of [...clients, ...leaseClients]) client.stop();
    for (const watcher of watchers) watcher.settle();
    admin.stop();
    this.userAdmin.stop();
    nemesis.heal();
    new Ending({ ...world, nemesis, watchers, users: this.userChecks, isOver }).run();
    if (isOver()) return;
    this.clientChecks.finish();
    this.availability.finish();
  }

  /** Checks the lease countdowns of the leaders every 250 ms. */
  private checkCountdowns(): void {
    for (const { name, running, pausedUntilUs } of this.machines.processes()) {
      if (running !== undefined && pausedUntilUs < this.scheduler.nowUs)
        this.leaseChecks.checkCountdowns(name, running.core.state.leases);
    }
    this.scheduler.after(250_000, undefined, () => this.checkCountdowns());
  }

  protected override afterEvent(owner: Owner | undefined): void {
    if (!(owner instanceof MemberProcess)) {
      super.afterEvent(owner);
      return;
    }
    this.trace.note(this.scheduler.nowUs, Number(owner.machine.id));
    const { running } = owner;
    if (running === undefined) return;
    if (owner.role === "leader" && running.seen.role !== "leader")
      this.clientChecks.elected(running.core.raft);
    this.raftChecks.afterEvent(running.core.raft, running.seen);
  }
}
