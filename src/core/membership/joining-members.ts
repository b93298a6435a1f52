/**
 * Who the learners are that await their promotion. A rebuild removes a voter and adds a learner at its peer URL, and the member list has no
 * name for that learner until it has all data. Self-managed membership logs the name. After `member repair`, only a member that has seen the
 * removal knows it.
 */
import type { MemberId } from "../../base/brand.js";
import { AutomaticChange_Kind as Kind } from "../../gen/lifecycle.js";
import type { Membership } from "./membership.js";

export interface JoiningMember {
  readonly id: MemberId;
  /** "" if it is unknown. */
  readonly name: string;
  /** True if the cluster has one voter fewer until its promotion. */
  readonly isRebuilt: boolean;
}

export function joiningMembers(
  membership: Pick<Membership, "members" | "plans" | "selfManaged" | "lastRemovedVoter">,
): readonly JoiningMember[] {
  const { plans, selfManaged, lastRemovedVoter } = membership;
  return membership.members().flatMap(({ id, name, peerUrls }) => {
    const plan = plans.get(id);
    if (plan === undefined) return [];
    // The voter that it replaces stays until the promotion.
    if (plan.replaces !== 0n) return { id, name, isRebuilt: false };
    const isHere = (one: { readonly peerUrls: readonly string[] } | undefined): boolean =>
      one?.peerUrls.join() === peerUrls.join();
    const former = isHere(lastRemovedVoter) ? lastRemovedVoter : undefined;
    const logged = isHere(selfManaged?.lastJoin) ? selfManaged?.lastJoin : undefined;
    const isRebuilt = former !== undefined || (logged !== undefined && logged.kind !== Kind.JOIN);
    return { id, name: name || (logged?.name ?? former?.name ?? ""), isRebuilt };
  });
}
