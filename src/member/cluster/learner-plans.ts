/**
 * Gives learners their vote without an operator, if they were added with a plan (membership/change.ts). The leader looks every
 * second. A learner that replaces a member takes over its vote in one step, by a joint configuration (Raft thesis, section
 * 4.3): the cluster never has a voter more, and never one less.
 */

import type { MemberId } from "../../base/brand.js";
import { emptyBytes } from "../../base/bytes.js";
import { StoreError } from "../../base/etcd/errors.js";
import type { Caller } from "../../core/auth/caller.js";
import type { LearnerPlan } from "../../core/membership/member-record.js";
import { checkReplace } from "../../core/membership/strict-checks.js";
import { ConfChangeTransition, ConfChangeType } from "../../core/raft/changes/conf-change.js";
import type { PartContext } from "../context.js";
import type { MemberRequests } from "../requests/requests.js";
import { type Settings, scaledWaitMs, type Timers } from "../settings.js";
import { pause } from "../timers/pause.js";
import type { ChangeDecisions } from "./change-decisions.js";

export const planIntervalMs = 1_000;
/** The timeout of one attempt, which includes RPCs to the other members. */
const attemptMs = 10_000;
const lookAgainMs = 10;

export class LearnerPlans {
  /** Attempts so far. They take the plans in turn, because a learner that is down must not hold up the others. */
  private attempts = 0;

  constructor(
    private readonly options: Settings<"memberId"> & Timers,
    private readonly deps: PartContext<"core" | "clock" | "logger"> & {
      readonly decisions: ChangeDecisions;
      readonly requests: MemberRequests;
    },
  ) {}

  /** Call it every second, but not while an earlier call is under way. */
  async look(): Promise<void> {
    const { core, decisions, logger } = this.deps;
    const plans = [...core.state.membership.plans];
    if (plans.length === 0 || core.raft.state.role !== "leader") return;
    const [learner, plan] = plans[this.attempts++ % plans.length]!;
    try {
      await decisions.serialized(scaledWaitMs(attemptMs, this.options), (caller) =>
        this.carryOut(learner, plan, caller),
      );
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      const fields = { "member-id": learner.toString(16), error: error.message };
      logger.debug(caller, "a learner does not get its vote yet", fields);
    }
  }

  /** Errors: LearnerNotReady, Unhealthy, and others that a later attempt may not have. */
  private async carryOut(learner: MemberId, plan: LearnerPlan, caller: Caller): Promise<void> {
    const { core, decisions, requests } = this.deps;
    await requests.linearize(caller);
    const { membership } = core.state;
    if (!membership.plans.has(learner)) return;
    const { replaces } = plan;
    const isReplacing = membership.member(replaces)?.isLearner === false;
    if (!isReplacing || core.forwarded.expectsEtcd || membership.hasEtcd) {
      await decisions.decideNext({ change: { kind: "promote", id: learner }, isRepeated: false }, caller);
      // etcd members end on a change of two members at once.
      if (isReplacing)
        await decisions.decideNext({ change: { kind: "remove", id: replaces }, isRepeated: false }, caller);
      return;
    }
    decisions.checkSynced(learner);
    await decisions.checkLinks({ kind: "replace", id: learner, replaced: replaces });
    checkReplace(replaces, decisions.view());
    const isAlone = membership.members().every(({ id, isLearner }) => isLearner || id === replaces);
    // The next leader replaces this member. A lone one replaces itself, and the new member then takes an election timeout to lead.
    if (replaces === this.options.memberId && !isAlone) await decisions.handOver();
    else if (core.raft.takesConfChange) await this.replace(replaces, learner, caller);
  }

  private async replace(leaver: MemberId, learner: MemberId, { untilMs }: Caller): Promise<void> {
    const { core, requests, clock, logger } = this.deps;
    requests.changeRoles({
      version: 2,
      transition: ConfChangeTransition.Auto,
      changes: [
        { type: ConfChangeType.AddNode, nodeId: learner },
        { type: ConfChangeType.RemoveNode, nodeId: leaver },
      ],
      context: emptyBytes,
    });
    while (!core.state.membership.isRemoved(leaver)) {
      if (core.raft.state.role !== "leader" || clock.monotonicMs() > untilMs) return;
      await pause(clock, lookAgainMs);
    }
    logger.info(caller, "a learner has replaced a member", {
      "member-id": learner.toString(16),
      "removed-member-id": leaver.toString(16),
    });
  }
}

const caller = "member/learner-plans";
