/**
 * Decides changes of the members while this member leads, also those that were requested at another member. They are
 * decided one after the other, so that each check sees the result of the change before. Example: a lone member may add
 * a second one. Two additions at the same time would leave it without a quorum.
 */

import { InOrder } from "../../base/async/in-order.js";
import type { MemberId } from "../../base/brand.js";
import { isStoreError, storeError } from "../../base/etcd/errors.js";
import { isPaused } from "../../base/quorum.js";
import { RequestField } from "../../core/apply/raft-request.js";
import { type Caller, otherMember, ownServer } from "../../core/auth/caller.js";
import {
  type ChangeRefusal,
  changeRefusals,
  type MemberChange,
  readPeerUrls,
} from "../../core/membership/change.js";
import { encodeChangeContext } from "../../core/membership/member-record.js";
import type { Membership } from "../../core/membership/membership.js";
import {
  type ClusterView,
  checkStrictly,
  dependsOnLinks,
  splitsQuorum,
  type VoterChange,
} from "../../core/membership/strict-checks.js";
import type { ChangeDecision, ChangeRequest } from "../../core/ports/peer-rpcs.js";
import { type ConfChange, ConfChangeType } from "../../core/raft/changes/conf-change.js";
import type { PartContext } from "../context.js";
import type { MemberRequests } from "../requests/requests.js";
import type { Settings } from "../settings.js";
import type { StoreKeeper } from "../store/store-keeper.js";
import { pause } from "../timers/pause.js";
import { endAlarm } from "../upkeep/alarm-request.js";
import type { ClusterControl } from "./cluster-control.js";
import { memberIdOf } from "./ids.js";

type Repair = Extract<MemberChange, { readonly kind: "repair" }>;
/** One change of raft's configuration. */
type SingleChange = Exclude<MemberChange, Repair>;
/** A removal can be the first step of a repair, and is then checked as one. */
type Step = SingleChange & { readonly repair?: Repair; readonly steadyMembers?: readonly MemberId[] };

/** A link that has stood this long counts as steady, as in etcd. */
const steadyLinkMs = 5_000;
/** A learner is in sync if it has this part of the leader's log, as in etcd. */
const syncedPart = 0.9;
/** Changes that may wait for the one under way: more than a cluster has members. */
const changesWaitingMax = 64;
/** Pause until the leader looks again whether an earlier change is over. */
const lookAgainMs = 10;

export class ChangeDecisions {
  /** Learners that got their vote here. */
  promotions = 0;
  private waiting = 0;
  private readonly decisions = new InOrder();

  constructor(
    private readonly options: Settings<"memberId" | "learnersMax" | "strictChanges">,
    private readonly deps: PartContext<"core" | "peers" | "clock" | "promotionRefused"> & {
      readonly cluster: ClusterControl;
      readonly requests: MemberRequests;
      readonly keeper: StoreKeeper;
      /** See `HealthMonitor.leaveStalledDisk`. */
      readonly leaveStalledDisk: () => Promise<void>;
    },
  ) {}

  /** Errors: RequestTooManyRequests, Timeout, TimeoutDueToLeaderFail, Stopped. */
  decide(request: ChangeRequest, timeoutMs: number): Promise<ChangeDecision | "notLeader"> {
    return this.withRefusals(request.change, () => {
      if (!request.isRepeated) this.checkCutOff(request.change);
      return this.serialized(timeoutMs, (caller) => this.decideNext(request, caller));
    });
  }

  /**
   * The same for a leader that runs etcd. It decides promotions, because only a leader knows how far a learner is. Any other change is
   * checked by the member that was asked, which puts it into the log itself.
   */
  decideFor(
    leader: MemberId,
    { change, isRepeated }: { readonly change: SingleChange; readonly isRepeated: boolean },
    timeoutMs: number,
  ): Promise<ChangeDecision | "notLeader"> {
    const { core, requests, peers } = this.deps;
    const decideNow = async (caller: Caller): Promise<ChangeDecision | "notLeader"> => {
      await requests.linearize(caller);
      const earlier = isRepeated ? alreadyChanged(change, core.state.membership) : undefined;
      if (earlier !== undefined) return this.done(earlier);
      if (change.kind === "promote") {
        const decision = await peers.ask(leader, "changeMembers", { change, isRepeated }, timeoutMs);
        if (decision === "notLeader" || decision.kind === "refused") return decision;
        await requests.linearize(caller);
        return this.done(change.id);
      }
      this.check(change);
      const confChange = this.confChangeOf(change);
      await requests.changeConfiguration((id) => ({ ...confChange, id }), caller);
      return this.done(confChange.nodeId);
    };
    return this.withRefusals(change, () => this.serialized(timeoutMs, decideNow));
  }

