/** A snapshot replaces the entries that wait to be applied. If this fails, a member counts other voters than its cluster, or crashes. */

import { expect, test } from "vitest";
import { emptyBytes } from "../../src/base/bytes.js";
import { encodeChangeContext } from "../../src/core/membership/member-record.js";
import { type ConfChange, ConfChangeType } from "../../src/core/raft/changes/conf-change.js";
import { CoreCluster, electedCluster } from "../core/lease/core-cluster.js";
import { confState, entry, snapshotAt } from "../core/raft/network.js";
import { testMemory } from "../support/fakes/test-memory.js";

const described = { peerUrls: ["http://m4"], isLearner: false, name: "", isPromote: false, plan: undefined };
const common = { version: 1, id: 0n } as const;
const addition = { ...common, type: ConfChangeType.AddNode, nodeId: 4n };

test.each<[string, ConfChange]>([
  ["adds a voter", { ...addition, context: encodeChangeContext(4n, described) }],
  ["removes a voter", { ...common, type: ConfChangeType.RemoveNode, nodeId: 3n, context: emptyBytes }],
])("a waiting change that %s is not applied over the configuration of a snapshot", (_, change) => {
  const cluster = new CoreCluster(3);
  const [leader, follower] = [cluster.members[0]!, cluster.members[1]!];
  const { core, id } = follower;
  cluster.elect(leader);
  const { applied } = core;
  // Its store is full, so committed entries wait.
  const setPendingBytes = (value: number): unknown =>
    Object.defineProperty(core.state.records, "pendingBytes", { value, configurable: true });
  setPendingBytes(testMemory.shares.pendingRevisionBytesMax + 1);
  leader.core.step({ type: "proposeConfChange", id: 0n, change });
  cluster.put("key", 0n);
  expect([core.applied, core.raft.state.log.committed]).toEqual([applied, applied + 2]);

  const { term } = leader.core.raft.state;
  const members = confState([1n, 2n, 3n, 5n]);
  const snapshot = snapshotAt(applied + 100, term, members);
  core.step({ type: "message", message: { type: "MsgSnap", to: id, from: leader.id, term, snapshot } });
  setPendingBytes(0);
  const effects = core.turn();
  expect(core.raft.state.tracker.config).toEqual(members);
  expect([core.applied, effects.applied, effects.more]).toEqual([applied, [], false]);
});

test("an entry that the leader holds back is not prepared while a snapshot is installed", () => {
  const cluster = new CoreCluster(3);
  const [leader, { core, id }] = [cluster.members[0]!, cluster.members[1]!];
  cluster.elect(leader);
  const { term } = leader.core.raft.state;
  const { applied } = core;
  const address = { to: id, from: leader.id, term };
  const snapshot = snapshotAt(applied + 100, term, confState([1n, 2n, 3n]));
  const held = { entries: [entry(term, applied + 1, "")], commit: applied, decided: applied + 1 };
  core.step({
    type: "message",
    message: { type: "MsgApp", ...address, index: applied, logTerm: term, ...held },
  });
  const { log } = core.raft.state;
  expect(log.decided).toBe(applied + 1);
  core.step({ type: "message", message: { type: "MsgSnap", ...address, snapshot } });
  expect([core.turn().more, core.applied]).toEqual([false, applied]);
});

test("the turn after a store was replaced says so, because watches at an idle member wait for that", () => {
  const cluster = electedCluster(3);
  const { core } = cluster.members[1]!;
  expect(core.turn().isApplying).toBe(false);
  core.replace(core.state);
  expect([core.turn().isApplying, core.turn().isApplying]).toEqual([true, false]);
});
