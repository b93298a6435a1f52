/** Applied entries for standbys and backups, which apply them without knowing the members (mvcc/txn-gaps.ts). */
import { decodeRaftRequest, encodeRaftRequest, RequestField, requestFieldOf } from "../apply/raft-request.js";
import { loggedIdentity } from "../auth/access.js";
import { withoutGapRevisions } from "../mvcc/txn-gaps.js";
import { type Entry, EntryType } from "../raft/types.js";
import type { ReplicatedState } from "./replicated-state.js";

/** Gives each transaction that was applied beside an etcd member a form that has the same effect without one. */
export function portableEntries(
  entries: readonly Entry[],
  { membership, mvcc, auth }: Pick<ReplicatedState, "membership" | "mvcc" | "auth">,
): readonly Entry[] {
  if (!membership.hasEtcd || mvcc.gaps.isEmpty) return entries;
  return entries.map((entry) => {
    const { index, type, data } = entry;
    const isTxn = type === EntryType.Normal && requestFieldOf(data) === RequestField.Txn;
    if (!isTxn || index < membership.etcdSince) return entry;
    const request = decodeRaftRequest(data);
    const body = withoutGapRevisions(request.body, mvcc.gaps, "succeed");
    if (body === request.body) return entry;
    const identity = loggedIdentity({ auth, hasEtcd: false }, request.identity);
    return { ...entry, data: encodeRaftRequest({ ...request, identity, body }) };
  });
}
