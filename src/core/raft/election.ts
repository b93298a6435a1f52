/** Elections and votes. Raft thesis, sections 3.4, 3.6.1, 3.10 and 9.6. */
import type { MemberId } from "../../base/brand.js";
import { noMember, type VoteMessage, type VoteResponse } from "./message.js";
import { jointVoterIds } from "./quorum.js";
import type { RaftState } from "./state.js";
import { becomeCandidate, becomePreCandidate } from "./transitions.js";
import { EntryType } from "./types.js";

/**
 * - preElection: ask the voters whether an election could be won.
 * - election: a real election.
 * - transfer: a real election that the leader requested, so voters ignore the leader's lease.
 */
type CampaignKind = "preElection" | "election" | "transfer";

/** True if this member may start an election: it is a voter, and no snapshot waits to replace its log. */
export function isPromotable(state: RaftState): boolean {
  const own = state.tracker.progress.get(state.id);
  return own !== undefined && !own.isLearner && state.log.memory.installing === undefined;
}

/** Starts an election, unless this member leads already or may not campaign now. */
export function startElection(
  state: RaftState,
  kind: CampaignKind = state.config.preVote ? "preElection" : "election",
): void {
  if (state.role === "leader") return;
  if (!isPromotable(state)) {
    state.trace(() => "is unpromotable and can not campaign");
    return;
  }
  // Only for a voter: the first entries of a log add all initial members at once, and a part of them is no configuration.
  state.log.commitEarlierConfChanges();
  if (hasUnappliedConfChange(state)) {
    state.trace(
      () => `cannot campaign at term ${state.term}: a committed membership change is not applied yet`,
    );
    return;
  }
  state.trace(() => `starts a new election at term ${state.term}`);
  campaign(state, kind);
}

/** True if a committed membership change is not applied yet. Votes would be counted in an outdated configuration. */
function hasUnappliedConfChange(state: RaftState): boolean {
  const { log } = state;
  for (let index = log.applied + 1; index <= log.committed; index++) {
    if (log.entry(index).type !== EntryType.Normal) return true;
  }
  return false;
}

/** Requests votes from all voters. This member's own vote counts only once it is durable, like any other vote. */
export function campaign(state: RaftState, kind: CampaignKind): void {
  if (kind === "preElection") becomePreCandidate(state);
  else becomeCandidate(state);
  const preliminary = kind === "preElection";
  // A pre-vote request carries the term that the election would have.
  const term = preliminary ? state.term + 1 : state.term;
  const { index, term: logTerm } = state.log.last();
  for (const to of jointVoterIds(state.tracker.config)) {
    const address = { to, from: state.id, term };
    if (to === state.id) {
      state.send({ type: preliminary ? "MsgPreVoteResp" : "MsgVoteResp", ...address, reject: false });
    } else {
      const forced = kind === "transfer";
      state.send({ type: preliminary ? "MsgPreVote" : "MsgVote", ...address, index, logTerm, forced });
    }
  }
}

/** True if a vote request must be ignored, because the leader sent a message within its lease. */
export function leaderHoldsLease(state: RaftState, message: VoteMessage): boolean {
  if (message.forced || !state.config.checkQuorum || state.leader === noMember) return false;
  return state.timer.electionElapsed < state.config.electionTicks;
}

/**
 * Grants or refuses a vote. Learners vote too: a learner may have been promoted without knowing it yet, and the
 * election may need its vote.
 */
export function answerVote(state: RaftState, message: VoteMessage): void {
  const { type, from, term, index, logTerm } = message;
  const mayVote =
    state.vote === from ||
    (state.vote === noMember && state.leader === noMember) ||
    (type === "MsgPreVote" && term > state.term);
  const granted = mayVote && state.log.isUpToDate({ term: logTerm, index });
  state.trace(
    () => `${granted ? "grants" : "rejects"} ${type} from ${from.toString(16)} at term ${state.term}`,
  );
  if (!granted) {
    refuseVote(state, from, type);
    return;
  }
  // Respond with the term of the request. A pre-vote request may be ahead of our term, and its sender would ignore a
  // response with our lower term.
  const answer = type === "MsgVote" ? "MsgVoteResp" : "MsgPreVoteResp";
  state.send({ type: answer, to: from, from: state.id, term, reject: false });
  if (type === "MsgVote") {
    state.timer.electionElapsed = 0;
    state.vote = from;
  }
}

export function refuseVote(state: RaftState, to: MemberId, asked: VoteMessage["type"]): void {
  const type: VoteResponse["type"] = asked === "MsgVote" ? "MsgVoteResp" : "MsgPreVoteResp";
  state.send({ type, to, from: state.id, term: state.term, reject: true });
}
