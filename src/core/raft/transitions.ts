/** Role changes. Raft thesis, figure 3.3; for pre-candidates, section 9.6. */
import { assert } from "../../base/assert.js";
import type { MemberId, Term } from "../../base/brand.js";
import { emptyBytes } from "../../base/bytes.js";
import { noMember } from "./message.js";
import { appendProposals } from "./replication.js";
import type { RaftState, Role } from "./state.js";
import { Progress } from "./tracker/progress.js";
import { EntryType } from "./types.js";

/** Sets term and role. Clears the leader, the collected votes, the waiting reads and the progress of all members. */
function reset(state: RaftState, term: Term, role: Role): void {
  if (state.term !== term) {
    state.term = term;
    state.vote = noMember;
  }
  state.role = role;
  state.leader = noMember;
  const { config, timer, leadership } = state;
  timer.electionElapsed = 0;
  timer.electionTimeout = config.electionTicks + config.random.below(config.electionTicks);
  leadership.transferee = noMember;
  leadership.isReplaceable = false;
  leadership.pendingConfIndex = 0;
  leadership.uncommittedBytes = 0;
  state.early.announceable = 0;
  state.early.announced = 0;
  state.early.announcedTo.clear();
  state.early.isTermDurable = false;
  state.tracker.resetVotes();
  const lastIndex = state.log.lastIndex();
  state.tracker.resetProgress((id, old) => {
    const progress = new Progress(lastIndex + 1, old.isLearner, state.tracker.inflightLimits);
    if (id === state.id) progress.match = lastIndex;
    return progress;
  });
  state.reads.reset();
}

export function becomeFollower(state: RaftState, term: Term, leader: MemberId): void {
  reset(state, term, "follower");
  state.leader = leader;
  state.trace(() => `became follower at term ${term}`);
}

export function becomeCandidate(state: RaftState): void {
  assert(state.role !== "leader", "a leader does not start an election");
  reset(state, Math.max(state.term + 1, state.config.termMin?.() ?? 0), "candidate");
  state.vote = state.id;
  state.trace(() => `became candidate at term ${state.term}`);
}

/** Does not change term or vote: a pre-election must not disturb the cluster if it fails. */
export function becomePreCandidate(state: RaftState): void {
  assert(state.role !== "leader", "a leader does not start an election");
  state.tracker.resetVotes();
  state.leader = noMember;
  state.role = "preCandidate";
  state.trace(() => `became pre-candidate at term ${state.term}`);
}

export function becomeLeader(state: RaftState): void {
  assert(state.role !== "follower", "a follower becomes leader only through an election");
  reset(state, state.term, "leader");
  state.leader = state.id;
  const own = state.tracker.progress.get(state.id);
  assert(own !== undefined, "a leader is a member");
  own.becomeReplicate();
  own.recentActive = true;
  // The end of the log may contain a membership change. Waiting until all of it is applied is cheaper than a search.
  state.leadership.pendingConfIndex = state.log.lastIndex();
  // A leader can commit only with an entry of its own term, so it appends one now. Raft thesis, section 3.6.2.
  const data = state.config.openingData?.() ?? emptyBytes;
  const appended = appendProposals(state, [{ type: EntryType.Normal, data }]);
  assert(appended, "the first entry of a term is always accepted");
  state.trace(() => `became leader at term ${state.term}`);
}
