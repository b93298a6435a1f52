/** Quorums of configurations that are two changes apart need not overlap. If these tests fail, two leaders commit different entries. */
import { expect, test } from "vitest";
import { emptyBytes } from "../../../src/base/bytes.js";
import {
  type ConfChange,
  ConfChangeTransition,
  ConfChangeType,
  type ConfChangeV2,
} from "../../../src/core/raft/changes/conf-change.js";
import { encodeConfChange, encodeConfChangeV2 } from "../../../src/core/raft/codec.js";
import { type ConfState, type Entry, EntryType } from "../../../src/core/raft/types.js";
import { confState, entry, leaveJointChange, logOf, Network, Peer } from "./network.js";

const type = ConfChangeType.AddNode;
const add = (nodeId: bigint): ConfChange => ({ version: 1, id: 0n, type, nodeId, context: emptyBytes });
const addJointly: ConfChangeV2 = {
  ...leaveJointChange,
  transition: ConfChangeTransition.JointExplicit,
  changes: [4n, 5n].map((nodeId) => ({ type, nodeId })),
};
const three = confState([1n, 2n, 3n]);

/** The changes from index 1 on, and an ordinary entry after them. */
function entriesOf(changes: readonly (ConfChange | ConfChangeV2)[]): Entry[] {
  const encoded = changes.map((change) =>
    change.version === 1
      ? { type: EntryType.ConfChange, data: encodeConfChange(change) }
      : { type: EntryType.ConfChangeV2, data: encodeConfChangeV2(change) },
  );
  return [...encoded.map((each, at) => ({ ...each, term: 1, index: at + 1 })), entry(1, changes.length + 1)];
}

/** A member that has the entries, but has lost the commit index that came with them. */
function restarted(id: bigint, entries: readonly Entry[], members: ConfState = three): Peer {
  const log = logOf(members, [], { term: 1, vote: 0n, commit: 0 });
  log.append(entries);
  return new Peer(id, log);
}

/** Member 1 tries twice, because it may have to apply a change first. */
function rolesAfterElection(...peers: Peer[]): string[] {
  const cluster = new Network(peers);
  cluster.elect(1);
  cluster.elect(1);
  return peers.map(({ node }) => node.state.role);
}

test.each([
  ["two added voters", [add(4n), add(5n)], confState([1n, 2n, 3n, 4n])],
  ["three added voters", [add(4n), add(5n), add(6n)], confState([1n, 2n, 3n, 4n, 5n])],
  ["a refused change between two", [add(4n), add(0n), add(5n)], confState([1n, 2n, 3n, 4n])],
  [
    "a joint configuration and its end",
    [addJointly, leaveJointChange],
    confState([1n, 2n, 3n, 4n, 5n], { votersOutgoing: three.voters }),
  ],
])("after %s, two of the first three voters elect nobody", (_, changes, lastButOne) => {
  const torn = restarted(1n, entriesOf(changes));
  expect(rolesAfterElection(torn, restarted(2n, []))).toEqual(["candidate", "follower"]);
  expect(torn.node.state.tracker.config).toEqual(lastButOne);
  expect(torn.node.state.log.committed).toBe(changes.length - 1);
});

test("the same holds for a running member whose leader has lost that commit index", () => {
  const follower = restarted(1n, []);
  const entries = entriesOf([add(4n), add(5n)]);
  follower.node.step({ type: "MsgApp", to: 1n, from: 3n, term: 2, index: 0, logTerm: 0, entries, commit: 0 });
  follower.drain();
  expect(rolesAfterElection(follower, restarted(2n, []))).toEqual(["candidate", "follower"]);
});

// The others refuse their votes to a shorter log. If this member never campaigned, the cluster would have no leader.
test("a quorum of the last but one configuration elects the member", () => {
  const torn = restarted(1n, entriesOf([add(4n), add(5n)]));
  expect(rolesAfterElection(torn, restarted(2n, []), restarted(4n, []))[0]).toBe("leader");
});

test("a single change is not taken for committed", () => {
  const peer = restarted(1n, entriesOf([add(4n)]));
  peer.node.campaign();
  expect(peer.node.state).toMatchObject({ role: "candidate", log: { committed: 0 } });
});

// No leader has appended these changes one by one. With only the first of them, the member would be a quorum by itself.
test("an initial member whose first write was torn elects nobody", () => {
  const torn = restarted(1n, entriesOf([add(1n), add(2n), add(3n)]).slice(0, 2), confState([]));
  expect(rolesAfterElection(torn)).toEqual(["follower"]);
  expect(torn.node.state.log.committed).toBe(0);
});
