/**
 * The operator of the cluster. It adds and promotes learners, removes members, replaces members with a damaged disk,
 * changes several roles at once through joint configurations, and transfers leadership. It never makes a change that would
 * leave the cluster without a quorum of healthy members.
 */
import type { MemberId } from "../../../src/base/brand.js";
import { StoreError } from "../../../src/base/etcd/errors.js";
import type { MemberChange } from "../../../src/core/membership/change.js";
import {
  type ConfChangeSingle,
  ConfChangeTransition,
  ConfChangeType,
} from "../../../src/core/raft/changes/conf-change.js";
import { leaveJointChange } from "../../core/raft/network.js";
import { Dice } from "../../support/dice.js";
import { patientClient } from "../../support/fakes/callers.js";
import { isUnknown } from "../checks/client-checks.js";
import type { Branch } from "../checks/coverage.js";
import type { ClusterContext, Machines, Place } from "../machine/machines.js";
import type { MemberProcess } from "../machine/member-process.js";

export interface AdminDeps extends ClusterContext {
  readonly machines: Machines;
}

/** Members that may be added beyond the number of initial members. */
const extraMembersMax = 1;
/** A change with an unknown outcome may still be applied during this time. */
const unknownOutcomeUs = 4_000_000;

export class Admin {
  private readonly dice: Dice;
  private stopped = false;
  /** Number of peer URLs given out. */
  private urls = 0;

  constructor(private readonly deps: AdminDeps) {
    this.dice = Dice.of(deps.options.seed, "admin");
  }

  start(): void {
    const { faults } = this.deps.options;
    if (faults.has("membership")) this.repeat(1_500_000, () => this.changeMembers());
    if (faults.has("joint")) this.repeat(2_500_000, () => this.changeRoles());
    if (faults.has("transfer")) this.repeat(3_000_000, () => this.moveLeader());
  }

  stop(): void {
    this.stopped = true;
  }

  private repeat(meanUs: number, act: () => void): void {
    this.deps.scheduler.after(this.dice.exponential(meanUs), undefined, () => {
      if (this.stopped) return;
      act();
      this.repeat(meanUs, act);
    });
  }

  /** Makes the next useful change of the membership, if there is one. */
  private changeMembers(): void {
    const { history, machines, options } = this.deps;
    machines.startNewcomers(history.configuration);
    const { voters, learners, votersOutgoing } = history.configuration;
    if (votersOutgoing.length > 0 || voters.length === 0) return;
    const place = (id: MemberId): Place | undefined => machines.places.get(id);
    const lost = [...learners, ...voters].find((id) => place(id)?.state === "lost");
    if (lost !== undefined && (learners.includes(lost) || this.survives(voters, lost))) {
      this.remove(lost);
      return;
    }
    // Two changes at once: the leader must make them one after the other.
    if (this.dice.chance(0.3)) this.moveAddress(this.dice.pick([...voters, ...learners]));
    const learner = learners[0];
    if (learner !== undefined) {
      // It may be too early for that. The leader must refuse it then.
      if (this.dice.chance(0.15)) this.remove(learner);
      else this.promote(learner);
      return;
    }
    if (voters.length < options.members + extraMembersMax) this.add(this.dice.chance(0.8));
    else if (voters.every((id) => this.isHealthy(id))) {
      const leaver = this.dice.pick(voters);
      if (this.survives(voters, leaver)) this.remove(leaver);
    }
  }

  /** True if the voters without `leaver` still have a quorum of healthy members. */
  private survives(voters: readonly MemberId[], leaver: MemberId): boolean {
    const left = voters.filter((id) => id !== leaver);
    return left.length >= 3 && left.filter((id) => this.isHealthy(id)).length > left.length / 2;
  }

  private isHealthy(id: MemberId): boolean {
    const place = this.deps.machines.places.get(id);
    return place !== undefined && place.state !== "lost" && place.machine.disk.damaged === undefined;
  }

  private hasCaughtUp(id: MemberId): boolean {
    const process = this.deps.machines.processOf(id);
    if (process?.running === undefined) return false;
    const index = Math.min(process.running.core.applied, process.machine.book.durableIndex);
    return index + 50 >= this.deps.history.lastIndex;
  }

  private add(isLearner: boolean): void {
    const added = isLearner ? "member/learner added" : "member/voter added";
    const plan = isLearner && this.dice.chance(0.3) ? { replaces: this.replaceable() } : undefined;
    this.change({ kind: "add", peerUrls: [this.nextUrl()], isLearner, plan }, added);
  }

  /** A voter that the cluster can do without; 0 for none. */
  private replaceable(): MemberId {
    const { voters } = this.deps.history.configuration;
    const leaver = this.dice.pick(voters);
    return leaver !== undefined && this.survives(voters, leaver) ? leaver : 0n;
  }

