/**
 * The log entries with which a restored or a forced cluster begins its timeline.
 *
 * The members of a cluster are restored one by one, so their clocks cannot give them the same revision. A restore therefore only marks its
 * timeline, and each leader that finds the mark opens its term with the entry that begins it. So no write comes before the gap.
 */
import type { EpochMs, Revision } from "../../base/brand.js";
import { SiteEntry, StandbyEntry } from "../../gen/quorate.js";
import { encodeRaftRequest, RequestField } from "../apply/raft-request.js";
import { anonymous } from "../auth/caller.js";
import { firstUnusedRevision } from "./first-revision.js";
import { namingRequest } from "./store-entries.js";
import type { History } from "./timelines.js";

/** Undefined unless the store awaits it. Of several such entries, only the first one has an effect. */
export function restoredTimelineEntry(
  { timelines, revision }: History,
  newId: () => string,
  nowMs: EpochMs,
): Uint8Array | undefined {
  const used = timelines.at(-1)?.usedRevision;
  if (used === undefined) return undefined;
  return timelineStart(newId(), firstUnusedRevision({ revision: Number(used) }, nowMs), revision);
}

interface ForcedTimeline {
  readonly id: string;
  /** The highest revision that this member knows of, or that its log can reach. Undefined for no gap. */
  readonly usedRevision: Revision | undefined;
  /** An id for the timeline before, if that has none. Without one, all its revisions would be in the gap. */
  readonly parentId?: string | undefined;
}

export function forcedTimelineEntries(
  { id, usedRevision, parentId }: ForcedTimeline,
  nowMs: EpochMs,
): readonly Uint8Array[] {
  const first = usedRevision === undefined ? 0 : firstUnusedRevision({ revision: usedRevision }, nowMs);
  const naming = parentId === undefined ? [] : [namingRequest(parentId)];
  return [
    ...naming.map((request) => encodeRaftRequest({ id: 0n, identity: anonymous, ...request })),
    ...pauseEnd(id),
    timelineStart(id, first, Number.MAX_SAFE_INTEGER),
  ];
}

/**
 * Ends the pause of a switchover, in which no timeline can start: the lost members may have ended it, and accepted writes. Only the id of
 * a pause ends it, so the first entry replaces it with one whose id is known. Both have no effect at a standby or a demoted cluster.
 */
function pauseEnd(id: string): Uint8Array[] {
  // A pause needs a successor. This one is no URL, so nobody connects to it.
  return [["/"], []].map((successors) => {
    const value = { successors, id, isFinal: false, atMs: 0n, ofHistory: "" };
    const body = StandbyEntry.encode({ step: { $case: "handOver", value } }).finish();
    return encodeRaftRequest({ id: 0n, identity: anonymous, field: RequestField.Standby, body });
  });
}

/** It has no effect in a read-only cluster, nor in a store above `revisionMax`. */
function timelineStart(history: string, first: Revision, revisionMax: Revision): Uint8Array {
  const value = { history, firstRevision: BigInt(first), divergedRevision: BigInt(revisionMax) };
  const body = SiteEntry.encode({ step: { $case: "timelineStarted", value } }).finish();
  return encodeRaftRequest({ id: 0n, identity: anonymous, field: RequestField.Site, body });
}
