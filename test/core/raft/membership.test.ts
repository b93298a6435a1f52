/** All members must apply the same membership changes. With a wrong quorum, entries are committed without a majority. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { emptyBytes, utf8Bytes } from "../../../src/base/bytes.js";
import type { ChangeContext } from "../../../src/core/raft/changes/compute.js";
import {
  applySimpleChange,
  ConfChangeError,
  enterJoint,
  leaveJoint,
  restoreConfig,
} from "../../../src/core/raft/changes/compute.js";
import type {
  ConfChange,
  ConfChangeSingle,
  ConfChangeV2,
} from "../../../src/core/raft/changes/conf-change.js";
import { ConfChangeTransition, ConfChangeType } from "../../../src/core/raft/changes/conf-change.js";
import { encodeConfChangeV2 } from "../../../src/core/raft/codec.js";
import type { TrackedConfig } from "../../../src/core/raft/tracker/tracker.js";
import type { ConfState } from "../../../src/core/raft/types.js";
import { EntryType } from "../../../src/core/raft/types.js";
import { runs } from "../../support/vitest/runs.js";
import { etcdShares } from "./etcd-shares.js";
import {
  confState,
  entry,
  leaveJointChange,
  logOf,
  Network,
  network,
  Peer,
  payload,
  snapshotAt,
} from "./network.js";

const context: ChangeContext = {
  lastIndex: 10,
  inflightLimits: { messagesMax: 10, shares: etcdShares },
};
const one = (type: ConfChangeType, nodeId: bigint): ConfChange => ({
  version: 1,
  id: 0n,
  type,
  nodeId,
  context: emptyBytes,
});
const many = (
  changes: readonly ConfChangeSingle[],
  transition: ConfChangeTransition = ConfChangeTransition.Auto,
): ConfChangeV2 => ({ version: 2, transition, changes, context: emptyBytes });
const { AddNode, RemoveNode, AddLearnerNode } = ConfChangeType;
const configs = (cluster: Network): ConfState[] =>
  [...cluster.peers.values()].map(({ node }) => node.state.tracker.config);

describe("simple membership changes", () => {
  it("a new member starts as a learner, catches up, is promoted, and then counts for the quorum", () => {
    const cluster = network(2);
    cluster.elect(1);
    cluster.propose(1, "x");
    const added = new Peer(3n, logOf(confState([1n, 2n])));
    cluster.peers.set(3n, added);
    cluster.node(1).proposeConfChange(one(AddLearnerNode, 3n));
    cluster.run();
    cluster.beat(1);
    expect(added.appliedTexts).toEqual(["x"]);
    expect(added.node.state.tracker.config).toEqual(confState([1n, 2n], { learners: [3n] }));
    cluster.node(1).proposeConfChange(one(AddNode, 3n));
    cluster.run();
    cluster.beat(1);
    expect(configs(cluster)).toEqual(Array(3).fill(confState([1n, 2n, 3n])));
    cluster.isolate(2);
    cluster.propose(1, "y");
    expect(cluster.peer(1).appliedTexts).toEqual(["x", "y"]);
  });

  it("a second change is replaced by an empty entry while the first is not applied", () => {
    const cluster = network(3);
    cluster.elect(1);
    const { node } = cluster.peer(1);
    node.proposeConfChange(one(AddLearnerNode, 4n));
    node.proposeConfChange(one(AddLearnerNode, 5n));
    const types = [2, 3].map((index) => node.state.log.entry(index));
    expect(types.map(({ type, data }) => [type, data.length > 0])).toEqual([
      [EntryType.ConfChange, true],
      [EntryType.Normal, false],
    ]);
    cluster.run();
    expect(node.state.tracker.config.learners).toEqual([4n]);
    node.proposeConfChange(one(AddLearnerNode, 5n));
    cluster.run();
    expect(node.state.tracker.config.learners).toEqual([4n, 5n]);
  });

  it("a new leader accepts no change before it has applied all entries of earlier terms", () => {
    const log = logOf(confState([1n, 2n]), [1, 1], { term: 1, vote: 0n, commit: 0 });
    const peer = new Peer(1n, log);
    peer.node.campaign();
    peer.drain();
    peer.node.step({ type: "MsgVoteResp", to: 1n, from: 2n, term: 2, reject: false });
    peer.node.proposeConfChange(one(AddNode, 3n));
    expect(peer.node.state.log.entry(4).type).toBe(EntryType.Normal);
  });

  it("entries that waited only for a removed member are committed after its removal", () => {
    const cluster = network(2);
    cluster.elect(1);
    const { node } = cluster.peer(1);
    node.proposeConfChange(one(RemoveNode, 2n));
    cluster.run();
    expect(node.state.tracker.config).toEqual(confState([1n]));
    cluster.propose(1, "alone");
    expect(cluster.peer(1).appliedTexts).toEqual(["alone"]);
    // The same for a proposal after the change, which is in flight while the change is applied.
    const pair = network(2);
    pair.elect(1);
    pair.node(1).proposeConfChange(one(RemoveNode, 2n));
    pair.node(1).propose(payload("behind"));
    let seen = 0;
    pair.passes = ({ from, to, type }) => !(from === 2n && to === 1n && type === "MsgAppResp" && ++seen > 1);
    pair.run();
    pair.run();
    expect(pair.peer(1).appliedTexts).toEqual(["behind"]);
  });

  it.each([
    [false, "leader"],
    [true, "follower"],
  ])("after a leader removed itself, with stepDownOnRemoval %s it is a %s", (stepDownOnRemoval, role) => {
    const cluster = network(3, { stepDownOnRemoval });
    cluster.elect(1);
    cluster.node(1).proposeConfChange(one(RemoveNode, 1n));
    cluster.run();
    expect(cluster.node(1).state.role).toBe(role);
    expect(cluster.node(1).propose(payload("x")).kind).toBe("dropped");
    cluster.elect(2);
    expect(cluster.node(2).state.role).toBe("leader");
  });

  it("a committed change that the owner refused has no effect", () => {
    const cluster = network(3);
    expect(cluster.node(1).applyConfChange(one(RemoveNode, 0n))).toEqual(confState([1n, 2n, 3n]));
  });

  it("a new member does not depose a leader that checks its quorum", () => {
    const cluster = network(1, { checkQuorum: true });
    cluster.elect(1);
    cluster.node(1).applyConfChange(one(AddNode, 2n));
    cluster.peer(1).tick(10);
    expect(cluster.node(1).state.role).toBe("leader");
  });
});

describe("joint configurations", () => {
  const replace = [
    { type: AddNode, nodeId: 4n },
    { type: RemoveNode, nodeId: 3n },
  ];

  function cluster4(): Network {
    const cluster = network(3);
    cluster.peers.set(4n, new Peer(4n, logOf(confState([1n, 2n, 3n]))));
    cluster.elect(1);
    return cluster;
  }

  it("are entered for several changes at once, and left automatically", () => {
    const cluster = cluster4();
    const seen: ConfState[] = [];
    cluster.passes = () => {
      seen.push(cluster.node(1).state.tracker.config);
      return true;
    };
    cluster.node(1).proposeConfChange(many(replace));
    cluster.run();
    cluster.beat(1);
    expect(seen).toContainEqual(confState([1n, 2n, 4n], { votersOutgoing: [1n, 2n, 3n], autoLeave: true }));
    expect(cluster.node(1).state.tracker.config).toEqual(confState([1n, 2n, 4n]));
    expect(cluster.node(4).state.tracker.config).toEqual(confState([1n, 2n, 4n]));
  });

  it("with an explicit transition, are left only on request, and refuse other changes until then", () => {
    const cluster = cluster4();
    const { node } = cluster.peer(1);
    node.proposeConfChange(many(replace, ConfChangeTransition.JointExplicit));
    cluster.run();
    const joint = confState([1n, 2n, 4n], { votersOutgoing: [1n, 2n, 3n] });
    expect(node.state.tracker.config).toEqual(joint);
    node.proposeConfChange(one(AddNode, 5n));
    cluster.run();
    expect(node.state.tracker.config).toEqual(joint);
    node.proposeConfChange(leaveJointChange);
    cluster.run();
    expect(node.state.tracker.config).toEqual(confState([1n, 2n, 4n]));
    node.proposeConfChange(leaveJointChange);
    cluster.run();
    expect(node.state.tracker.config).toEqual(confState([1n, 2n, 4n]));
  });

  it.each([
    [[2, 3], []],
    [[4], []],
    [[3], ["x"]],
  ])(
    "need both majorities: (1 4 5)&(1 2 3) without member 5 and with %j isolated commits %j",
    (cut, applied) => {
      const cluster = cluster4();
      const changes = [...replace, { type: AddNode, nodeId: 5n }, { type: RemoveNode, nodeId: 2n }];
      cluster.node(1).proposeConfChange(many(changes, ConfChangeTransition.JointExplicit));
      cluster.run();
      cluster.beat(1);
      cluster.isolate(...cut);
      cluster.propose(1, "x");
      expect(cluster.peer(1).appliedTexts).toEqual(applied);
    },
  );

  // Known bug (consensus): A joint configuration lost when a snapshot was restored.
  it("are restored from a snapshot and after a restart, and can then be left", () => {
    const joint = confState([1n, 2n, 4n], {
      learners: [5n],
      votersOutgoing: [1n, 2n, 3n],
      learnersNext: [3n],
      autoLeave: true,
    });
    const follower = new Peer(2n, logOf(confState([1n, 2n, 3n])));
    follower.node.step({ type: "MsgSnap", to: 2n, from: 1n, term: 5, snapshot: snapshotAt(11, 5, joint) });
    follower.drain();
    expect(follower.node.state.tracker.config).toEqual(joint);
    const again = new Peer(2n, follower.log, { applied: 11 });
    expect(again.node.state.tracker.config).toEqual(joint);
    again.log.append([
      { ...entry(5, 12), type: EntryType.ConfChangeV2, data: encodeConfChangeV2(leaveJointChange) },
    ]);
    again.log.setHardState({ term: 5, vote: 0n, commit: 12 });
    const last = new Peer(2n, again.log, { applied: 11 });
    last.drain();
    expect(last.node.state.tracker.config).toEqual(confState([1n, 2n, 4n], { learners: [3n, 5n] }));
  });

  it("are left by the next leader if the leader that entered them is gone", () => {
    const joint = confState([1n, 2n, 3n], { votersOutgoing: [1n, 2n], autoLeave: true });
    const cluster = new Network([1n, 2n, 3n].map((id) => new Peer(id, logOf(joint))));
    cluster.elect(2);
    cluster.beat(2);
    expect(configs(cluster)).toEqual(Array(3).fill(confState([1n, 2n, 3n])));
  });
});

describe("any sequence of changes", () => {
  const change: fc.Arbitrary<ConfChangeSingle> = fc.record({
    type: fc.constantFrom<ConfChangeType>(0, 1, 2, 3),
    nodeId: fc.bigInt({ min: 0n, max: 5n }),
  });
  const start = (voters: readonly bigint[]): TrackedConfig => restoreConfig(confState(voters), context);
  const orError = <Value>(run: () => Value): Value | undefined => {
    try {
      return run();
    } catch (error) {
      if (error instanceof ConfChangeError) return undefined;
      throw error;
    }
  };

  it("has the same result through a joint configuration as one by one", async () => {
    await fc.assert(
      fc.property(fc.array(change, { minLength: 1, maxLength: 6 }), fc.boolean(), (changes, autoLeave) => {
        const base = start([1n, 2n]);
        const joint = orError(() => enterJoint(base, changes, { ...context, autoLeave }));
        let simple: TrackedConfig | undefined = base;
        for (const single of changes)
          simple = simple && orError(() => applySimpleChange(simple!, [single], context));
        if (joint === undefined) return;
        expect(joint.config.votersOutgoing).toEqual([1n, 2n]);
        const left = leaveJoint(joint, context);
        // One by one, a change that removes the last voter fails, even if the next change adds another voter.
        if (simple !== undefined) expect(left.config).toEqual(simple.config);
        expect([...left.progress.keys()]).toEqual(
          [...left.config.voters, ...left.config.learners].sort((a, b) => Number(a - b)),
        );
        expect(base.config).toEqual(confState([1n, 2n]));
      }),
      { numRuns: runs(500) },
    );
  });

  it("leads to a configuration that can be restored", async () => {
    await fc.assert(
      fc.property(fc.array(change, { minLength: 2, maxLength: 6 }), fc.boolean(), (changes, autoLeave) => {
        const joint = orError(() => enterJoint(start([1n, 2n, 3n]), changes, { ...context, autoLeave }));
        if (joint === undefined) return;
        for (const tracked of [joint, leaveJoint(joint, context)]) {
          const restored = restoreConfig(tracked.config, context);
          const learnersIn = ({ progress }: TrackedConfig) =>
            [...progress].map(([id, { isLearner }]) => [id, isLearner]);
          expect(restored.config).toEqual(tracked.config);
          expect(learnersIn(restored)).toEqual(learnersIn(tracked));
        }
      }),
      { numRuns: runs(500) },
    );
  });

  it("gives all members that applied it the same configuration", () => {
    const cluster = network(3);
    cluster.elect(1);
    const random = [AddLearnerNode, AddNode, RemoveNode];
    for (let round = 0; round < 12; round++) {
      cluster.node(1).proposeConfChange(one(random[round % 3]!, 2n + BigInt(round % 2)));
      cluster.node(1).propose([utf8Bytes(`${round}`)]);
      cluster.run();
      cluster.beat(1);
      const applied = [...cluster.peers.values()].filter(
        ({ node }) => node.state.log.applied === cluster.node(1).state.log.applied,
      );
      for (const { node } of applied)
        expect(node.state.tracker.config).toEqual(cluster.node(1).state.tracker.config);
    }
  });
});