  private async withRefusals(
    change: MemberChange,
    decide: () => Promise<ChangeDecision | "notLeader">,
  ): Promise<ChangeDecision | "notLeader"> {
    try {
      // A repair takes the stored URLs of the member, which an earlier release may not have checked.
      if ("peerUrls" in change && readPeerUrls(change.peerUrls) === undefined)
        throw storeError("MemberBadURLs");
      return await decide();
    } catch (error) {
      const code = refusalOf(error);
      if (code === undefined) throw error;
      if (change.kind === "promote") this.deps.promotionRefused(code);
      return { kind: "refused", code };
    }
  }

  /** Calls `act` when all changes that came before are decided. Errors: RequestTooManyRequests, and those of `act`. */
  async serialized<Result>(timeoutMs: number, act: (caller: Caller) => Promise<Result>): Promise<Result> {
    if (this.waiting >= changesWaitingMax) throw storeError("RequestTooManyRequests");
    const caller = { ...otherMember, untilMs: this.deps.clock.monotonicMs() + timeoutMs };
    this.waiting++;
    return this.decisions.run(() => act(caller)).finally(() => this.waiting--);
  }

  /**
   * Refuses a change at once if no quorum can be asked and this member's own state forbids it, as in etcd. Otherwise the caller
   * would wait for its timeout. With a quorum, the newest state decides. Errors: MemberNotEnoughStarted, Unhealthy, and at a
   * leader MemberNotFound and LearnerNotReady.
   */
  checkCutOff(change: MemberChange): void {
    const { core, cluster } = this.deps;
    if (!cluster.isCutOff) return;
    if (change.kind === "promote" && core.raft.state.role === "leader") this.checkSynced(change.id);
    this.checkStrictly(change);
  }

  private checkStrictly(change: MemberChange, steadyElsewhere?: readonly MemberId[]): void {
    if (this.isStrict(change)) checkStrictly(change, this.view(steadyElsewhere));
  }

  /** Errors: Unhealthy if the voters would not reach each other after the change; LearnerNotReady for a paused learner. */
  async checkLinks(change: VoterChange): Promise<void> {
    if (this.isStrict(change)) await this.requireLinks(change);
  }

  /** The strict checks, whatever the flags say. Errors: MemberNotEnoughStarted, Unhealthy, TooManyLearners. */
  async checkAutomatic(change: MemberChange): Promise<void> {
    await this.requireLinks(change);
    checkStrictly(change, this.view());
    this.checkLearners(change);
  }

  /** Checks the number of learners for an automatic change. Errors: TooManyLearners. */
  checkLearners(change: MemberChange): void {
    if (change.kind === "remove") return;
    const leaver = change.kind === "repair" ? change.id : undefined;
    this.deps.core.state.membership.checkLearners(this.options.learnersMax, leaver);
  }

  private async requireLinks(change: VoterChange): Promise<void> {
    const { core, cluster } = this.deps;
    if (!dependsOnLinks(change)) return;
    const running = await cluster.surveyLinks();
    const getsVote = change.kind === "promote" || change.kind === "replace";
    if (getsVote && running.some((one) => one.id === change.id && isPaused(one)))
      throw storeError("LearnerNotReady");
    if (splitsQuorum(change, core.state.membership.members(), running)) throw storeError("Unhealthy");
  }

  /** A repair or replacement is checked also without --strict-reconfig-check: the member may be wrong, but its vote counts. */
  private isStrict({ kind }: VoterChange): boolean {
    return this.options.strictChanges || kind === "repair" || kind === "replace";
  }

  /** Call it only within `serialized`. Errors: those that `changeRefusals` names, and those of `decide`. */
  decideNext(
    { change, isRepeated, steadyMembers = [] }: ChangeRequest,
    caller: Caller,
  ): Promise<ChangeDecision | "notLeader"> {
    if (change.kind === "repair") return this.repair(change, isRepeated, caller);
    return this.carryOut({ ...change, steadyMembers }, isRepeated, caller);
  }

