/** Takes changes of the members at any member, and brings them to the leader, which decides them (change-decisions.ts). */

import type { Index, MemberId } from "../../base/brand.js";
import { storeError } from "../../base/etcd/errors.js";
import { type Caller, isCancelled } from "../../core/auth/caller.js";
import type { ChangedMembers, MemberChange } from "../../core/membership/change.js";
import { requireOwnProgram } from "../../core/membership/own-program.js";
import type { ChangeDecision } from "../../core/ports/peer-rpcs.js";
import type { PartContext } from "../context.js";
import type { Changes } from "../contract.js";
import { type Settings, scaledWaitMs, type Timers } from "../settings.js";
import { pause } from "../timers/pause.js";
import { askLeader } from "./ask-leader.js";
import type { ChangeDecisions } from "./change-decisions.js";
import type { LeaderWatch } from "./leader-watch.js";

/**
 * A repair continues for so long without its caller. Its first step removes a member, and after that nobody else knows the URLs
 * under which the member has to come back.
 */
const repairMs = 30_000;
/** The pause between two checks of whether this member has applied a change. */
const lookAgainMs = 10;

export class MemberChanges implements Changes {
  private stopped = false;

  constructor(
    private readonly options: Settings<"memberId" | "requestTimeoutMs"> & Timers,
    private readonly deps: PartContext<"core" | "peers" | "clock"> & {
      readonly decisions: ChangeDecisions;
      readonly leaders: LeaderWatch;
      readonly selfManaged: { checkChange(change: MemberChange, caller: Caller): Promise<void> };
    },
  ) {}

  async change(change: MemberChange, caller: Caller): Promise<ChangedMembers> {
    const { core, leaders, clock, decisions } = this.deps;
    const { membership } = core.state;
    if (change.kind === "repair") requireOwnProgram(membership, "repairs");
    if (change.kind === "add" && change.plan !== undefined)
      requireOwnProgram(membership, "learners that get their vote by themselves");
    decisions.checkCutOff(change);
    await this.deps.selfManaged.checkChange(change, caller);
    // A leader of etcd does not check this.
    if (leaders.current !== this.options.memberId) await decisions.checkLinks(change);
    const startedMs = clock.monotonicMs();
    const untilMs =
      change.kind === "repair"
        ? startedMs + scaledWaitMs(repairMs, this.options)
        : Math.min(startedMs + this.options.requestTimeoutMs, caller.untilMs);
    const isStopped = (): boolean => this.stopped;
    const deps = { leaders, clock, isStopped };
    const isOwnEnd =
      (change.kind === "remove" || change.kind === "repair") && change.id === this.options.memberId;
    const asked = askLeader({ startedMs, untilMs }, this.asker(change, caller), deps);
    const decision = await asked.catch((error: unknown): ChangeDecision => {
      // This member ends, and the leader's answer did not come in time. But the log has the removal.
      if (change.kind !== "remove" || !isOwnEnd || !membership.isRemoved(change.id)) throw error;
      return { kind: "done", changed: { id: change.id, members: membership.members() }, index: core.applied };
    });
    if (decision.kind === "refused") throw storeError(decision.code);
    if (!isOwnEnd) await this.untilApplied(decision.index, untilMs);
    return decision.changed;
  }

  stop(): void {
    this.stopped = true;
  }

  /** Asks a leader. After an attempt without an answer, the next leader learns that this is a repetition. */
  private asker(change: MemberChange, caller: Caller) {
    const { core, decisions, peers } = this.deps;
    let isRepeated = false;
    let wasSent = false;
    return async (leader: MemberId, timeoutMs: number): Promise<ChangeDecision | "notLeader"> => {
      // An earlier attempt at a repair may have removed the member.
      if (isCancelled(caller) && !(wasSent && change.kind === "repair")) throw storeError("Canceled");
      wasSent = true;
      const request = { change, isRepeated, steadyMembers: decisions.steadyMembers() };
      try {
        if (leader === this.options.memberId) return await decisions.decide(request, timeoutMs);
        if (change.kind !== "repair" && core.state.membership.runsEtcd(leader))
          return await decisions.decideFor(leader, { change, isRepeated }, timeoutMs);
        return await peers.ask(leader, "changeMembers", request, timeoutMs);
      } catch (error) {
        isRepeated = true;
        throw error;
      }
    };
  }

  /** The caller's next read of the list at this member must show the change. */
  private async untilApplied(index: Index, untilMs: number): Promise<void> {
    const { core, clock } = this.deps;
    while (core.applied < index && !this.stopped && clock.monotonicMs() < untilMs)
      await pause(clock, lookAgainMs);
  }
}
