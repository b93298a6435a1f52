/**
 * Leader's handling of linearizable reads. Raft thesis, section 6.4.
 *
 * A read is answered as soon as a quorum has confirmed it. Its index may then include entries that were only announced (early-commit.ts)
 * to the other follower. If that follower reports later that it lacks them, the read is answered again, with a lower index.
 */
import type { Index, MemberId } from "../../base/brand.js";
import { noMember, type ReadIndexMessage } from "./message.js";
import { jointVoteResult } from "./quorum.js";
import type { PendingRead } from "./read-queue.js";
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
  if (formsQuorumWithLeader(state, message.from)) {
    answerConfirmed(state, state.reads.number(message, state.commitBound));
    return;
  }
  if (!state.reads.add(message, state.commitBound)) return;
  state.reads.acknowledge(state.id, state.reads.heartbeatContext());
  broadcastHeartbeat(state);
}

export function answerConfirmedReads(state: RaftState): void {
  const { reads, log, tracker } = state;
  for (const read of reads.answeredAbove(log.committed)) {
    if (lowerIndex(state, read)) answerRead(state, read.request, read.index);
  }
  for (const read of reads.takeConfirmed(tracker.config)) answerConfirmed(state, read);
}

function answerConfirmed(state: RaftState, read: PendingRead): void {
  lowerIndex(state, read);
  answerRead(state, read.request, read.index);
  state.reads.noteAnswered(read, state.log.committed);
}

/**
 * Lowers the index of a read to the highest one that a member can have committed before the read began. A follower commits by itself only
 * what was announced to it and is on its disk. Returns false if the index stays.
 */
function lowerIndex({ early, log, reads }: RaftState, read: PendingRead): boolean {
  let index = log.committed;
  for (const [id, announced] of early.announcedTo)
    index = Math.max(index, Math.min(announced, reads.durableAt(id, read) ?? announced));
  if (index >= read.index) return false;
  read.index = index;
  return true;
}

function answerRead(state: RaftState, request: ReadIndexMessage, index: Index): void {
  const { from: to, context } = request;
  if (to === noMember || to === state.id) state.outbox.readStates.push({ index, context });
  else state.send({ type: "MsgReadIndexResp", to, from: state.id, term: state.term, index, context });
}
