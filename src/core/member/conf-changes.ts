/**
 * Applies a configuration change to raft and to the list of members, or refuses it. Raft accepts no other change before
 * it has applied the pending one. So a refused change goes to raft too, as one that changes nothing.
 */

import { StoreError } from "../../base/etcd/errors.js";
import { failpoints } from "../../base/etcd/failpoint.js";
import type { AppliedRequest } from "../apply/applier.js";
import { decodeChangeContext } from "../membership/member-record.js";
import type { Membership } from "../membership/membership.js";
import {
  type ConfChange,
  type ConfChangeSingle,
  ConfChangeType,
  type ConfChangeV2,
} from "../raft/changes/conf-change.js";
import { decodeConfChange, decodeConfChangeV2 } from "../raft/codec.js";
import type { RaftNode } from "../raft/node.js";
import { type Entry, EntryType } from "../raft/types.js";
import type { ReplicatedState } from "./replicated-state.js";

interface AppliedConfChange extends AppliedRequest {
  readonly field: 0;
}

export function applyConfChangeEntry(
  entry: Entry,
  raft: RaftNode,
  state: ReplicatedState,
): AppliedConfChange {
  failpoints.beforeApplyOneConfChange?.();
  if (entry.type === EntryType.ConfChangeV2) {
    // A change of several members carries no names or URLs: it changes the roles of known members.
    const change = withoutRemoved(decodeConfChangeV2(entry.data), state.membership);
    const confState = raft.applyConfChange(change);
    state.membership.follow(confState);
    state.setConfState(confState, entry.index);
    return { id: 0n, field: 0, outcome: { kind: "done" } };
  }
  const change = decodeConfChange(entry.data);
  try {
    changeMembership(change, state.membership, state.flags.learnersMax);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    state.setConfState(raft.applyConfChange({ ...change, nodeId: 0n }), entry.index);
    return { id: change.id, field: 0, outcome: error };
  }
  state.setConfState(raft.applyConfChange(change), entry.index);
  return { id: change.id, field: 0, outcome: { kind: "done" } };
}

/** Drops removed members: one that came back under its old id could vote twice in a term (etcd-io/etcd #12227). */
function withoutRemoved(change: ConfChangeV2, membership: Membership): ConfChangeV2 {
  const comesBack = ({ type, nodeId }: ConfChangeSingle): boolean =>
    type !== ConfChangeType.RemoveNode && membership.isRemoved(nodeId);
  if (!change.changes.some(comesBack)) return change;
  const changes = change.changes.map((single) => (comesBack(single) ? { ...single, nodeId: 0n } : single));
  return { ...change, changes };
}

/** Errors: StoreError if the change is refused. */
export function changeMembership(change: ConfChange, membership: Membership, learnersMax: number): void {
  const context = decodeChangeContext(change.context);
  const described = {
    id: change.nodeId,
    peerUrls: context?.peerUrls ?? [],
    name: context?.name ?? "",
    clientUrls: [],
  };
  switch (change.type) {
    case ConfChangeType.AddNode:
      if (context?.isPromote === true) membership.promote(change.nodeId);
      else membership.add({ ...described, isLearner: false });
      return;
    case ConfChangeType.AddLearnerNode:
      // Members of etcd have checked nothing before they proposed this.
      if (membership.hasEtcd) membership.checkLearners(learnersMax);
      membership.add({ ...described, isLearner: true }, context?.plan);
      return;
    case ConfChangeType.RemoveNode:
      membership.remove(change.nodeId, context?.isExcluded ? "excluded" : "may return");
      return;
    case ConfChangeType.UpdateNode:
      membership.updatePeerUrls(change.nodeId, described.peerUrls);
      return;
  }
}
