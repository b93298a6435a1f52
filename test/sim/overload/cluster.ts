/** Three members with slow CPUs and no faults. */

import { admissionFigures } from "../../../src/core/admission/figures.js";
import { Dice } from "../../support/dice.js";
import { replaceValue } from "../../support/planted/replace-method.js";
import { History } from "../checks/history.js";
import { RaftChecks } from "../checks/raft-checks.js";
import { initialMembersOf, Machines } from "../machine/machines.js";
import type { MemberProcess } from "../machine/member-process.js";
import type { Network } from "../machine/network.js";
import { optionsOf, type SimOptions } from "../options.js";
import { Run, runChanged } from "../runner/run.js";
import { type OverloadOptions, slowCpu } from "./options.js";

const windowSizes = ["costMin", "burstCostPerMs", "urgentCostMin"] as const;

/**
 * Runs a simulation in which each write stands for `scale` real ones. That makes it cheap. The window's sizes shrink too, because it would
 * otherwise hold seconds of work.
 */
export function simulateScaled<Result>(scale: number, simulate: () => Result): Promise<Result> {
  const shrink = () =>
    windowSizes.map((name) => replaceValue(admissionFigures, name, admissionFigures[name] / scale));
  return runChanged(shrink, simulate);
}

export class Cluster extends Run<SimOptions> {
  readonly members: readonly MemberProcess[];
  readonly network: Network;
  /** How often a member has become degraded. */
  degraded = 0;
  /** In appends to all followers. Without repetitions, each entry counts twice. */
  entriesSent = 0;
  /** The term of the last election that no leader asked for. A leader with a slow disk transfers its leadership on purpose. */
  electionTerm = 0;

  constructor(flood: OverloadOptions) {
    const options = optionsOf(flood.seed, {
      ...{ members: 3, faults: new Set(), preVote: true, cpu: slowCpu },
      ...{ snapshotCount: 10_000, catchUpEntries: 5_000, segmentBytes: 2 ** 18, ...flood.cluster },
    });
    super(options);
    const { scheduler, trace, coverage, violated } = this;
    const context = { scheduler, options, coverage, trace, history: new History() };
    const machines = new Machines({
      ...context,
      violated,
      initialMembers: initialMembersOf(options.members, 1n),
      networkDice: Dice.of(flood.seed, "network"),
      raftChecks: new RaftChecks(context),
      // Other simulations compare the stores, which takes too long with so many keys.
      stateChecks: { restored: async () => {}, core: () => {} },
      leaseChecks: {
        sent: (message) => {
          if (message.type === "MsgApp") this.entriesSent += message.entries.length;
          if (message.type === "MsgVote" && !message.forced)
            this.electionTerm = Math.max(this.electionTerm, message.term);
        },
      },
      started: (process) => this.countDegradations(process),
    });
    const { network } = machines;
    network.conditions.distanceUs = Math.max(1, 1_000 * flood.linkDelayMs);
    for (const place of machines.places.values()) {
      place.machine.disk.conditions.syncUs = 1_000 * flood.syncMs;
      if (flood.linkBytesPerSecond !== undefined)
        network.slowLinks.limit(place.machine.id, flood.linkBytesPerSecond, Infinity);
      machines.start(place);
    }
    this.members = machines.processes();
    this.network = network;
  }

  /** Throws the first error of a member. */
  runUntil(limitUs: number, isOver = (): boolean => false): void {
    this.catchAll(() => this.scheduler.run(limitUs, () => this.isOver() || isOver()));
    if (this.violation !== undefined) throw this.violation;
  }

  get term(): number {
    return Math.max(...this.members.map(({ running }) => running!.core.raft.state.term));
  }

  /** Where work waits. */
  describe(): string {
    const parts = this.members.map(({ role, running, cpu }) => {
      const { core, requests } = running!;
      const unapplied = core.raft.state.log.lastIndex() - core.applied;
      return `${role}: applied ${core.applied}, ${unapplied} more in the log, ${requests.proposalsPending} pending, ${Math.round(cpu!.unreadUs / 1_000)} ms unread`;
    });
    return [`${this.entriesSent} entries sent`, ...parts].join(" | ");
  }

  private countDegradations({ running }: MemberProcess): void {
    const { health } = running!;
    let wasDegraded = false;
    health.onChange(() => {
      const isDegraded = health.degradation !== undefined;
      if (isDegraded && !wasDegraded) this.degraded++;
      wasDegraded = isDegraded;
    });
  }
}
