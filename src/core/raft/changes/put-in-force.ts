import { assert } from "../../../base/assert.js";
import type { MemberId } from "../../../base/brand.js";
import { noMember } from "../message.js";
import { jointVoterIds } from "../quorum.js";
import { broadcastAppend, tryCommit, trySendAppend } from "../replication.js";
import type { RaftState } from "../state.js";
import type { TrackedConfig } from "../tracker/tracker.js";
import { becomeFollower } from "../transitions.js";
import type { ConfState } from "../types.js";
import { applySimpleChange, type ChangeContext, enterJoint, leaveJoint, restoreConfig } from "./compute.js";
import { ConfChangeTransition, type ConfChangeV2, entersJoint, leavesJoint } from "./conf-change.js";

function changeContext(state: RaftState): ChangeContext {
  return { lastIndex: state.log.lastIndex(), inflightLimits: state.tracker.inflightLimits };
}

/** Puts a committed change in force. Errors: ConfChangeError when it does not fit the current configuration. */
export function applyConfChange(state: RaftState, change: ConfChangeV2): ConfState {
  assert(state.log.memory.installing === undefined, "no change is applied over a snapshot's configuration");
  const context = changeContext(state);
  if (leavesJoint(change)) return adoptConfig(state, leaveJoint(state.tracker, context));
  if (entersJoint(change)) {
    const autoLeave = change.transition !== ConfChangeTransition.JointExplicit;
    return adoptConfig(state, enterJoint(state.tracker, change.changes, { ...context, autoLeave }));
  }
  return adoptConfig(state, applySimpleChange(state.tracker, change.changes, context));
}

/** Puts the configuration in force that a snapshot or the start of the log contains. */
export function restoreConfiguration(state: RaftState, config: ConfState): void {
  adoptConfig(state, restoreConfig(config, changeContext(state)));
}

function adoptConfig(state: RaftState, tracked: TrackedConfig): ConfState {
  state.tracker.adopt(tracked);
  const { config, progress } = tracked;
  state.trace(() => `switched to configuration ${describeConfig(config)}`);
  if (state.role !== "leader") return config;
  const own = progress.get(state.id);
  if (own === undefined || own.isLearner) {
    // Without this option, the leader continues until another is elected, but its own log no longer counts towards the
    // quorum. Raft thesis, section 4.2.2.
    if (state.config.stepDownOnRemoval) becomeFollower(state, state.term, noMember);
    return config;
  }
  if (config.voters.length === 0) return config;
  if (tryCommit(state)) {
    // The new quorum may hold more entries than the old one did.
    broadcastAppend(state);
  } else {
    // Send to new members now, not only after the next heartbeat.
    for (const id of progress.keys()) if (id !== state.id) trySendAppend(state, id, { ifEmpty: "skip" });
  }
  const { leadership } = state;
  if (leadership.transferee !== noMember && !jointVoterIds(config).includes(leadership.transferee)) {
    leadership.transferee = noMember;
  }
  return config;
}

/** Ids in hexadecimal, in parentheses. */
function describeIds(ids: readonly MemberId[]): string {
  return `(${ids.map((id) => id.toString(16)).join(" ")})`;
}

/** The configuration on one line: voters (both halves if joint), learners, and voters that will become learners. */
export function describeConfig(config: ConfState): string {
  const { voters, votersOutgoing, learners, learnersNext, autoLeave } = config;
  let text = `voters=${describeIds(voters)}`;
  if (votersOutgoing.length > 0) text += `&&${describeIds(votersOutgoing)}`;
  if (learners.length > 0) text += ` learners=${describeIds(learners)}`;
  if (learnersNext.length > 0) text += ` learners_next=${describeIds(learnersNext)}`;
  return autoLeave ? `${text} autoleave` : text;
}
