/** Changes of several members at once, and what they do to the list of members. */
import { expect, test } from "vitest";
import { applyConfChangeEntry } from "../../../src/core/member/conf-changes.js";
import { withoutPrivate } from "../../../src/core/member/private-entries.js";
import type { ReplicatedState } from "../../../src/core/member/replicated-state.js";
import { encodeChangeContext } from "../../../src/core/membership/member-record.js";
import { Membership } from "../../../src/core/membership/membership.js";
import {
  type ConfChange,
  type ConfChangeSingle,
  ConfChangeTransition,
  ConfChangeType,
  type ConfChangeV2,
} from "../../../src/core/raft/changes/conf-change.js";
import { encodeConfChange, encodeConfChangeV2 } from "../../../src/core/raft/codec.js";
import type { Proposal, ProposeMessage } from "../../../src/core/raft/message.js";
import type { RaftNode } from "../../../src/core/raft/node.js";
import { type ConfState, EntryType, emptyConfState } from "../../../src/core/raft/types.js";
import { MemoryState } from "../../support/fakes/memory-state.js";

function membersFrom(...learners: readonly boolean[]): Membership {
  const membership = new Membership({ records: new MemoryState() });
  for (const [at, isLearner] of learners.entries()) {
    const id = BigInt(at + 1);
    membership.add({ id, peerUrls: [`http://127.0.0.1:${id}`], isLearner, name: "", clientUrls: [] });
  }
  return membership;
}

/** Applies the changes. Raft then has `roles`. Returns the change that raft got. */
function apply(
  membership: Membership,
  changes: readonly ConfChangeSingle[],
  roles: Partial<ConfState>,
): ConfChangeV2 {
  let applied: ConfChangeV2 | undefined;
  const raft = {
    applyConfChange: (change: ConfChangeV2) => {
      applied = change;
      return { ...emptyConfState, ...roles };
    },
  };
  const state = { membership, setConfState: () => {} };
  const transition = ConfChangeTransition.Auto;
  const data = encodeConfChangeV2({ version: 2, transition, changes, context: new Uint8Array(0) });
  const entry = { term: 1, index: 9, type: EntryType.ConfChangeV2, data };
  applyConfChangeEntry(entry, raft as unknown as RaftNode, state as unknown as ReplicatedState);
  return applied!;
}

/** If this fails, a removed member votes again, although its disk may hold votes from before its removal. */
test("a change of several members that is logged after a removal does not add the removed member again", () => {
  const membership = membersFrom(false, false, false);
  membership.remove(3n, "may return");
  const changes = [
    { type: ConfChangeType.AddLearnerNode, nodeId: 2n },
    { type: ConfChangeType.AddNode, nodeId: 3n },
  ];
  const applied = apply(membership, changes, { voters: [1n], learners: [2n] });
  expect(applied.changes.map(({ nodeId }) => nodeId)).toEqual([2n, 0n]);
  expect(membership.member(2n)?.isLearner).toBe(true);
});

/** Before, the replaced member still votes on the changes in between. If it was refused, a cluster could stand still. */
test("a replaced member leaves the list only when the joint configuration ends", () => {
  const membership = membersFrom(false, false, false, true);
  const swap = [
    { type: ConfChangeType.AddNode, nodeId: 4n },
    { type: ConfChangeType.RemoveNode, nodeId: 3n },
  ];
  apply(membership, swap, { voters: [1n, 2n, 4n], votersOutgoing: [1n, 2n, 3n], autoLeave: true });
  expect(membership.member(4n)?.isLearner).toBe(false);
  expect(membership.isRemoved(3n)).toBe(false);
  apply(membership, [], { voters: [1n, 2n, 4n] });
  expect(membership.isRemoved(3n)).toBe(true);
  expect(membership.members()).toHaveLength(3);
});

/** etcd checks the URLs of `MemberUpdate` only in its client. Each of its members ends when it applies such a change. */
test("next to a member of etcd, a change with a URL that etcd cannot read does not reach the log", () => {
  const update = (peerUrl: string): Proposal => {
    const described = { peerUrls: [peerUrl], isLearner: false, name: "", isPromote: false, plan: undefined };
    const change = { version: 1, id: 7n, type: ConfChangeType.UpdateNode, nodeId: 2n } as const;
    const data = encodeConfChange({ ...change, context: encodeChangeContext(2n, described) });
    return { type: EntryType.ConfChange, data };
  };
  const [good, bad] = [update("http://10.0.0.4:2380"), update("http://10.0.0.4 :2380")];
  const message: ProposeMessage = { type: "MsgProp", term: 0, from: 2n, to: 1n, entries: [good, bad] };
  const nothing = { type: EntryType.Normal, data: new Uint8Array(0) };
  expect(withoutPrivate(message).entries).toEqual([good, nothing]);
});

/** Members of etcd check --max-learners only here, so a learner that one of them adds can be one too many. */
test("next to a member of etcd, a learner above --max-learners is refused by the log", () => {
  const membership = membersFrom(false, true);
  const added: bigint[] = [];
  const raft = { applyConfChange: ({ nodeId }: ConfChange) => added.push(nodeId) };
  const state = { membership, flags: { learnersMax: 1 }, setConfState: () => {} };
  const add = (nodeId: bigint): void => {
    const described = { isLearner: true, name: "", isPromote: false, plan: undefined };
    const context = encodeChangeContext(nodeId, { ...described, peerUrls: [`http://127.0.0.1:${nodeId}`] });
    const data = encodeConfChange({
      version: 1,
      id: 5n,
      type: ConfChangeType.AddLearnerNode,
      nodeId,
      context,
    });
    const entry = { term: 1, index: 9, type: EntryType.ConfChange, data };
    applyConfChangeEntry(entry, raft as unknown as RaftNode, state as unknown as ReplicatedState);
  };
  add(3n);
  membership.setAttributes(1n, { name: "e", clientUrls: [], etcdSince: 5 });
  add(4n);
  expect(added).toEqual([3n, 0n]);
  expect(membership.members().map(({ id }) => id)).toEqual([1n, 2n, 3n]);
});
