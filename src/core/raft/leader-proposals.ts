/** Leader's handling of proposals, and of the joint configuration that ends automatically. */
import type { Index } from "../../base/brand.js";
import { emptyBytes } from "../../base/bytes.js";
import { ProtoError } from "../../base/protobuf/protowire.js";
import { type ConfChangeV2, toConfChangeV2 } from "./changes/conf-change.js";
import { entryConfChange } from "./codec.js";
import { noMember, type Proposal } from "./message.js";
import { appendProposals, broadcastAppend } from "./replication.js";
import { accepted, droppedProposal, type ProposeOutcome, type RaftState } from "./state.js";
import { EntryType } from "./types.js";

/** Appends all of `proposals`, or none. */
export function proposeOnLeader(state: RaftState, proposals: readonly Proposal[]): ProposeOutcome {
  if (!state.tracker.progress.has(state.id)) return droppedProposal("removed");
  if (state.leadership.transferee !== noMember) return droppedProposal("transferring");
  const checked = proposals.some(({ type }) => type !== EntryType.Normal)
    ? checkConfChanges(state, proposals)
    : proposals;
  if (checked === undefined) return droppedProposal("malformed");
  if (!appendProposals(state, checked)) return droppedProposal("uncommittedBytes");
  broadcastAppend(state);
  return accepted;
}

/**
 * Replaces membership changes that are not allowed now by empty entries, so that the other entries of the batch keep
 * their positions. Undefined when a change cannot be decoded: followers forward proposals without checking them.
 */
function checkConfChanges(state: RaftState, proposals: readonly Proposal[]): Proposal[] | undefined {
  const checked: Proposal[] = [];
  try {
    for (const [at, proposal] of proposals.entries()) {
      const change = entryConfChange(proposal);
      const refusal = change && confChangeRefusal(state, toConfChangeV2(change));
      if (refusal !== undefined) {
        state.trace(() => `ignores a membership change: ${refusal}`);
        checked.push({ type: EntryType.Normal, data: emptyBytes });
      } else {
        if (change !== undefined) {
          state.leadership.pendingConfIndex = nextIndex(state) + at;
        }
        checked.push(proposal);
      }
    }
  } catch (error) {
    if (error instanceof ProtoError) return undefined;
    throw error;
  }
  return checked;
}

function nextIndex(state: RaftState): Index {
  return state.log.lastIndex() + 1;
}

/**
 * Why `change` cannot be proposed now; undefined when it can. Only one change at a time may wait to be applied (Raft
 * thesis, section 4.1), and a joint configuration must be left before the next change.
 */
function confChangeRefusal(state: RaftState, change: ConfChangeV2): string | undefined {
  const { pendingConfIndex } = state.leadership;
  if (pendingConfIndex > state.log.applied)
    return `an earlier change, at or below index ${pendingConfIndex}, may not be applied yet`;
  const isJoint = state.tracker.config.votersOutgoing.length > 0;
  const leaves = change.changes.length === 0;
  if (isJoint && !leaves) return "the joint configuration must be left first";
  if (!isJoint && leaves) return "there is no joint configuration to leave";
  return undefined;
}

/** True if this member leads and would append a membership change unaltered. */
export function takesConfChange(state: RaftState): boolean {
  const { role, leadership, log, tracker } = state;
  const isFree = leadership.transferee === noMember && tracker.config.votersOutgoing.length === 0;
  return role === "leader" && isFree && leadership.pendingConfIndex <= log.applied;
}

/**
 * Notes that the store has applied entries up to `index`, `bytes` in total. If the configuration is joint and has
 * `autoLeave`, the leader now proposes to leave it. During a leadership transfer that proposal is dropped, and the next
 * leader or the next call makes it.
 */
export function noteApplied(state: RaftState, index: Index, bytes: number): void {
  const applied = Math.max(index, state.log.applied);
  state.log.appliedTo(applied, bytes);
  if (state.role !== "leader" || !state.tracker.config.autoLeave) return;
  if (applied < state.leadership.pendingConfIndex) return;
  const { kind } = proposeOnLeader(state, [{ type: EntryType.ConfChangeV2, data: emptyBytes }]);
  if (kind === "accepted") state.trace(() => "leaves the joint configuration");
}
