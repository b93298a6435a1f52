/** Applied entries for readers that apply them without knowing the members: a restore, or another cluster (mvcc/txn-gaps.ts). */
import { decodeRaftRequest, encodeRaftRequest, RequestField, requestFieldOf } from "../apply/raft-request.js";
import { loggedIdentity } from "../auth/access.js";
import { withoutGapRevisions } from "../mvcc/txn-gaps.js";
import { type Entry, EntryType } from "../raft/types.js";
import type { ReplicatedState } from "./replicated-state.js";

type State = Pick<ReplicatedState, "membership" | "mvcc" | "auth">;

/**
 * Gives each transaction that was applied beside an etcd member a form that has the same effect without one. The result ends before an
 * entry for which that is not known, and is undefined if it is the first one. The reader then needs the store instead.
 */
export function portableEntries(entries: readonly Entry[], state: State): readonly Entry[] | undefined {
  if (state.mvcc.gaps.isEmpty) return entries;
  const portable: Entry[] = [];
  for (const entry of entries) {
    const changed = portableEntry(entry, state);
    if (changed === undefined) break;
    portable.push(changed);
  }
  return portable.length > 0 ? portable : undefined;
}

function portableEntry(entry: Entry, { membership, mvcc, auth }: State): Entry | undefined {
  const { index, type, data } = entry;
  if (type !== EntryType.Normal || requestFieldOf(data) !== RequestField.Txn) return entry;
  const request = decodeRaftRequest(data);
  const body = withoutGapRevisions(request.body, mvcc.gaps, "succeed");
  if (body === request.body) return entry;
  // An etcd member may have left since.
  if (!membership.hasEtcd || index < membership.etcdSince) return undefined;
  const identity = loggedIdentity({ auth, hasEtcd: false }, request.identity);
  return { ...entry, data: encodeRaftRequest({ ...request, identity, body }) };
}
