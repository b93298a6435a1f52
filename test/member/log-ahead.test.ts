/** What a member knows about the entries that it has not applied yet. If this fails, a member ends when another one calls it. */
import { expect, test } from "vitest";
import { latin1ToBytes } from "../../src/base/bytes.js";
import { CoreCluster } from "../core/lease/core-cluster.js";

test("a member can be asked about its log while it installs a snapshot", () => {
  const cluster = new CoreCluster(3);
  const [leader, { core, id }] = [cluster.members[0]!, cluster.members[1]!];
  cluster.elect(leader);
  const { term, tracker } = leader.core.raft.state;
  const metadata = { index: core.raft.state.log.lastIndex() + 100, term, confState: tracker.config };
  const snapshot = { data: latin1ToBytes("image"), metadata };
  core.step({ type: "message", message: { type: "MsgSnap", to: id, from: leader.id, term, snapshot } });
  expect(core.raft.state.log.firstIndex()).toBeGreaterThan(core.applied + 1);
  expect(core.logFeatureVersion).toBe(core.state.membership.featureVersion);
  expect(core.hasPrivateAhead).toBe(false);
});
