/**
 * Quorums. A decision needs a majority of the voters (Raft thesis, sections 3.4 and 3.6), in a joint configuration of both halves
 * (section 4.3).
 */
import type { Index, MemberId } from "../../base/brand.js";

/** The last index where a voter's log is known to match the leader's; undefined when unknown. */
type AckedIndex = (voter: MemberId) => Index | undefined;
export type VoteResult = "pending" | "lost" | "won";

/**
 * The largest index that a majority of `voters` has acknowledged. Without voters the result is Infinity, so that an
 * empty half of a joint configuration does not limit the other half.
 *
 * Example: three voters acknowledged 3, 7 and 5. Sorted, that is 3 5 7: two of three voters have reached 5.
 */
export function committedIndex(voters: readonly MemberId[], acked: AckedIndex): Index {
  if (voters.length === 0) return Number.POSITIVE_INFINITY;
  const reached: Index[] = [];
  for (const voter of voters) insertSorted(reached, acked(voter) ?? 0);
  return reached[voters.length - majority(voters.length)]!;
}

/** Result of an election after the votes so far (true: granted). Without voters it is won, as in `committedIndex`. */
export function voteResult(voters: readonly MemberId[], votes: ReadonlyMap<MemberId, boolean>): VoteResult {
  if (voters.length === 0) return "won";
  let granted = 0;
  let missing = 0;
  for (const voter of voters) {
    const vote = votes.get(voter);
    if (vote === undefined) missing++;
    else if (vote) granted++;
  }
  const needed = majority(voters.length);
  if (granted >= needed) return "won";
  return granted + missing >= needed ? "pending" : "lost";
}

function majority(count: number): number {
  return Math.floor(count / 2) + 1;
}

/** Keeps the list sorted. For the few voters of a cluster, this is faster than a sort. */
function insertSorted(list: number[], value: number): void {
  let at = list.length;
  while (at > 0 && list[at - 1]! > value) at--;
  list.splice(at, 0, value);
}

/** `votersOutgoing` is empty when the configuration is not joint. */
export interface JointVoters {
  readonly voters: readonly MemberId[];
  readonly votersOutgoing: readonly MemberId[];
}

/** The largest index that both majorities have acknowledged. */
export function jointCommittedIndex(config: JointVoters, acked: AckedIndex): Index {
  return Math.min(committedIndex(config.voters, acked), committedIndex(config.votersOutgoing, acked));
}

/** The election is won when both halves are won, and lost as soon as one half is lost. */
export function jointVoteResult(config: JointVoters, votes: ReadonlyMap<MemberId, boolean>): VoteResult {
  const incoming = voteResult(config.voters, votes);
  const outgoing = voteResult(config.votersOutgoing, votes);
  if (incoming === outgoing) return incoming;
  return incoming === "lost" || outgoing === "lost" ? "lost" : "pending";
}

/** Every voter of either half, in ascending order. */
export function jointVoterIds(config: JointVoters): readonly MemberId[] {
  if (config.votersOutgoing.length === 0) return config.voters;
  return sortedIds(new Set([...config.voters, ...config.votersOutgoing]));
}

/** Ids in ascending order. */
export function sortedIds(ids: Iterable<MemberId>): MemberId[] {
  return [...ids].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
}
