/**
 * The end of the log of a member that shall be the only one of its cluster (`--force-new-cluster`): changes that remove all
 * others, as if they had agreed. All entries of the log count as committed. etcd drops those that this member did not know to be
 * committed, and with them the last acknowledged writes.
 *
 * Writes that only the other members had are lost, and clients may have seen their revisions. So a new timeline starts above them.
 */

import type { Index, MemberId, Revision } from "../../base/brand.js";
import { emptyBytes } from "../../base/bytes.js";
import { encodeChangeContext } from "../../core/membership/member-record.js";
import type { LogAppend } from "../../core/ports/durable-log.js";
import {
  ConfChangeType,
  entersJoint,
  leavesJoint,
  toConfChangeV2,
} from "../../core/raft/changes/conf-change.js";
import { encodeConfChange, entryConfChange } from "../../core/raft/codec.js";
import type { MemoryLog } from "../../core/raft/log-store.js";
import { type ConfState, type Entry, EntryType, type HardState } from "../../core/raft/types.js";
import { ReasonError, reason } from "../../core/start/reasons.js";
import { forcedTimelineEntries } from "../../core/timelines/forced-timeline.js";
import { isRoleEntry } from "../../core/timelines/store-entries.js";

interface LoneLogOptions {
  readonly memberId: MemberId;
  /** The store holds the result of the log up to this position, and this configuration. */
  readonly applied: Index;
  readonly confState: ConfState;
  readonly timeline: {
    /** True if the store's timeline has an id. */
    readonly hasId: boolean;
    /** Two random ids. The second one names the store's timeline, if need be. */
    readonly nextId: string;
    readonly parentId: string;
    /** The store's revision. Undefined at a read-only cluster, which gets its timelines from the primary. */
    readonly revision: Revision | undefined;
  };
  /** They replace the member's stored ones. Undefined keeps those, as etcd does. */
  readonly peerUrls?: readonly string[] | undefined;
}

type Entries = Pick<MemoryLog, "entry" | "lastIndex">;

/** False if the log removes the member, or has not added it. Its id never returns, so no voter would be left. */
export function canBeAlone(log: Entries, options: Omit<LoneLogOptions, "timeline">): boolean {
  const { ids, removed } = rolesAt(log, options);
  return ids.includes(options.memberId) && !removed.has(options.memberId);
}

/** Errors: ReasonError unless the member `canBeAlone`. */
export function loneLog(
  log: MemoryLog,
  { memberId, applied, confState, timeline, peerUrls }: LoneLogOptions,
): LogAppend & { readonly hardState: HardState } {
  const { hardState } = log.initialState();
  const { term } = hardState;
  const last = log.lastIndex();
  if (!canBeAlone(log, { memberId, applied, confState })) throw new ReasonError(reason("force_removed", {}));
  const { ids, isJoint } = rolesAt(log, { applied, confState });
  const entries: Entry[] = [];
  const add = (type: EntryType, data: Uint8Array): void => {
    entries.push({ term, index: last + 1 + entries.length, type, data });
  };
  const change = (type: ConfChangeType, nodeId: MemberId, context: Uint8Array): void =>
    add(EntryType.ConfChange, encodeConfChange({ version: 1, id: 0n, type, nodeId, context }));
  if (isJoint) add(EntryType.ConfChangeV2, emptyBytes);
  // Refused when it is applied, unless this member is a learner.
  const promotion = { peerUrls: [], isLearner: false, name: "", isPromote: true, plan: undefined };
  change(ConfChangeType.AddNode, memberId, encodeChangeContext(memberId, promotion));
  for (const id of ids) if (id !== memberId) change(ConfChangeType.RemoveNode, id, emptyBytes);
  // After the removals, because another member may have had these URLs.
  if (peerUrls !== undefined) {
    const update = { ...promotion, peerUrls, isPromote: false };
    change(ConfChangeType.UpdateNode, memberId, encodeChangeContext(memberId, update));
  }
  const { revision, nextId: id } = timeline;
  const hasId = timeline.hasId || hasRoleEntry(log, applied);
  // An only member has lost nothing. Each entry takes at most one revision.
  const lastRevision = ids.length > 1 && revision !== undefined ? revision + last - applied : undefined;
  const parentId = hasId ? undefined : timeline.parentId;
  if (hasId || lastRevision !== undefined)
    for (const data of forcedTimelineEntries({ id, lastRevision, parentId })) add(EntryType.Normal, data);
  return { entries, hardState: { ...hardState, commit: last + entries.length } };
}

function hasRoleEntry(log: MemoryLog, after: Index): boolean {
  for (let index = after + 1; index <= log.lastIndex(); index++)
    if (isRoleEntry(log.entry(index))) return true;
  return false;
}

/** All members that the log names. Some may have been removed again: to remove them twice changes nothing. */
function rolesAt(
  log: Entries,
  { applied, confState }: Pick<LoneLogOptions, "applied" | "confState">,
): { readonly ids: readonly MemberId[]; readonly removed: ReadonlySet<MemberId>; readonly isJoint: boolean } {
  const { voters, learners, votersOutgoing } = confState;
  const ids = new Set([...voters, ...learners, ...votersOutgoing]);
  const removed = new Set<MemberId>();
  let isJoint = votersOutgoing.length > 0;
  for (let index = applied + 1; index <= log.lastIndex(); index++) {
    const change = entryConfChange(log.entry(index));
    if (change === undefined) continue;
    const several = toConfChangeV2(change);
    for (const { type, nodeId } of several.changes) {
      if (nodeId !== 0n) ids.add(nodeId);
      if (type === ConfChangeType.RemoveNode) removed.add(nodeId);
    }
    if (leavesJoint(several)) isJoint = false;
    else if (entersJoint(several)) isJoint = true;
  }
  return { ids: [...ids].sort((a, b) => (a < b ? -1 : 1)), removed, isJoint };
}
