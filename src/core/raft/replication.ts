/** Leader's side of replication: appending, sending and committing entries. Raft thesis, sections 3.5 and 10.2. */
import { assert } from "../../base/assert.js";
import type { Index, MemberId } from "../../base/brand.js";
import { dataBytes } from "./entry-page.js";
import type { Proposal } from "./message.js";
import type { RaftState } from "./state.js";
import type { Progress } from "./tracker/progress.js";
import type { Entry } from "./types.js";

/** Sends the next append message. Without new entries, the answer still says what the member has. */
export function sendAppend(state: RaftState, to: MemberId): void {
  trySendAppend(state, to, { ifEmpty: "ask" });
}

/**
 * Sends the next append message, or a snapshot if the log no longer has the entries. False when nothing was sent. Without new entries it
 * sends nothing ("skip"), asks what the member has ("ask"), or only names the commit index ("notify").
 */
export function trySendAppend(
  state: RaftState,
  to: MemberId,
  { ifEmpty }: { readonly ifEmpty: "skip" | "ask" | "notify" },
): boolean {
  const progress = state.tracker.progress.get(to);
  if (progress === undefined || progress.paused) return false;
  const { log } = state;
  const index = progress.next - 1;
  const logTerm = log.term(index);
  if (logTerm === undefined) return offerSnapshot(state, to, progress);
  // While the window is full, send only empty messages, one per heartbeat. If all messages in the window were lost,
  // the response to an empty one reveals it.
  const windowFull = progress.state === "replicate" && progress.inflights.full;
  const entries = windowFull ? [] : log.entriesFrom(progress.next, state.config.appendMessageBytesMax);
  assert(entries !== undefined, "the log has the entry after one whose term is known");
  const isEmpty = entries.length === 0;
  if (isEmpty && ifEmpty === "skip") return false;
  const needsAnswer = !isEmpty || ifEmpty === "ask" || windowFull || progress.state === "probe";
  const commit = log.committed;
  const announced = indexToAnnounce(state, progress, index + entries.length);
  const hasNews = (announced ?? 0) > progress.sentAnnounced || !commitsByItself(state, progress);
  if (!needsAnswer && !hasNews) return false;
  const { id: from, term, config } = state;
  const isNotice = (config.quietNotices && !needsAnswer) || undefined;
  state.send({
    type: "MsgApp",
    to,
    from,
    term,
    index,
    logTerm,
    entries,
    commit,
    decided: decidedBy(state),
    announced,
    isNotice,
  });
  if (announced !== undefined) {
    progress.sentAnnounced = announced;
    const { early } = state;
    early.announced = Math.max(early.announced, announced);
    early.announcedTo.set(to, Math.max(early.announcedTo.get(to) ?? 0, announced));
  }
  progress.sentEntries(entries.length, dataBytes(entries));
  progress.sentCommitIndex(commit);
  return true;
}

/** The index to announce (early-commit.ts) in a message whose entries end at `last`, unless the commit index says as much. */
function indexToAnnounce({ early, log }: RaftState, progress: Progress, last: Index): Index | undefined {
  const index = Math.min(early.announceable, last);
  return index > log.committed && progress.getsAnnouncements ? index : undefined;
}

/**
 * True if the member needs no notice of the commit index: it was announced, and the member has it on disk. One whose acknowledgement has
 * not come yet does get a notice, so that its clients do not wait for its disk.
 */
function commitsByItself({ log }: RaftState, { commitsEarly, sentAnnounced, match }: Progress): boolean {
  return commitsEarly && Math.min(sentAnnounced, match) >= Math.max(log.committed, log.decided);
}

/** Takes back the notices that have not left yet, if an acknowledgement in the same turn has made them needless. */
export function withdrawNotices(state: RaftState, to: MemberId, progress: Progress): void {
  const { outbox } = state;
  if (outbox.messages.length === 0 || !commitsByItself(state, progress)) return;
  outbox.messages = outbox.messages.filter(
    (sent) => !(sent.type === "MsgApp" && sent.to === to && sent.isNotice && sent.announced === undefined),
  );
}

function offerSnapshot(state: RaftState, to: MemberId, progress: Progress): boolean {
  // Do not send a snapshot to a member that does not respond.
  if (!progress.recentActive) return false;
  const snapshot = state.log.memory.snapshot();
  if (snapshot === undefined) return false;
  progress.becomeSnapshot(snapshot.metadata.index);
  const { index, term } = snapshot.metadata;
  state.trace(() => `sends a snapshot at index ${index} of term ${term} to ${to.toString(16)}`);
  state.send({ type: "MsgSnap", to, from: state.id, term: state.term, snapshot });
  return true;
}

/** Sends an append message to every other member that is not paused. Without new entries it names the commit index. */
export function broadcastAppend(state: RaftState): void {
  for (const id of state.tracker.progress.keys())
    if (id !== state.id) trySendAppend(state, id, { ifEmpty: "notify" });
}

/** Sends a heartbeat to every other member. The responses confirm the reads that wait now. */
export function broadcastHeartbeat(state: RaftState): void {
  const context = state.reads.heartbeatContext();
  for (const [to, progress] of state.tracker.progress) {
    if (to === state.id) continue;
    // Limit the commit index to `match`: the member's entries after it may differ from the leader's.
    const commit = Math.min(progress.match, state.log.committed);
    // A follower that lacks decided entries gets them with the next append message, which names them again.
    const decided = progress.match >= state.log.decided ? decidedBy(state) : undefined;
    state.send({ type: "MsgHeartbeat", to, from: state.id, term: state.term, commit, context, decided });
    progress.sentCommitIndex(commit);
  }
}

/** The decided index for messages to followers. It is left out in normal operation, when everything decided is committed. */
function decidedBy({ log }: RaftState): Index | undefined {
  return log.decided > log.committed ? log.decided : undefined;
}

/**
 * Appends to the leader's own log. The leader acknowledges the entries to itself once they are durable here.
 * Returns false and appends nothing if the uncommitted data would exceed `uncommittedBytesMax`. Two cases are always
 * accepted: proposals without data, and proposals of any size while nothing is uncommitted.
 */
export function appendProposals(state: RaftState, proposals: readonly Proposal[]): boolean {
  const { leadership, term } = state;
  const bytes = dataBytes(proposals);
  const total = leadership.uncommittedBytes + bytes;
  if (leadership.uncommittedBytes > 0 && bytes > 0 && total > state.config.shares.uncommittedBytesMax)
    return false;
  leadership.uncommittedBytes = total;
  let index = state.log.lastIndex();
  const entries: Entry[] = [];
  for (const { type, data } of proposals) {
    index++;
    entries.push({ term, index, type, data });
  }
  state.log.append(entries);
  acknowledge(state, state.id, index);
  return true;
}

/** Confirms to the leader `to` that this log matches the leader's log up to `index`. */
export function acknowledge(state: RaftState, to: MemberId, index: Index): void {
  const { id: from, term, config } = state;
  const commitsEarly = config.earlyCommit || undefined;
  state.send({
    type: "MsgAppResp",
    to,
    from,
    term,
    index,
    reject: false,
    rejectHint: 0,
    logTerm: 0,
    commitsEarly,
  });
}

/** Commits up to the last index that a quorum holds, if its entry is of this term. Raft thesis, section 3.6.2. */
export function tryCommit(state: RaftState): boolean {
  const id = { term: state.term, index: state.tracker.committed() };
  return state.log.tryCommit(id, state.mayCommit);
}
