/**
 * Keeps the log right about which members run etcd. While one does, entries have the effect that they have there, at all members
 * (`Membership.hasEtcd`). etcd members say it themselves when they start. Two cases are left:
 *
 * - One joins a cluster of ours. The leader writes it down before it sends that member anything, because the log up to there can
 *   have entries that etcd does not know, or that have another effect in it. If nothing can be written without that member, it gets the
 *   log from there on first: a new cluster of both programs, or a second member that came with a vote.
 * - This member has its data from an etcd member, which does not know the programs of the others.
 */

import { StoreError } from "../../base/etcd/errors.js";
import { RequestField } from "../../core/apply/raft-request.js";
import { ownServer } from "../../core/auth/caller.js";
import { type MemberRecord, withEtcdSince } from "../../core/membership/member-record.js";
import { ClusterMemberAttrSetRequest } from "../../gen/membership.js";
import type { PartContext } from "../context.js";
import type { MemberRequests } from "../requests/requests.js";
import type { Settings } from "../settings.js";

const caller = "member/member-programs";
export const programsIntervalMs = 500;

export class MemberPrograms {
  /** Why an etcd member does not get the log yet; logged once. */
  private waitReason: string | undefined;

  constructor(
    private readonly options: Settings<"memberId">,
    private readonly deps: PartContext<"core" | "peers" | "logger"> & { readonly requests: MemberRequests },
  ) {}

  /** Call it regularly, but not while an earlier call is under way. */
  async look(): Promise<void> {
    const { core, peers, logger } = this.deps;
    const { membership } = core.state;
    const others = membership.members().filter(({ id }) => id !== this.options.memberId);
    const programs = others.map((member) => ({ member, program: peers.about(member.id).program }));
    const arrives = programs.some(
      ({ member, program }) => program === "etcd" && !membership.runsEtcd(member.id),
    );
    const mayCome = arrives && core.raft.state.role === "leader";
    const needsIt = mayCome && !this.hasOwnQuorum();
    this.waitReason = mayCome ? this.findWaitReason(needsIt) : undefined;
    const comes = mayCome && this.waitReason === undefined;
    if (!arrives) core.logCompaction.close();
    else if (comes && needsIt) core.logCompaction.openAfter(core.applied);
    core.forwarded.expectsEtcd = comes || core.logCompaction.isOpen;
    for (const { member, program } of programs) {
      if (program === undefined || (program === "etcd") === membership.runsEtcd(member.id)) continue;
      if (program === "etcd" && !comes) continue;
      try {
        await this.write(member, program === "etcd");
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        logger.warn(caller, "failed to write down the program of a member", { error: error.message });
      }
    }
  }

  /** True if our own members can commit entries without any etcd member. */
  private hasOwnQuorum(): boolean {
    const { core, peers } = this.deps;
    const { voters } = core.state.confState;
    const own = voters.filter((id) => peers.about(id).program === "quorate");
    return own.length > voters.length / 2;
  }

  private findWaitReason(needsIt: boolean): string | undefined {
    const { core, logger } = this.deps;
    const { usage, confState } = core.state;
    let text: string | undefined;
    if (usage.uses().length > 0) text = "etcd has no usage limits; remove them, and the etcd member joins";
    else if (confState.votersOutgoing.length > 0) text = "a member is being replaced";
    else if (needsIt && core.hasPrivateAhead)
      text =
        "the log has a change that etcd does not know, and that can not be committed without this member";
    if (text !== undefined && text !== this.waitReason)
      logger.warn(caller, "an etcd member waits", { reason: text });
    return text;
  }

  private async write({ id, name, clientUrls }: MemberRecord, runsEtcd: boolean): Promise<void> {
    const memberAttributes = { name, clientUrls: [...clientUrls] };
    const body = ClusterMemberAttrSetRequest.encode({ memberID: id, memberAttributes }).finish();
    // The applied index replaces this one.
    const noted = runsEtcd ? withEtcdSince(body, 1) : body;
    await this.deps.requests.propose(RequestField.ClusterMemberAttrSet, noted, ownServer);
    this.deps.logger.info(caller, "wrote down the program of a member", {
      "member-id": id.toString(16),
      program: runsEtcd ? "etcd" : "quorate",
    });
  }
}
