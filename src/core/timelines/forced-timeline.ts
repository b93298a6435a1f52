/** The log entries with which `--force-new-cluster` starts a timeline. */
import type { Revision } from "../../base/brand.js";
import { SiteEntry, StandbyEntry } from "../../gen/quorate.js";
import { encodeRaftRequest, RequestField } from "../apply/raft-request.js";
import { anonymous } from "../auth/caller.js";
import { namingRequest } from "./store-entries.js";

/**
 * More than the writes that a survivor can lack. It is a tenth of a restore's bump, so that the restore of an earlier backup still leads
 * above the forced cluster.
 */
const lostWritesMax = 1e8;

interface ForcedTimeline {
  readonly id: string;
  /** Set if other members may have had more writes: the highest revision that this member's log can reach. A gap follows it. */
  readonly lastRevision?: Revision | undefined;
  /** An id for the timeline before, if that has none. Without one, all its revisions would be in the gap. */
  readonly parentId?: string | undefined;
}

export function forcedTimelineEntries({ id, lastRevision, parentId }: ForcedTimeline): readonly Uint8Array[] {
  const naming = parentId === undefined ? [] : [namingRequest(parentId)];
  return [
    ...naming.map((request) => encodeRaftRequest({ id: 0n, identity: anonymous, ...request })),
    ...pauseEnd(id),
    timelineStart(id, lastRevision === undefined ? 0 : lastRevision + lostWritesMax),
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

/** The entry that starts a timeline at any revision. `first`: 0 for no gap. It has no effect in a read-only cluster. */
function timelineStart(history: string, first: Revision): Uint8Array {
  const value = { history, firstRevision: BigInt(first), divergedRevision: BigInt(Number.MAX_SAFE_INTEGER) };
  const body = SiteEntry.encode({ step: { $case: "timelineStarted", value } }).finish();
  return encodeRaftRequest({ id: 0n, identity: anonymous, field: RequestField.Site, body });
}
