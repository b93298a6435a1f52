/**
 * Commit in one round trip at a follower. docs/internals/raft.md has the safety argument, test/sim/tla/EarlyCommit.tla its model.
 *
 * Among three voters, the leader and one follower are a quorum. So the leader announces how far its own log is durable, and a follower
 * commits what is durable at both. It does not wait for its acknowledgement to reach the leader and the commit index to come back.
 *
 *   follower ──MsgProp──▶ leader ──MsgApp 12──▶ follower     both sync entry 12 at the same time
 *                         leader ──announced 12──▶ follower  commits 12, and answers its client
 *
 * Caveat: a follower can now be ahead of the leader's commit index. At a leader, whatever must reflect every answered write has to use
 * `RaftState.commitBound`, or ask the followers what they have on disk (leader-reads.ts). A read waits for all that was announced to a
 * follower that does not respond, so only followers that keep up get announcements.
 */
import { assert } from "../../base/assert.js";
import type { Index } from "../../base/brand.js";
import { trySendAppend } from "./replication.js";
import type { RaftState } from "./state.js";

/** The leader's log is durable up to `durable`. Announces the entries up to there that a follower may commit by itself. */
export function announceDurable(state: RaftState, durable: Index): void {
  const { log, early, tracker } = state;
  assert(state.role === "leader", "only a leader announces");
  const before = Math.max(log.committed, early.announceable);
  if (durable <= before || !mayAnnounce(state)) return;
  assert(log.term(durable) === state.term, "a leader acknowledges to itself only entries of its term");
  // A long entry is prepared before it is committed, and takes the ordinary path.
  let last = before;
  while (last < durable && state.mayCommit(log.entry(last + 1))) last++;
  if (last === before) return;
  early.announceable = last;
  for (const [id, progress] of tracker.progress)
    if (id !== state.id && progress.getsAnnouncements) trySendAppend(state, id, { ifEmpty: "notify" });
}

/**
 * True if the leader and any one other voter are a quorum for every entry in the log: there are three voters, and no membership change
 * waits to be applied. Members of etcd would not notice that an announced read index was lost with its leader.
 */
function mayAnnounce({ config, tracker, leadership, log, id }: RaftState): boolean {
  const { voters, votersOutgoing } = tracker.config;
  if (!config.earlyCommit || voters.length !== 3 || votersOutgoing.length > 0) return false;
  if (leadership.pendingConfIndex > log.applied || !voters.includes(id)) return false;
  for (const progress of tracker.progress.values()) if (!progress.commitsEarly) return false;
  return true;
}

/** The leader has announced `announced`, and this follower's log matches the leader's up to `matched`. */
export function noteAnnounced(state: RaftState, announced: Index, matched: Index): void {
  state.early.announced = Math.max(state.early.announced, Math.min(announced, matched));
  commitAnnounced(state);
}

/**
 * What a follower tells the leader for a read: it has never committed an entry above this index by itself. The commit index alone would not
 * do, because a crash can take it back. The entries stay on disk.
 */
export function reportedDurable({ config, log }: RaftState): Index | undefined {
  return config.earlyCommit ? Math.max(log.committed, log.memory.durableIndex) : undefined;
}

/** A write that was handed out in this term is durable. */
export function noteSynced(state: RaftState): void {
  state.early.isTermDurable = true;
  if (state.role === "follower") commitAnnounced(state);
}

function commitAnnounced({ early, log, term }: RaftState): void {
  const index = Math.min(early.announced, log.memory.durableIndex);
  if (index <= log.committed || !early.isTermDurable) return;
  // Counting replicas commits only entries of the current term. Raft thesis, section 3.6.2.
  if (log.term(index) === term) log.commitEarly(index);
}
