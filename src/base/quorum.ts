/**
 * Decides whether some voters would be a quorum by themselves. Every check that protects the quorum, and every statement of fault tolerance,
 * counts here.
 *
 * Raft needs one voter that reaches a majority. Only direct links count, because the member that leaves may be the relay.
 *
 * Example: A and C do not reach each other, and B relays. All three work, and A or C may stop. Without B, the largest group is 1 of 3.
 */

/** A member that runs. */
export interface LinkedMember<Id> {
  readonly id: Id;
  /**
   * The members that it is known not to reach directly. The word of one end is enough: etcd reports none. A member that has paused
   * replication on a full disk helps no quorum, so it names all members, itself included.
   */
  readonly brokenLinks: readonly Id[];
}

export function quorumOf(voterCount: number): number {
  return Math.floor(voterCount / 2) + 1;
}

/** True if the voters `left` could commit without any other member, in a cluster of `voterCount` voters. */
export function formQuorum<Id>(left: readonly LinkedMember<Id>[], voterCount: number): boolean {
  return possibleLeaders(left, quorumOf(voterCount)) > 0;
}

/** How many of the voters `running` may stop, whichever they are. -1 if they are no quorum now. */
export function faultTolerance<Id>(running: readonly LinkedMember<Id>[], voterCount: number): number {
  const survive = (left: typeof running, failures: number, from: number): boolean => {
    if (failures === 0) return formQuorum(left, voterCount);
    // Then one of them stays, and keeps a majority. This spares a large cluster the search.
    if (possibleLeaders(left, quorumOf(voterCount) + failures) > failures) return true;
    return left.every((_voter, at) => at < from || survive(left.toSpliced(at, 1), failures - 1, at));
  };
  let failures = 0;
  while (survive(running, failures, 0)) failures++;
  return failures - 1;
}

export function isPaused<Id>({ id, brokenLinks }: LinkedMember<Id>): boolean {
  return brokenLinks.includes(id);
}

export function areLinked<Id>(one: LinkedMember<Id>, other: LinkedMember<Id>): boolean {
  return !one.brokenLinks.includes(other.id) && !other.brokenLinks.includes(one.id);
}

/** How many voters reach `needed` voters, themselves included. */
function possibleLeaders<Id>(voters: readonly LinkedMember<Id>[], needed: number): number {
  return voters.filter((one) => voters.filter((other) => areLinked(one, other)).length >= needed).length;
}

/** True if the status of a member says that it lags on a full disk. It answers, but helps no quorum. */
export function lagsOnFullDisk(
  status:
    | { readonly troubles: readonly { readonly kind?: { readonly $case: string } | undefined }[] }
    | undefined,
): boolean {
  const said = status?.troubles.map(({ kind }) => kind?.$case) ?? [];
  return said.includes("disk") && said.includes("degraded");
}
