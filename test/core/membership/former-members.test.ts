/** If this fails, a restore from the archived log brings back a removed member, or leaves out one that belongs to the cluster. */
import { expect, test } from "vitest";
import { emptyBytes } from "../../../src/base/bytes.js";
import { FormerMembers } from "../../../src/core/member/former-members.js";
import { encodeChangeContext, encodeMember, idKey } from "../../../src/core/membership/member-record.js";
import { memberPrefix } from "../../../src/core/membership/membership.js";
import { ConfChangeTransition, ConfChangeType } from "../../../src/core/raft/changes/conf-change.js";
import { encodeConfChange, encodeConfChangeV2 } from "../../../src/core/raft/codec.js";
import { type Entry, EntryType } from "../../../src/core/raft/types.js";

const { AddNode, AddLearnerNode, RemoveNode, UpdateNode } = ConfChangeType;
const initial = ["a", "b", "c"].map((name, at) => ({
  id: BigInt(at + 1),
  name,
  peerUrls: [name],
  clientUrls: [],
  isLearner: false,
}));

function change(type: ConfChangeType, nodeId: bigint, { url = "", isExcluded = false } = {}): Entry {
  const said = { peerUrls: [url], isLearner: false, name: "", isPromote: false, plan: undefined, isExcluded };
  const data = encodeConfChange({
    version: 1,
    id: 0n,
    type,
    nodeId,
    context: encodeChangeContext(nodeId, said),
  });
  return { term: 2, index: 9, type: EntryType.ConfChange, data };
}

const removal = change(RemoveNode, 3n, { isExcluded: true });
const swap: Entry = {
  ...removal,
  type: EntryType.ConfChangeV2,
  data: encodeConfChangeV2({
    version: 2,
    transition: ConfChangeTransition.Auto,
    changes: [
      { type: AddNode, nodeId: 4n },
      { type: RemoveNode, nodeId: 3n },
    ],
    context: emptyBytes,
  }),
};

test.each<[string, Entry[], string]>([
  ["removed", [removal], "a,b"],
  ["replaced", [change(AddLearnerNode, 4n, { url: "d" }), swap], "a,b"],
  ["removed for a rebuild", [change(RemoveNode, 3n)], "a,b,c"],
  ["removed, and added again", [removal, change(AddNode, 4n, { url: "c" })], "a,b,c"],
  ["removed, and refused under its old id", [removal, change(AddNode, 3n, { url: "c" })], "a,b"],
  ["removed, and another one has moved to its URL", [removal, change(UpdateNode, 2n, { url: "c" })], "a,b,c"],
])("the members of a restore after c was %s", (_name, entries, wanted) => {
  const former = new FormerMembers();
  for (const member of initial) former.setState(idKey(memberPrefix, member.id), encodeMember(member));
  for (const entry of entries) former.apply(entry);
  expect(
    former
      .stillWanted(initial)
      .map(({ name }) => name)
      .join(),
  ).toBe(wanted);
});
