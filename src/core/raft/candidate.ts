/** Message handler of a candidate or pre-candidate. */
import { campaign } from "./election.js";
import { stepFollower } from "./follower.js";
import { noMember, type RoleMessage, type VoteResponse } from "./message.js";
import { broadcastAppend } from "./replication.js";
import { accepted, droppedProposal, type ProposeOutcome, type RaftState } from "./state.js";
import { becomeFollower, becomeLeader } from "./transitions.js";

export function stepCandidate(state: RaftState, message: RoleMessage): ProposeOutcome {
  switch (message.type) {
    case "MsgProp":
      return droppedProposal("noLeader");
    case "MsgApp":
    case "MsgHeartbeat":
    case "MsgSnap":
      becomeFollower(state, message.term, message.from);
      return stepFollower(state, message);
    case "MsgVoteResp":
      if (state.role === "candidate") countVote(state, message);
      return accepted;
    case "MsgPreVoteResp":
      // Ignore late pre-votes: the real election has begun.
      if (state.role === "preCandidate") countVote(state, message);
      return accepted;
    default:
      return accepted;
  }
}

function countVote(state: RaftState, message: VoteResponse): void {
  state.tracker.recordVote(message.from, !message.reject);
  const { granted, rejected, result } = state.tracker.tallyVotes();
  state.trace(() => `has received ${granted} ${message.type} and ${rejected} rejections`);
  if (result === "won") {
    if (state.role === "preCandidate") campaign(state, "election");
    else {
      becomeLeader(state);
      broadcastAppend(state);
    }
  } else if (result === "lost") {
    // Keep the own term: responses to a pre-election carry the term that the election would have had.
    becomeFollower(state, state.term, noMember);
  }
}
