/**
 * Entry point for every message. It compares terms first (Raft thesis, section 3.3), then handles the messages that
 * mean the same in every role, and passes the rest to the current role.
 */
import { unreachable } from "../../base/assert.js";
import { stepCandidate } from "./candidate.js";
import { noteSynced } from "./early-commit.js";
import { answerVote, isPromotable, leaderHoldsLease, refuseVote, startElection } from "./election.js";
import { dataBytes, entriesSizeBytes } from "./entry-page.js";
import { stepFollower } from "./follower.js";
import { stepLeader, tickLeader } from "./leader.js";
import { noteApplied } from "./leader-proposals.js";
import { type Message, noMember, type RoleMessage, type StorageApplyResponse } from "./message.js";
import { acknowledge } from "./replication.js";
import { accepted, type ProposeOutcome, type RaftState } from "./state.js";
import { becomeFollower } from "./transitions.js";
import type { Snapshot } from "./types.js";

export function step(state: RaftState, message: Message): ProposeOutcome {
  // Term 0 marks a message that is not bound to a term.
  if (message.term > state.term) {
    if (!handleHigherTerm(state, message)) return accepted;
  } else if (message.term !== 0 && message.term < state.term) {
    handleLowerTerm(state, message);
    return accepted;
  }
  switch (message.type) {
    case "MsgStorageAppendResp":
      if (message.snapshot !== undefined) noteInstalled(state, message.snapshot);
      if (message.index !== 0) state.log.memory.noteDurable(message.index, message.logTerm);
      noteSynced(state);
      return accepted;
    case "MsgStorageApplyResp":
      noteAppliedEntries(state, message);
      return accepted;
    case "MsgVote":
    case "MsgPreVote":
      answerVote(state, message);
      return accepted;
    case "MsgStorageAppend":
    case "MsgStorageApply":
      // Only the local storage handles these two.
      return accepted;
    default:
      return stepRole(state, message);
  }
}

function stepRole(state: RaftState, message: RoleMessage): ProposeOutcome {
  const { role } = state;
  switch (role) {
    case "follower":
      return stepFollower(state, message);
    case "candidate":
    case "preCandidate":
      return stepCandidate(state, message);
    case "leader":
      return stepLeader(state, message);
    default:
      return unreachable(role, "role");
  }
}

/** False when the message must be ignored: a vote request during the leader's lease. */
function handleHigherTerm(state: RaftState, message: Message): boolean {
  switch (message.type) {
    case "MsgPreVote":
      return !leaderHoldsLease(state, message);
    case "MsgPreVoteResp":
      // A granted pre-vote carries the term of an election that has not begun. A refusal carries the sender's own term.
      if (message.reject) becomeFollower(state, message.term, noMember);
      return true;
    case "MsgVote":
      if (leaderHoldsLease(state, message)) return false;
      becomeFollower(state, message.term, noMember);
      return true;
    case "MsgApp":
    case "MsgHeartbeat":
    case "MsgSnap":
      becomeFollower(state, message.term, message.from);
      return true;
    default:
      becomeFollower(state, message.term, noMember);
      return true;
  }
}

function handleLowerTerm(state: RaftState, message: Message): void {
  switch (message.type) {
    case "MsgHeartbeat":
    case "MsgApp":
      // The sender leads in an old term, or this member raised its own term while it was partitioned. With these
      // options, vote requests cannot depose that leader. Only the higher term in this response can.
      if (state.config.checkQuorum || state.config.preVote) acknowledge(state, message.from, 0);
      return;
    case "MsgPreVote":
      // Without this answer, members with different terms could wait for each other forever.
      refuseVote(state, message.from, message.type);
      return;
    case "MsgStorageAppendResp":
      // Ignore the entries: newer ones of a later term may have replaced them and may still be unwritten. Accept the
      // snapshot: its content is committed, whatever the term.
      if (message.snapshot !== undefined) noteInstalled(state, message.snapshot);
      return;
    default:
  }
}

function noteInstalled(state: RaftState, snapshot: Snapshot): void {
  const { index } = snapshot.metadata;
  state.log.memory.noteInstalled(index);
  noteApplied(state, index, 0);
}

function noteAppliedEntries(state: RaftState, { entries }: StorageApplyResponse): void {
  const last = entries.at(-1);
  if (last === undefined) return;
  noteApplied(state, last.index, entriesSizeBytes(entries));
  const { leadership } = state;
  leadership.uncommittedBytes = Math.max(0, leadership.uncommittedBytes - dataBytes(entries));
}

export function tick(state: RaftState): void {
  if (state.role === "leader") {
    tickLeader(state);
    return;
  }
  const { timer } = state;
  timer.electionElapsed++;
  if (!isPromotable(state) || timer.electionElapsed < timer.electionTimeout) return;
  timer.electionElapsed = 0;
  startElection(state);
}
