/** The size of a self-managed cluster: which members count, which of them stay, and which sizes are refused. */
import type { MemberId } from "../../base/brand.js";
import { quorumOf } from "../../base/quorum.js";
import type { LifecycleRecord } from "../../gen/lifecycle.js";
import { sharesUrl } from "../identity/origin.js";
import type { MemberChange } from "../membership/change.js";
import type { LearnerPlan, MemberRecord } from "../membership/member-record.js";
import type { ExcludedMember } from "../membership/removed-members.js";
import type { InitialAddress } from "../ports/self-managed.js";

export interface ManagedCluster {
  readonly members: readonly MemberRecord[];
  readonly plans: ReadonlyMap<MemberId, LearnerPlan>;
  readonly excluded: readonly ExcludedMember[];
  readonly record: LifecycleRecord;
  /** --initial-cluster. */
  readonly initialMembers: readonly InitialAddress[];
  readonly nowMs: number;
  readonly isReachable: (id: MemberId) => boolean;
}

/** True for the learner that a leader has added by itself. */
export function isAutomatic(member: MemberRecord, cluster: ManagedCluster): boolean {
  return cluster.plans.get(member.id)?.replaces === 0n && joinedAs(member, cluster) !== undefined;
}

/** Returns the name of a member, also if it has not published that yet. */
export function nameOf(member: MemberRecord, cluster: ManagedCluster): string {
  const grant = cluster.record.grants.find((one) => one.member === member.id);
  return (
    member.name || (grant?.name ?? joinedAs(member, cluster) ?? `the member at ${member.peerUrls.join()}`)
  );
}

function joinedAs({ peerUrls }: MemberRecord, { record }: ManagedCluster): string | undefined {
  return record.lastJoin?.peerUrls.join() === peerUrls.join() ? record.lastJoin.name : undefined;
}

/** The voters and the automatic learner, in the natural order of their names. The first `size` of them stay. */
export function countedMembers(cluster: ManagedCluster): readonly MemberRecord[] {
  return cluster.members
    .filter((member) => !member.isLearner || isAutomatic(member, cluster))
    .sort((a, b) => compareNaturally(nameOf(a, cluster), nameOf(b, cluster)));
}

/** "m2" comes before "m10", in every locale. */
export function compareNaturally(a: string, b: string): number {
  const width = Math.max(a.length, b.length);
  const padded = (name: string): string => name.replace(/\d+/g, (digits) => digits.padStart(width, "0"));
  return Number(padded(a) > padded(b)) - Number(padded(a) < padded(b));
}

/** Why the cluster cannot have this size now; undefined if it can. */
export function sizeRefusal(size: number, cluster: ManagedCluster): string | undefined {
  if (size < 1) return "the size must be at least 1";
  if (size % 2 === 0)
    return `the size must be odd: ${size} members tolerate no more failures than ${size - 1}`;
  const kept = countedMembers(cluster).slice(0, size);
  const laterCount = Math.max(countLaterMembers(kept, cluster), size - cluster.initialMembers.length);
  return laterQuorumRefusal(laterCount, size) ?? lostQuorumRefusal(kept, cluster);
}

/** Why an operator cannot make this change; undefined if they can. A cluster that breaks the rule already may approach it. */
export function changeRefusal(change: MemberChange, cluster: ManagedCluster): string | undefined {
  const { members, plans } = cluster;
  // The voters, once the learners with a plan have their votes.
  const replaced = [...plans.values()].map(({ replaces }) => replaces);
  const before = members.filter(
    ({ id, isLearner }) => (!isLearner || plans.has(id)) && !replaced.includes(id),
  );
  const without = (gone: MemberId | undefined) => before.filter(({ id }) => id !== gone);
  let after: readonly MemberRecord[] = before;
  if (change.kind === "remove") after = without(change.id);
  else if (change.kind === "promote")
    after = [...without(change.id), ...members.filter(({ id }) => id === change.id)];
  else if (change.kind === "add" && (!change.isLearner || change.plan !== undefined))
    after = [...without(change.plan?.replaces), { ...change, id: 0n, name: "", clientUrls: [] }];
  // The only member moves, and its old host is given up. `why` then asks for a new list.
  if (before.length === 1 && after.length === 1) return undefined;
  const excess = (voters: readonly MemberRecord[]): number =>
    2 * countLaterMembers(voters, cluster) - voters.length;
  return excess(after) > excess(before)
    ? laterQuorumRefusal(countLaterMembers(after, cluster), after.length)
    : undefined;
}

/** True if an empty process finds this member: it asks the URLs in --initial-cluster, whatever their names. */
export function isAtInitialUrl(
  member: InitialAddress,
  { initialMembers }: Pick<ManagedCluster, "initialMembers">,
): boolean {
  return initialMembers.some((initial) => sharesUrl(initial, member));
}

/**
 * Decides what counts as an initial member in a refusal. A member that moves with its name gives up its old host, so that is allowed, and
 * `why` asks for a new list.
 */
export function isInitial(member: InitialAddress, cluster: ManagedCluster): boolean {
  return isAtInitialUrl(member, cluster) || cluster.initialMembers.some(({ name }) => name === member.name);
}

/** How many of them are no initial members. */
export function countLaterMembers(members: readonly MemberRecord[], cluster: ManagedCluster): number {
  return members.filter((member) => !isInitial({ ...member, name: nameOf(member, cluster) }, cluster)).length;
}

export const relistAdvice =
  "the members one at a time, with an --initial-cluster that lists both the present members and any future ones";

export function laterQuorumRefusal(laterCount: number, size: number): string | undefined {
  if (laterCount < quorumOf(size)) return undefined;
  return (
    `${laterCount} of ${size} members would be a quorum without any member of --initial-cluster, which could then ` +
    `bootstrap a second cluster; first start missing initial members, or restart ${relistAdvice}`
  );
}

export function lostQuorumRefusal(
  kept: readonly MemberRecord[],
  cluster: ManagedCluster,
): string | undefined {
  const down = kept.filter(({ id }) => !cluster.isReachable(id));
  const isShrinking = kept.length < countedMembers(cluster).length;
  if (!isShrinking || kept.length - down.length >= quorumOf(kept.length)) return undefined;
  const names = down.map((member) => nameOf(member, cluster)).join(", ");
  return `the remaining members would have no quorum; start ${names} first`;
}
