/** Message handler of a leader. */
import { handleAppendResponse, handleHeartbeatResponse, handleTransferLeader } from "./leader-answers.js";
import { proposeOnLeader } from "./leader-proposals.js";
import { handleRead } from "./leader-reads.js";
import { noMember, type RoleMessage } from "./message.js";
import { broadcastHeartbeat } from "./replication.js";
import { accepted, type ProposeOutcome, type RaftState } from "./state.js";
import { becomeFollower } from "./transitions.js";

export function stepLeader(state: RaftState, message: RoleMessage): ProposeOutcome {
  switch (message.type) {
    case "MsgProp":
      return proposeOnLeader(state, message.entries);
    case "MsgReadIndex":
      handleRead(state, message);
      return accepted;
    default:
      stepProgress(state, message);
      return accepted;
  }
}

/** Handles messages about one member of the configuration. Those about any other member are ignored. */
function stepProgress(state: RaftState, message: RoleMessage): void {
  const progress = state.tracker.progress.get(message.from);
  if (progress === undefined) return;
  switch (message.type) {
    case "MsgAppResp":
      handleAppendResponse(state, progress, message);
      return;
    case "MsgHeartbeatResp":
      handleHeartbeatResponse(state, progress, message);
      return;
    case "MsgTransferLeader":
      handleTransferLeader(state, progress, message);
      return;
    default:
    // Messages for followers and candidates, and late votes.
  }
}

/** Advances the time by one tick. A leader that reaches no quorum steps down (Raft thesis, section 6.2). */
export function tickLeader(state: RaftState): void {
  const { timer, config, tracker } = state;
  timer.electionElapsed++;
  if (timer.electionElapsed >= config.electionTicks) {
    timer.electionElapsed = 0;
    if (config.checkQuorum && !tracker.quorumActive()) {
      state.trace(() => `stepped down at term ${state.term}: no quorum is active`);
      becomeFollower(state, state.term, noMember);
      return;
    }
    if (config.checkQuorum)
      for (const [id, progress] of tracker.progress) if (id !== state.id) progress.noteQuorumCheck();
    // A leadership transfer fails after one election timeout, and this member continues to lead.
    state.leadership.transferee = noMember;
  }
  for (const progress of tracker.progress.values()) progress.noteTick(state.log.committed);
  broadcastHeartbeat(state);
}
