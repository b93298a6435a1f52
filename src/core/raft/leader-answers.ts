/** Leader's handlers for messages about one other member. */

import { announceDurable } from "./early-commit.js";
import { answerConfirmedReads, releasePostponedReads } from "./leader-reads.js";
import { type AppendResponse, type HeartbeatResponse, noMember, type PlainMessage } from "./message.js";
import { broadcastAppend, sendAppend, tryCommit, trySendAppend, withdrawNotices } from "./replication.js";
import type { RaftState } from "./state.js";
import type { Progress } from "./tracker/progress.js";

export function handleAppendResponse(state: RaftState, progress: Progress, message: AppendResponse): void {
  if (message.reject) handleRejection(state, progress, message);
  else handleAcknowledgement(state, progress, message);
}

/**
 * Finds the last index where the two logs agree. The follower's entries up to the hint have terms of at most
 * `logTerm`, so the leader's entries with a later term cannot match there. This skips a whole term at a time.
 *
 * Example: the terms are 1 3 3 3 5 5 5 5 5 on the leader and 1 1 1 1 2 2 on the follower, which rejects index 9 with
 * hint 6 and term 2. The next probe is at 1, not at 6. (The follower skips terms in its own log: follower-log.ts.)
 */
function handleRejection(state: RaftState, progress: Progress, message: AppendResponse): void {
  const { index, rejectHint, logTerm, from } = message;
  progress.noteResponse();
  const hint =
    logTerm > 0 ? state.log.findConflictByTerm({ term: logTerm, index: rejectHint }).index : rejectHint;
  if (!progress.retreat(index, hint)) return;
  if (progress.state === "replicate") progress.becomeProbe();
  sendAppend(state, from);
}

function handleAcknowledgement(state: RaftState, progress: Progress, message: AppendResponse): void {
  const { index, from } = message;
  // That member has committed entries that this leader lacks: a majority has started on old data (identity/term-spans.ts).
  if (index > state.log.lastIndex()) return;
  progress.commitsEarly = message.commitsEarly === true;
  const isNews = progress.acknowledge(index);
  progress.noteResponse();
  // The response to a probe ends the probing, even if it acknowledges nothing new.
  if (!isNews && !(progress.match === index && progress.state === "probe")) return;
  adjustFlow(state, progress, index);
  if (!commitDecided(state) && from !== state.id && progress.canAdvanceCommit(state.log.committed))
    trySendAppend(state, from, { ifEmpty: "notify" });
  if (from === state.id) {
    announceDurable(state, index);
    return;
  }
  withdrawNotices(state, from, progress);
  // The window may now have room for several messages.
  while (trySendAppend(state, from, { ifEmpty: "skip" }));
  if (from === state.leadership.transferee && progress.match === state.log.lastIndex()) {
    sendTimeoutNow(state);
  }
}

/** Commits what a quorum has, and tells the followers. Returns false if nothing is new. */
export function commitDecided(state: RaftState): boolean {
  if (!tryCommit(state)) return false;
  releasePostponedReads(state);
  broadcastAppend(state);
  return true;
}

function adjustFlow(state: RaftState, progress: Progress, index: number): void {
  switch (progress.state) {
    case "probe":
      progress.becomeReplicate();
      return;
    case "replicate":
      progress.inflights.freeUpTo(index);
      return;
    case "snapshot":
      // Any installed snapshot will do: replication continues if the leader's log still has the next entry.
      if (progress.match + 1 >= state.log.firstIndex()) {
        progress.becomeProbe();
        progress.becomeReplicate();
      }
  }
}

export function sendTimeoutNow(state: RaftState): void {
  const to = state.leadership.transferee;
  // The election gets a whole timeout, however long the target took to catch up. An entry appended meanwhile would make it lose.
  if (!state.leadership.isTransfereeAsked) state.timer.electionElapsed = 0;
  state.leadership.isTransfereeAsked = true;
  state.leadership.isReplaceable = true;
  state.trace(() => `sends MsgTimeoutNow to ${to.toString(16)} at term ${state.term}`);
  state.send({ type: "MsgTimeoutNow", to, from: state.id, term: state.term });
}

export function handleHeartbeatResponse(
  state: RaftState,
  progress: Progress,
  message: HeartbeatResponse,
): void {
  progress.noteResponse();
  progress.appendPaused = false;
  // A member names nothing while too much waits for its disk. It still has what it named before, and needs no snapshot for that.
  const { received } = message;
  if (received !== undefined) progress.noteReceived(state.log.term(received) === undefined ? 0 : received);
  // In state probe, this is the next probe. With a full window, the message is empty: its response reveals whether
  // all messages in the window were lost.
  if (progress.match < state.log.lastIndex() || progress.state === "probe") sendAppend(state, message.from);
  // What it has received makes room in the window, as an acknowledgement does.
  if (received !== undefined) while (trySendAppend(state, message.from, { ifEmpty: "skip" }));
  if (message.context.length === 0) return;
  state.reads.acknowledge(message.from, message.context, message.durable);
  answerConfirmedReads(state);
}

/** Starts to transfer leadership to the sender. The target has one election timeout to catch up, and one to win. Raft thesis, section 3.10. */
export function handleTransferLeader(state: RaftState, progress: Progress, message: PlainMessage): void {
  const { leadership } = state;
  const target = message.from;
  if (progress.isLearner || leadership.transferee === target) return;
  leadership.transferee = noMember;
  if (target === state.id) return;
  state.trace(() => `starts to transfer leadership to ${target.toString(16)} at term ${state.term}`);
  state.timer.electionElapsed = 0;
  leadership.transferee = target;
  leadership.isTransfereeAsked = false;
  if (progress.match === state.log.lastIndex()) sendTimeoutNow(state);
  else sendAppend(state, target);
}
