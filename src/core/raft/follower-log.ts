/** Handlers for the leader's entries, heartbeats and snapshots. Raft thesis, sections 3.5 and 5. */
import { assert } from "../../base/assert.js";
import { restoreConfiguration } from "./changes/put-in-force.js";
import { noteAnnounced, reportedDurable } from "./early-commit.js";
import type { AppendMessage, HeartbeatMessage, SnapshotMessage } from "./message.js";
import { acknowledge } from "./replication.js";
import type { RaftState } from "./state.js";
import type { Snapshot } from "./types.js";

export function handleAppend(state: RaftState, message: AppendMessage): void {
  const { log } = state;
  const { from: to, index, logTerm, entries, commit } = message;
  if (index < log.committed) {
    acknowledge(state, to, log.committed);
    return;
  }
  const last = log.tryAppend({ prev: { term: logTerm, index }, entries }, commit);
  if (last !== undefined) {
    log.decideTo(Math.min(message.decided ?? 0, last));
    if (message.isNotice !== true) acknowledge(state, to, last);
    if (message.announced !== undefined) noteAnnounced(state, message.announced, last);
    return;
  }
  // The leader's entries up to `index` have terms of at most `logTerm`, so local entries with a later term cannot
  // match. The hint skips all of them; the leader could not do that, because it does not know these terms.
  const hint = log.findConflictByTerm({ term: logTerm, index: Math.min(index, log.lastIndex()) });
  const { id: from, term } = state;
  const answer = { index, reject: true, rejectHint: hint.index, logTerm: hint.term };
  state.send({ type: "MsgAppResp", to, from, term, ...answer });
}

export function handleHeartbeat(state: RaftState, message: HeartbeatMessage): void {
  state.log.commitTo(message.commit);
  state.log.decideTo(message.decided ?? 0);
  const { from: to, context } = message;
  const { id: from, term } = state;
  const received = state.log.receivedIn(term);
  const durable = context.length > 0 ? reportedDurable(state) : undefined;
  state.send({ type: "MsgHeartbeatResp", to, from, term, context, received, durable });
}

export function handleSnapshot(state: RaftState, message: SnapshotMessage): void {
  const { index, term } = message.snapshot.metadata;
  const restored = restore(state, message.snapshot);
  state.trace(() => `${restored ? "restores" : "ignores"} a snapshot at index ${index} of term ${term}`);
  acknowledge(state, message.from, restored ? state.log.lastIndex() : state.log.committed);
}

/** True when the snapshot replaced the log. False when the log already has its content or this member is not in it. */
function restore(state: RaftState, snapshot: Snapshot): boolean {
  const { log } = state;
  const { confState, index, term } = snapshot.metadata;
  if (index <= log.committed) return false;
  assert(state.role === "follower", "only a follower restores a snapshot");
  const { voters, learners, votersOutgoing } = confState;
  if (![voters, learners, votersOutgoing].some((ids) => ids.includes(state.id))) return false;
  if (log.matches({ term, index })) {
    // The log already contains the snapshot's last entry: only the commit index moves.
    log.commitTo(index);
    return false;
  }
  log.restore(snapshot);
  restoreConfiguration(state, confState);
  return true;
}
