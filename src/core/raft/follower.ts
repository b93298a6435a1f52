/** Message handler of a follower. */
import type { MemberId } from "../../base/brand.js";
import { reportedDurable } from "./early-commit.js";
import { startElection } from "./election.js";
import { handleAppend, handleHeartbeat, handleSnapshot } from "./follower-log.js";
import { noMember, type ProposeMessage, type RoleMessage } from "./message.js";
import { accepted, droppedProposal, type ProposeOutcome, type RaftState } from "./state.js";

export function stepFollower(state: RaftState, message: RoleMessage): ProposeOutcome {
  switch (message.type) {
    case "MsgProp":
      return forwardProposal(state, message);
    case "MsgApp":
      followLeader(state, message.from);
      handleAppend(state, message);
      return accepted;
    case "MsgHeartbeat":
      followLeader(state, message.from);
      handleHeartbeat(state, message);
      return accepted;
    case "MsgSnap":
      followLeader(state, message.from);
      handleSnapshot(state, message);
      return accepted;
    case "MsgTransferLeader":
      // `from` names the member that is to become leader, so forwarding must keep it.
      if (state.leader !== noMember) state.send({ ...message, to: state.leader, term: state.term });
      return accepted;
    case "MsgTimeoutNow":
      state.trace(() => `received MsgTimeoutNow from ${message.from.toString(16)} at term ${state.term}`);
      // Skip the pre-election: it protects against members that return from a partition, and this is not one.
      startElection(state, "transfer");
      return accepted;
    case "MsgReadIndex":
      if (state.leader !== noMember) {
        const { from, durable } =
          message.from === noMember ? { from: state.id, durable: reportedDurable(state) } : message;
        const { context } = message;
        state.send({ type: "MsgReadIndex", to: state.leader, from, term: 0, context, durable });
      }
      return accepted;
    case "MsgReadIndexResp":
      state.outbox.readStates.push({ index: message.index, context: message.context });
      return accepted;
    default:
      return accepted;
  }
}

function followLeader(state: RaftState, leader: MemberId): void {
  state.timer.electionElapsed = 0;
  state.leader = leader;
}

function forwardProposal(state: RaftState, message: ProposeMessage): ProposeOutcome {
  if (state.leader === noMember) return droppedProposal("noLeader");
  const from = message.from === noMember ? state.id : message.from;
  const term = state.config.bindForwardedProposals ? state.term : 0;
  state.send({ type: "MsgProp", to: state.leader, from, term, entries: message.entries });
  return accepted;
}
