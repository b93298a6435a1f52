/** The members of the cluster as this one knows them, and leadership transfer. */

import type { MemberId, Term } from "../../base/brand.js";
import { storeError } from "../../base/etcd/errors.js";
import type { LinkedMember } from "../../base/quorum.js";
import type { Caller } from "../../core/auth/caller.js";
import { type JoiningMember, joiningMembers } from "../../core/membership/joining-members.js";
import type { MemberRecord } from "../../core/membership/member-record.js";
import type { PeerState } from "../../core/ports/peer-transport.js";
import type { PartContext } from "../context.js";
import type { Cluster } from "../contract.js";
import { type Settings, scaledWaitMs, type Timers } from "../settings.js";
import { askOthers } from "./ask-others.js";
import type { LeaderWatch } from "./leader-watch.js";

/** A successor needs two syncs and two round trips. One that takes longer than this and the round trips is probably dead or cut off. */
const successorSyncsMs = 300;
/** A cluster that starts, or an operator, waits for the answers of the others. */
const answerMsMax = 500;

export class ClusterControl implements Cluster {
  constructor(
    private readonly options: Settings<"memberId" | "requestTimeoutMs"> & Timers,
    private readonly deps: PartContext<"core" | "driver" | "peers" | "clock"> & {
      readonly leaders: LeaderWatch;
      /** See `DiskIntake.isPaused`. */
      readonly isPaused: () => boolean;
    },
  ) {}

  get leader(): MemberId {
    return this.deps.leaders.current;
  }

  get isWithoutLeader(): boolean {
    const { leaders, clock } = this.deps;
    return leaders.isWithoutLeader(clock.monotonicMs());
  }

  get isCutOff(): boolean {
    const { leader } = this;
    if (leader !== this.options.memberId) return leader === 0n || !this.about(leader).isActive;
    const voters = this.members().filter(({ isLearner }) => !isLearner);
    return 2 * voters.filter(({ id }) => this.about(id).isActive).length <= voters.length;
  }

  get isLearner(): boolean {
    return this.deps.core.state.membership.member(this.options.memberId)?.isLearner ?? false;
  }

  get awaitsPromotion(): boolean {
    return this.deps.core.state.membership.plans.has(this.options.memberId);
  }

  members(): readonly MemberRecord[] {
    return this.deps.core.state.membership.members();
  }

  joining(): readonly JoiningMember[] {
    return joiningMembers(this.deps.core.state.membership);
  }

  async isSettled(): Promise<boolean> {
    const { core, peers } = this.deps;
    if (core.state.replication.isSettled) return true;
    const own = { memberId: this.options.memberId, members: this.members(), peers };
    const answers = await askOthers("describe", undefined, scaledWaitMs(answerMsMax, this.options), own);
    return answers.some(({ answer }) => answer !== "silent" && answer.isSettled);
  }

  about(id: MemberId): PeerState {
    return this.deps.peers.about(id);
  }

  brokenLinks(): readonly MemberId[] {
    return this.members().flatMap(({ id }) => {
      const { isActive, relay } = this.about(id);
      return isActive && relay === undefined ? [] : [id];
    });
  }

  /** This member's `LinkedMember.brokenLinks`, for the checks that protect the quorum. */
  unusableLinks(): readonly MemberId[] {
    return this.deps.isPaused() ? this.members().map(({ id }) => id) : this.brokenLinks();
  }

  async surveyLinks(): Promise<readonly LinkedMember<MemberId>[]> {
    const { memberId } = this.options;
    const members = this.members().filter(({ id }) => this.about(id).isActive);
    const own = { memberId, members, peers: this.deps.peers };
    const answers = await askOthers("vitals", undefined, scaledWaitMs(answerMsMax, this.options), own);
    const others = answers.map(({ id, answer }) => {
      const reported = answer === "silent" ? [] : answer.brokenLinks;
      // A member that is slow reports nothing. Its relay still knows.
      return { id, brokenLinks: [...reported, ...(this.about(id).relayedTo ?? [])] };
    });
    return [{ id: memberId, brokenLinks: this.unusableLinks() }, ...others];
  }

  async raiseTerm(term: Term): Promise<void> {
    const { core, driver, leaders, clock } = this.deps;
    const { memberId, electionTicks, heartbeatMs } = this.options;
    if (core.raft.state.term >= term) return;
    if (this.leader !== memberId) {
      driver.push({ type: "transferLeadership", target: memberId });
      await leaders.until((leader) => leader === memberId, { limitMs: electionTicks * heartbeatMs, clock });
    }
    driver.push({ type: "raiseTerm", term });
  }

  async moveLeader(target: MemberId, caller: Caller): Promise<void> {
    const { core, driver, leaders, clock } = this.deps;
    if (core.raft.state.leader !== this.options.memberId) throw storeError("NotLeader");
    const member = core.state.membership.member(target);
    if (member === undefined || member.isLearner) throw storeError("BadLeaderTransferee");
    // Raft would take this for the order to abort a transfer that is under way.
    if (target === this.options.memberId) return;
    driver.push({ type: "transferLeadership", target });
    const limitMs = Math.min(caller.untilMs - clock.monotonicMs(), this.options.requestTimeoutMs);
    if (!(await leaders.until((leader) => leader === target, { limitMs, clock })))
      throw storeError("Timeout");
  }

  /**
   * Transfers leadership, so that the others need not wait for an election timeout. If the first successor does not take over, the next
   * one is asked. If some voters are `isFit`, no other one is asked. Resolves within `limitMs`; this member may still lead then.
   *
   * Writes resume at once only if nobody was asked to campaign. Otherwise they wait until Raft ends the transfer: a new entry would make
   * the successor lose the election that deposes this leader.
   */
  async handOver(
    isFit: (id: MemberId) => boolean = () => true,
    limitMs = Number.POSITIVE_INFINITY,
  ): Promise<void> {
    const { core, driver, leaders, clock } = this.deps;
    const { state } = core.raft;
    const { memberId } = this.options;
    const untilMs = clock.monotonicMs() + limitMs;
    const isOver = (leader: MemberId): boolean => leader !== memberId && leader !== 0n;
    const leads = (): boolean => state.role === "leader";
    const successors = this.successors();
    const roundTripMs = Math.max(0, ...successors.map((id) => this.about(id).roundTripMs ?? 0));
    const awaitSuccessor = (): Promise<boolean> => {
      const leftMs = Math.max(0, untilMs - clock.monotonicMs());
      return leaders.until(isOver, { limitMs: Math.min(successorSyncsMs + 2 * roundTripMs, leftMs), clock });
    };
    for (const target of successors.some(isFit) ? successors.filter(isFit) : successors) {
      if (!leads() || clock.monotonicMs() >= untilMs) break;
      driver.push({ type: "transferLeadership", target });
      if (await awaitSuccessor()) return;
    }
    if (!leads()) await awaitSuccessor();
    else if (!state.leadership.isReplaceable) driver.push({ type: "transferLeadership", target: memberId });
  }

  /**
   * The voters that this leader reaches, those with the longest log first. Raft alone can not tell: it counts a member
   * as active for up to one election timeout after its end.
   */
  private successors(): readonly MemberId[] {
    const { core, peers } = this.deps;
    return [...core.raft.state.tracker.progress]
      .filter(([id, { isLearner }]) => id !== this.options.memberId && !isLearner && peers.about(id).isActive)
      .sort(([, a], [, b]) => b.match - a.match)
      .map(([id]) => id);
  }
}
