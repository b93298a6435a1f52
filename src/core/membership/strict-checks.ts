/**
 * The checks of `--strict-reconfig-check`. They refuse a change after which the started members, or the members that are
 * connected now, would be too few for a quorum. Both etcd's counts and its errors.
 *
 * Example: with three voters and one of them down, nothing can be added, because four voters need three that work. Only the
 * voter that is down can be removed.
 */
import type { MemberId } from "../../base/brand.js";
import { storeError } from "../../base/etcd/errors.js";
import { formQuorum, type LinkedMember, quorumOf } from "../../base/quorum.js";
import type { MemberChange } from "./change.js";
import { type MemberRecord, votersOf } from "./member-record.js";

export interface ClusterView {
  readonly members: readonly MemberRecord[];
  /** True for this member, and for each to which the link has stood for some seconds. */
  readonly isConnected: (id: MemberId) => boolean;
  /** True for this member, and for each to which there is a link now. */
  readonly isReachable: (id: MemberId) => boolean;
}

/** Errors: MemberNotEnoughStarted, Unhealthy. */
export function checkStrictly(change: MemberChange, view: ClusterView): void {
  switch (change.kind) {
    case "add":
      checkAdd(change, view);
      return;
    case "remove":
      checkRemove(change.id, view);
      return;
    case "promote":
      // The learner counts as started, because it is in sync.
      requireStarted(startedOf(votersOf(view.members)) + 1, votersOf(view.members).length + 1);
      return;
    case "update":
      return;
    case "repair":
      checkRepair(change.id, view);
      return;
  }
}

/** The member to be repaired need not be connected: its restart may be a moment ago. */
function checkRepair(id: MemberId, view: ClusterView): void {
  const others = { ...view, members: view.members.filter((member) => member.id !== id) };
  const voters = votersOf(others.members);
  requireStarted(startedOf(voters), voters.length);
  if (connectedOf(voters, view) < quorumOf(voters.length)) throw storeError("Unhealthy");
  checkAdd({ isLearner: true }, others);
}

/** A learner gets the vote of `replaced`. Errors: Unhealthy if the voters would then be too few that are connected. */
export function checkReplace(replaced: MemberId, view: ClusterView): void {
  const voters = votersOf(view.members);
  const others = voters.filter(({ id }) => id !== replaced);
  if (connectedOf(others, view) + 1 < quorumOf(voters.length)) throw storeError("Unhealthy");
}

/** A change of the members, or a learner that gets the vote of `replaced`. */
export type VoterChange =
  MemberChange | { readonly kind: "replace"; readonly id: MemberId; readonly replaced: MemberId };

/** False for a change that can neither take a relay away nor change the voters. */
export function dependsOnLinks(change: VoterChange): boolean {
  return change.kind === "add" ? !change.isLearner : change.kind !== "update";
}

/**
 * True if enough voters would run after the change, but would not reach each other. etcd's counts above see only the links of one
 * member, and take a relayed one for sound.
 */
export function splitsQuorum(
  change: VoterChange,
  members: readonly MemberRecord[],
  running: readonly LinkedMember<MemberId>[],
): boolean {
  const voters = new Set(votersOf(members).map(({ id }) => id));
  if (change.kind === "remove" || change.kind === "repair") voters.delete(change.id);
  if (change.kind === "promote" || change.kind === "replace") voters.add(change.id);
  if (change.kind === "replace") voters.delete(change.replaced);
  const voterCount = voters.size + (change.kind === "add" ? 1 : 0);
  const left = running.filter(({ id }) => voters.has(id));
  return left.length >= quorumOf(voterCount) && !formQuorum(left, voterCount);
}

function checkAdd({ isLearner }: { readonly isLearner: boolean }, view: ClusterView): void {
  const voters = votersOf(view.members);
  const started = startedOf(voters);
  const isFirstAndOnly = started === 1 && voters.length === 1;
  if (!isLearner && !isFirstAndOnly) requireStarted(started, voters.length + 1);
  if (voters.length > 1 && connectedOf(voters, view) < quorumOf(voters.length + 1))
    throw storeError("Unhealthy");
}

function checkRemove(id: MemberId, view: ClusterView): void {
  if (view.members.some((member) => member.id === id && member.isLearner)) return;
  const voters = votersOf(view.members);
  const left = voters.filter((member) => member.id !== id);
  requireStarted(startedOf(left), left.length);
  if (!view.isReachable(id)) {
    // A member that is down does not belong to the quorum that works now. But here a link may be broken for a moment only:
    // then etcd would accept a change that leaves too few.
    const reachable = left.filter((member) => view.isReachable(member.id)).length;
    if (reachable < quorumOf(left.length)) throw storeError("Unhealthy");
    return;
  }
  if (connectedOf(voters, view) - 1 < quorumOf(voters.length - 1)) throw storeError("Unhealthy");
}

function requireStarted(started: number, voters: number): void {
  if (started < quorumOf(voters)) throw storeError("MemberNotEnoughStarted");
}

/** A member has started once it has published its name. */
function startedOf(members: readonly MemberRecord[]): number {
  return members.filter(({ name }) => name !== "").length;
}

function connectedOf(members: readonly MemberRecord[], { isConnected }: ClusterView): number {
  return members.filter(({ id }) => isConnected(id)).length;
}