  private promote(id: MemberId): void {
    const isLearner = this.deps.machines
      .processes()
      .some(({ running }) => running?.core.state.membership.member(id)?.isLearner === true);
    if (isLearner) this.change({ kind: "promote", id }, "member/learner promoted");
    // A joint change has made it a learner, and the list of members does not say so.
    else if (this.hasCaughtUp(id)) this.proposeJoint([{ type: ConfChangeType.AddNode, nodeId: id }]);
  }

  private remove(id: MemberId): void {
    this.change({ kind: "remove", id }, "member/removed");
  }

  private moveAddress(id: MemberId): void {
    this.change({ kind: "update", id, peerUrls: [this.nextUrl()] }, "member/updated");
  }

  private nextUrl(): string {
    return `http://n${++this.urls}:2380`;
  }

  private change(change: MemberChange, done: Branch): void {
    const process = this.someProcess();
    const { coverage, scheduler, trace, machines } = this.deps;
    if (process === undefined) return;
    const whom = "id" in change ? change.id.toString(16) : change.peerUrls[0];
    trace.event(`admin asks ${process.name}: ${change.kind} ${whom}`);
    // A new address does not change who has a vote.
    const changingUntil = (timeUs: number): void => {
      if (change.kind !== "update") machines.changingUntil(timeUs);
    };
    changingUntil(scheduler.nowUs + unknownOutcomeUs);
    scheduler.after(100, process, () => {
      process.running?.member.changes.change(change, patientClient).then(
        () => {
          changingUntil(scheduler.nowUs);
          coverage.hit(done);
        },
        (error: unknown) => {
          if (!(error instanceof StoreError)) throw error;
          coverage.hit("member/change refused");
          trace.event(`${change.kind} ${whom} is refused: ${error.message}`);
          changingUntil(scheduler.nowUs + (isUnknown(error) ? unknownOutcomeUs : 0));
        },
      );
    });
  }

  /** Changes several roles at once through a joint configuration. Ends one that does not end by itself. */
  private changeRoles(): void {
    const { history, machines } = this.deps;
    const { voters, learners, votersOutgoing, autoLeave } = history.configuration;
    if (votersOutgoing.length > 0) {
      if (!autoLeave) this.proposeJoint([]);
      return;
    }
    const changes: ConfChangeSingle[] = [];
    const learner = learners.find((id) => this.hasCaughtUp(id));
    // Make only single changes while a disk is damaged.
    if (!voters.every((id) => this.isHealthy(id))) return;
    if (learner !== undefined) changes.push({ type: ConfChangeType.AddNode, nodeId: learner });
    const leaver = this.dice.pick(voters);
    if (leaver !== undefined && learners.length === 0 && this.survives(voters, leaver)) {
      changes.push({ type: ConfChangeType.AddLearnerNode, nodeId: leaver });
    }
    // The mistake of an operator: a removed member must not come back, also not through a joint change.
    const removed = this.dice.pick([...machines.places.values()].filter(({ state }) => state === "removed"));
    if (removed !== undefined && this.dice.chance(0.3))
      changes.push({ type: ConfChangeType.AddNode, nodeId: removed.machine.id });
    if (changes.length > 0) this.proposeJoint(changes);
  }

  private proposeJoint(changes: readonly ConfChangeSingle[]): void {
    const process = this.someProcess();
    if (process === undefined) return;
    const transition = this.dice.chance(0.5)
      ? ConfChangeTransition.JointImplicit
      : ConfChangeTransition.JointExplicit;
    const change =
      changes.length === 0 ? leaveJointChange : ({ ...leaveJointChange, transition, changes } as const);
    this.deps.trace.event(
      `admin proposes a joint change of ${changes.map(({ nodeId }) => nodeId)} at ${process.name}`,
    );
    this.deps.scheduler.after(100, process, () => {
      const { running } = process;
      running?.core.raft.proposeConfChange(change);
      // This event withdraws nothing. It only makes the driver run a turn.
      running?.driver.push({ type: "abandon", ids: [], reads: [] });
    });
  }

  private moveLeader(): void {
    const { machines, scheduler, trace, coverage } = this.deps;
    const leader = machines.processes().find(({ role }) => role === "leader");
    const target = this.someProcess();
    if (leader === undefined || target === undefined || target === leader) return;
    trace.event(`admin transfers leadership from ${leader.name} to ${target.name}`);
    scheduler.after(100, leader, () => {
      leader.running?.cluster.moveLeader(target.machine.id, patientClient).then(
        () => coverage.hit("leader/transferred"),
        (error: unknown) => {
          if (!(error instanceof StoreError)) throw error;
        },
      );
    });
  }

  private someProcess(): MemberProcess | undefined {
    const processes = this.deps.machines.processes().filter(({ running }) => running !== undefined);
    return processes.length === 0 ? undefined : this.dice.pick(processes);
  }
}