  private async carryOut(
    change: Step,
    isRepeated: boolean,
    caller: Caller,
  ): Promise<ChangeDecision | "notLeader"> {
    const { core, requests, clock } = this.deps;
    // After this, the list of members has every change of earlier leaders.
    await requests.linearize(caller);
    if (isRepeated) {
      const id = alreadyChanged(change, core.state.membership);
      if (id !== undefined) return this.done(id);
    }
    await this.checkLinks(change.repair ?? change);
    if (change.kind === "remove" && change.id === this.options.memberId) {
      // The next leader removes this member. Otherwise the cluster would wait an election timeout for a new leader.
      this.check(change);
      await this.handOver();
    } else if (change.kind === "add" || change.kind === "remove") {
      // A removal waits for this disk, and so does the snapshot for a new voter, without which the others may be no quorum.
      await this.deps.leaveStalledDisk();
    }
    while (core.raft.state.role === "leader") {
      if (clock.monotonicMs() >= caller.untilMs) throw storeError("Timeout");
      if (core.raft.takesConfChange) {
        this.check(change);
        const confChange = this.confChangeOf(change);
        if (await this.isApplied(confChange, caller)) {
          if (change.kind === "promote") this.promotions++;
          // The removed member ends now. If this one forgot the removal in a power failure, it could need that vote.
          if (change.kind === "remove") await this.deps.keeper.flushTo(core.applied);
          return this.done(confChange.nodeId);
        }
      }
      await pause(clock, lookAgainMs);
    }
    return "notLeader";
  }

  /**
   * The next leader decides a change that removes this one, and checks its own links. A voter that has just started would refuse what this
   * member has accepted.
   */
  handOver(): Promise<void> {
    return this.deps.cluster.handOver(this.view().isConnected);
  }

  private async repair(
    repair: Repair,
    isRepeated: boolean,
    caller: Caller,
  ): Promise<ChangeDecision | "notLeader"> {
    const { core, requests } = this.deps;
    const { id, peerUrls } = repair;
    const addition = { kind: "add", peerUrls, isLearner: true, plan: { replaces: 0n } } as const;
    await requests.linearize(caller);
    const { membership, alarms } = core.state;
    if (!isRepeated || !membership.isRemoved(id)) {
      // Check the addition before the removal: the cluster must not lose a member that it can not replace.
      membership.checkLearners(this.options.learnersMax, id);
      const removal = await this.carryOut(
        { kind: "remove", id, mayReturn: true, repair },
        isRepeated,
        caller,
      );
      if (removal === "notLeader") return removal;
    }
    // The others agree, so the cluster can accept writes again.
    const corrupt = alarms.list("CORRUPT").filter(({ memberId }) => memberId === id);
    for (const alarm of corrupt) await requests.propose(RequestField.Alarm, endAlarm(alarm), ownServer);
    return this.decideNext({ change: addition, isRepeated }, caller);
  }

  /** False if raft did not take the change: it stopped leading meanwhile, or has too many entries under way. */
  private async isApplied(confChange: Omit<ConfChange, "id">, caller: Caller): Promise<boolean> {
    try {
      await this.deps.requests.changeConfiguration((id) => ({ ...confChange, id }), caller);
      return true;
    } catch (error) {
      if (isStoreError(error, "RequestTooManyRequests")) return false;
      throw error;
    }
  }

  private done(id: MemberId): ChangeDecision {
    const { core } = this.deps;
    return { kind: "done", changed: { id, members: core.state.membership.members() }, index: core.applied };
  }

  /** Errors: as the log would give them, and those that only a leader can find. */
  private check(change: Step): void {
    if (change.kind === "promote") this.checkSynced(change.id);
    const { membership } = this.deps.core.state;
    const replaces = change.kind === "add" ? change.plan?.replaces : undefined;
    // A learner that replaces a member must be accepted while that member is down.
    if (replaces === undefined || replaces === 0n)
      this.checkStrictly(change.repair ?? change, change.steadyMembers);
    else if (membership.member(replaces)?.isLearner !== false) throw storeError("MemberNotFound");
    const voters = membership.members().filter(({ isLearner }) => !isLearner);
    // Raft cannot continue without a voter, whatever the flags say.
    if (change.kind === "remove" && voters.length === 1 && voters[0]!.id === change.id)
      throw storeError("MemberNotEnoughStarted");
    if (change.kind === "add") {
      membership.checkUrlsFree(change.peerUrls);
      // Only here: members with other flags would otherwise have other lists.
      if (change.isLearner) membership.checkLearners(this.options.learnersMax);
    }
  }

