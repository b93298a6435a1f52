/** Which entries of a log concern the store of keys, so that another cluster with this store applies them too. */
import type { Revision } from "../../base/brand.js";
import { ProtoError, wireBytes } from "../../base/protobuf/protowire.js";
import { PlaceEntry, SiteEntry, StandbyEntry } from "../../gen/quorate.js";
import { decodeRaftRequest, RequestField, requestFieldOf } from "../apply/raft-request.js";
import { requestRow, requestTable } from "../apply/request-table.js";
import { type Entry, EntryType } from "../raft/types.js";

/** The first bytes of entries with requests for keys, which are nearly all. */
const keyTags: ReadonlySet<number> = new Set(
  Object.values(RequestField)
    .filter((field) => field < 16 && requestTable[field].keys !== "none")
    .map((field) => field * 8 + wireBytes),
);

/** "newer": only a newer release knows what the entry does. */
export function storeEntryKind({ type, data }: Pick<Entry, "type" | "data">): "store" | "other" | "newer" {
  if (type !== EntryType.Normal || data.length === 0) return "other";
  if (keyTags.has(data[0]!)) return "store";
  try {
    const { field, body } = decodeRaftRequest(data);
    const row = requestRow(field);
    if (row === undefined) return "newer";
    // After this one, the cluster refuses writes that are still in its log.
    if (field === RequestField.Standby && StandbyEntry.decode(body).step?.$case === "handOver")
      return "store";
    return row.concerns === "members" ? "other" : "store";
  } catch (error) {
    // Members pass over such an entry, too.
    if (error instanceof ProtoError) return "other";
    throw error;
  }
}

/** True for an entry about the replication role or the timelines. A backup replays it; another cluster has its own. */
export function isRoleEntry({ type, data }: Pick<Entry, "type" | "data">): boolean {
  if (type !== EntryType.Normal) return false;
  const field = requestFieldOf(data);
  return field === RequestField.Standby || field === RequestField.Place || field === RequestField.Site;
}

/** True if the writes after this entry are on another timeline, or come from another cluster. */
export function leavesTimeline(entry: Pick<Entry, "type" | "data">): boolean {
  if (!isRoleEntry(entry)) return false;
  const { field, body } = decodeRaftRequest(entry.data);
  if (field === RequestField.Site) return SiteEntry.decode(body).step?.$case === "timelineStarted";
  if (field !== RequestField.Standby) return true;
  const step = StandbyEntry.decode(body).step?.$case;
  return step !== "came" && step !== "handOver";
}

/** The first revision of the timeline that a role entry starts; 0 if it skips none. Undefined if the entry starts no timeline. */
export function firstRevisionOf({ data }: Pick<Entry, "data">): Revision | undefined {
  const { field, body } = decodeRaftRequest(data);
  const codec =
    field === RequestField.Site ? SiteEntry : field === RequestField.Place ? PlaceEntry : StandbyEntry;
  const { step } = codec.decode(body);
  const isStart = step?.$case === "promotion" || step?.$case === "timelineStarted";
  return isStart ? Number(step.value.firstRevision) : undefined;
}

/** The request that gives the current timeline its id, unless it has one. */
export function namingRequest(id: string): {
  readonly field: typeof RequestField.Standby;
  readonly body: Uint8Array;
} {
  const body = StandbyEntry.encode({
    step: { $case: "came", value: { history: id, endpoints: [] } },
  }).finish();
  return { field: RequestField.Standby, body };
}
