/**
 * The end of the log of a member that shall be the only one of its cluster (`--force-new-cluster`): changes that remove all
 * others, as if they had agreed. All entries of the log count as committed. etcd drops those that this member did not know to be
 * committed, and with them the last acknowledged writes.
 *
 * Writes that only the other members had are lost, and clients may have seen their revisions. So a new timeline starts above them. An only
 * member has lost writes too if its data directory is an old copy, which nothing here can see.
 */

import type { EpochMs, Index, MemberId, Revision } from "../../base/brand.js";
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
import { firstUnusedTerm } from "../../core/timelines/first-revision.js";
import { firstRevisionOf, isRoleEntry } from "../../core/timelines/store-entries.js";
import { forcedTimelineEntries } from "../../core/timelines/timeline-start.js";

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
    /** That of the store, or a higher one that its restore has known of. */
    readonly revision: Revision;
    readonly nowMs: EpochMs;
    /** A read-only cluster gets its ids from the primary. */
    readonly isReadOnly: boolean;
  };
  /** They replace the member's stored ones. Undefined keeps those, as etcd does. */
  readonly peerUrls?: readonly string[] | undefined;
  /** True if the flag has stayed since the last force. An only member then skips no revisions, so that its restarts cancel no watches. */
  readonly isRepeated?: boolean | undefined;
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
  { memberId, applied, confState, timeline, peerUrls, isRepeated }: LoneLogOptions,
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
  const skips = !isRepeated || ids.length > 1;
  for (const data of timelineEntries(log, { applied, timeline }, skips)) add(EntryType.Normal, data);
  const nextTerm = Math.max(term + 1, firstUnusedTerm(timeline.nowMs));
  return { entries, hardState: { term: nextTerm, vote: 0n, commit: last + entries.length } };
}

/** The store may lack the end of the log, which can name a timeline, end a pause, or start a timeline far above the store's revision. */
function timelineEntries(
  log: Entries,
  { applied, timeline }: Pick<LoneLogOptions, "applied" | "timeline">,
  skips: boolean,
): readonly Uint8Array[] {
  const last = log.lastIndex();
  const roleEntries: Entry[] = [];
  for (let index = applied + 1; index <= last; index++)
    if (isRoleEntry(log.entry(index))) roleEntries.push(log.entry(index));
  const hasId = timeline.hasId || roleEntries.length > 0;
  if (!hasId && timeline.isReadOnly) return [];
  const starts = roleEntries.flatMap((entry) => firstRevisionOf(entry) ?? []);
  // Each other entry takes at most one revision.
  const usedRevision = skips ? Math.max(timeline.revision, ...starts) + last - applied : undefined;
  // A drill's promotion leaves its timeline without an id.
  const parentId = !hasId || starts.length > 0 ? timeline.parentId : undefined;
  return forcedTimelineEntries({ id: timeline.nextId, usedRevision, parentId }, timeline.nowMs);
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