  /** Errors: MemberNotFound, LearnerNotReady. */
  checkSynced(id: MemberId): void {
    const { progress } = this.deps.core.raft.state.tracker;
    const learner = progress.get(id);
    if (learner === undefined) throw storeError("MemberNotFound");
    const own = progress.get(this.options.memberId)!;
    const isSynced = learner.match >= syncedPart * own.match;
    // With a vote, a learner that is down could cost the cluster its quorum.
    const isGone = this.options.strictChanges && learner.isLearner && !this.view().isReachable(id);
    if (!isSynced || isGone) throw storeError("LearnerNotReady");
  }

  steadyMembers(): readonly MemberId[] {
    const { members, isConnected } = this.view();
    return members.map(({ id }) => id).filter(isConnected);
  }

  /** A member that another one has found steady counts as connected if this one reaches it now. */
  view(steadyElsewhere: readonly MemberId[] = []): ClusterView {
    const { core, peers } = this.deps;
    return {
      members: core.state.membership.members(),
      isConnected: (id) => {
        const { activeMs, isActive } = peers.about(id);
        return activeMs > steadyLinkMs || (isActive && steadyElsewhere.includes(id));
      },
      isReachable: (id) => peers.about(id).isActive,
    };
  }

  private confChangeOf(change: SingleChange): Omit<ConfChange, "id"> {
    const context = { peerUrls: [], isLearner: false, name: "", isPromote: false, plan: undefined };
    switch (change.kind) {
      case "add": {
        const id = this.newId(change.peerUrls);
        const { peerUrls, isLearner, plan } = change;
        const type = isLearner ? ConfChangeType.AddLearnerNode : ConfChangeType.AddNode;
        return confChange(type, id, encodeChangeContext(id, { ...context, peerUrls, isLearner, plan }));
      }
      case "remove": {
        const encoded = encodeChangeContext(change.id, { ...context, isExcluded: !change.mayReturn });
        return confChange(ConfChangeType.RemoveNode, change.id, encoded);
      }
      case "update": {
        const { id, peerUrls } = change;
        // etcd before 3.5.31 and 3.6.12 takes over what the context says of the vote.
        const isLearner = this.deps.core.state.membership.member(id)?.isLearner ?? false;
        const encoded = encodeChangeContext(id, { ...context, peerUrls, isLearner });
        return confChange(ConfChangeType.UpdateNode, id, encoded);
      }
      case "promote": {
        const { id } = change;
        const encoded = encodeChangeContext(id, { ...context, isPromote: true });
        return confChange(ConfChangeType.AddNode, id, encoded);
      }
    }
  }

  /** The id depends on the time, so that a member that comes back gets another one. */
  private newId(peerUrls: readonly string[]): MemberId {
    const { membership } = this.deps.core.state;
    for (let seconds = Math.floor(this.deps.clock.nowMs() / 1_000); ; seconds++) {
      const id = memberIdOf(peerUrls, "", seconds);
      if (membership.member(id) === undefined && !membership.isRemoved(id)) return id;
    }
  }
}

function confChange(type: ConfChangeType, nodeId: MemberId, context: Uint8Array): Omit<ConfChange, "id"> {
  return { version: 1, type, nodeId, context };
}

/** The id of the member where an earlier attempt has made the change; undefined if none has. */
function alreadyChanged(change: SingleChange, membership: Membership): MemberId | undefined {
  if (change.kind === "remove") return membership.isRemoved(change.id) ? change.id : undefined;
  const isWanted = (peerUrls: readonly string[], id: MemberId): boolean =>
    membership.member(id)?.peerUrls.join() === peerUrls.join();
  switch (change.kind) {
    case "add":
      return membership.members().find(({ id, name }) => name === "" && isWanted(change.peerUrls, id))?.id;
    case "update":
      return isWanted(change.peerUrls, change.id) ? change.id : undefined;
    case "promote":
      return membership.member(change.id)?.isLearner === false ? change.id : undefined;
  }
}

/** Undefined if nothing is known after this error: another attempt may succeed, or have succeeded. */
function refusalOf(error: unknown): ChangeRefusal | undefined {
  return changeRefusals.find((code) => isStoreError(error, code));
}
