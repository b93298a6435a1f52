/** The log entries with which `--force-new-cluster` starts a timeline. */
import { SiteEntry, StandbyEntry } from "../../gen/quorate.js";
import { encodeRaftRequest, RequestField } from "../apply/raft-request.js";
import { anonymous } from "../auth/caller.js";

export function forcedTimelineEntries(id: string): readonly Uint8Array[] {
  return [...pauseEnd(id), timelineStart(id)];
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

/** The entry that starts a timeline at any revision, and without a gap, as in etcd. It has no effect in a read-only cluster. */
function timelineStart(history: string): Uint8Array {
  const value = { history, firstRevision: 0n, divergedRevision: BigInt(Number.MAX_SAFE_INTEGER) };
  const body = SiteEntry.encode({ step: { $case: "timelineStarted", value } }).finish();
  return encodeRaftRequest({ id: 0n, identity: anonymous, field: RequestField.Site, body });
}
