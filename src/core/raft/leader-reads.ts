/** Leader's handling of linearizable reads. Raft thesis, section 6.4. */
import { unreachable } from "../../base/assert.js";
import type { Index, MemberId } from "../../base/brand.js";
import { noMember, type ReadIndexMessage } from "./message.js";
import { jointVoteResult } from "./quorum.js";
import { broadcastHeartbeat } from "./replication.js";
import type { RaftState } from "./state.js";

/**
 * Handles a read from this member or one that a follower forwarded. The check for a committed entry of this term comes
 * first, also for a lone voter: just after a start, its commit index may be older than what it committed before.
 * (etcd-raft answers a lone voter without this check.)
 */
export function handleRead(state: RaftState, message: ReadIndexMessage): void {
  if (!committedInTerm(state)) state.reads.postpone(message);
  else if (state.tracker.isSingleton) answerRead(state, message, state.commitBound);
  else confirmRead(state, message);
}

/** Before the first commit of its term, a new leader may not know all entries that were committed in earlier terms. */
function committedInTerm(state: RaftState): boolean {
  return state.log.term(state.log.committed) === state.term;
}

/**
 * True if the leader and `from`, the follower that forwarded a read, form a quorum. The forwarded message then confirms
 * this read, and no round of heartbeats is needed.
 *
 * Proof: when the follower sent the message, it followed this leader, so it had not voted in a later term. This leader
 * has not voted in a later term either. Every quorum that could elect another leader contains one of the two. So there
 * was no newer leader when the message was sent, and this leader has committed or announced everything that was committed until then.
 *
 * The message confirms only this read. Other reads may have arrived after it was sent.
 */
function formsQuorumWithLeader(state: RaftState, from: MemberId): boolean {
  if (from === noMember || from === state.id) return false;
  const votes = new Map([state.id, from].map((id) => [id, true]));
  return jointVoteResult(state.tracker.config, votes) === "won";
}

/** Continues the reads that waited for the first commit of this term. */
export function releasePostponedReads(state: RaftState): void {
  for (const message of state.reads.takePostponed()) handleRead(state, message);
}

function confirmRead(state: RaftState, message: ReadIndexMessage): void {
  const { readOnlyOption } = state.config;
  switch (readOnlyOption) {
    case "safe":
      if (formsQuorumWithLeader(state, message.from)) {
        answerRead(state, message, state.commitBound);
        return;
      }
      if (!state.reads.add(message, state.commitBound)) return;
      state.reads.acknowledge(state.id, state.reads.heartbeatContext());
      broadcastHeartbeat(state);
      return;
    case "leaseBased":
      answerRead(state, message, state.commitBound);
      return;
    default:
      unreachable(readOnlyOption, "read option");
  }
}

export function answerConfirmedReads(state: RaftState): void {
  for (const { request, index } of state.reads.takeConfirmed(state.tracker.config)) {
    answerRead(state, request, index);
  }
}

function answerRead(state: RaftState, request: ReadIndexMessage, index: Index): void {
  const { from: to, context } = request;
  if (to === noMember || to === state.id) state.outbox.readStates.push({ index, context });
  else state.send({ type: "MsgReadIndexResp", to, from: state.id, term: state.term, index, context });
}
