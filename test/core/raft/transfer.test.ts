/** A leadership transfer must end with exactly one leader, whatever happens during the transfer. */
import { describe, expect, it } from "vitest";
import { emptyBytes } from "../../../src/base/bytes.js";
import { confState, logOf, Network, network, Peer, payload } from "./network.js";

const leaders = (cluster: Network): bigint[] =>
  [...cluster.peers.values()].filter(({ node }) => node.state.role === "leader").map(({ id }) => id);

function elected(options = {}): Network {
  const cluster = network(3, options);
  cluster.elect(1);
  return cluster;
}

describe("a leadership transfer", () => {
  it.each([1, 2, 3])("can be requested on member %i", (asked) => {
    const cluster = elected();
    cluster.node(asked).transferLeadership(2n);
    cluster.run();
    expect(leaders(cluster)).toEqual([2n]);
  });

  it("ignores the leader's lease and skips the pre-election", () => {
    const cluster = elected({ checkQuorum: true, preVote: true });
    const seen: string[] = [];
    cluster.passes = ({ type }) => {
      seen.push(type);
      return true;
    };
    cluster.node(1).transferLeadership(3n);
    cluster.run();
    expect(leaders(cluster)).toEqual([3n]);
    expect(seen).not.toContain("MsgPreVote");
  });

  it("waits until the target's log is complete, and drops proposals meanwhile", () => {
    const cluster = elected();
    cluster.isolate(3);
    cluster.propose(1, "x");
    cluster.node(1).transferLeadership(3n);
    cluster.run();
    expect(cluster.node(1).state).toMatchObject({ role: "leader", leadership: { transferee: 3n } });
    expect(cluster.node(1).propose(payload("y"))).toEqual({ kind: "dropped", reason: "transferring" });
    cluster.heal();
    cluster.beat(1);
    expect(leaders(cluster)).toEqual([3n]);
    cluster.beat(3);
    expect(cluster.peer(3).appliedTexts).toEqual(["x"]);
  });

  it("drops proposals for a whole election timeout after a target that caught up late was asked to campaign", () => {
    const cluster = elected();
    const leader = cluster.node(1);
    const { electionTicks } = leader.state.config;
    cluster.isolate(3);
    cluster.propose(1, "x");
    leader.transferLeadership(3n);
    for (let tick = 2; tick < electionTicks; tick++) cluster.beat(1);
    cluster.heal();
    cluster.passes = ({ type }) => type !== "MsgTimeoutNow";
    cluster.beat(1);
    for (let tick = 1; tick < electionTicks; tick++) cluster.beat(1);
    expect(leader.propose(payload("y"))).toEqual({ kind: "dropped", reason: "transferring" });
    cluster.beat(1);
    expect(leader.propose(payload("y")).kind).toBe("accepted");
  });

  it("works if the target needs a snapshot first", () => {
    const cluster = elected();
    cluster.isolate(3);
    cluster.propose(1, "x", "y");
    const { log, node } = cluster.peer(1);
    log.createSnapshot({ index: 3, term: 1, confState: node.state.tracker.config });
    log.compact(3);
    cluster.heal();
    cluster.node(1).transferLeadership(3n);
    cluster.run();
    cluster.beat(1);
    expect(cluster.peer(3).snapshots).toHaveLength(1);
    expect(leaders(cluster)).toEqual([3n]);
  });

  it("fails after one election timeout", () => {
    const cluster = elected();
    cluster.isolate(3);
    cluster.propose(1, "x");
    cluster.node(1).transferLeadership(3n);
    for (let tick = 0; tick < 9; tick++) cluster.beat(1);
    expect(cluster.node(1).state.leadership.transferee).toBe(3n);
    cluster.beat(1);
    expect(cluster.node(1).state.leadership.transferee).toBe(0n);
    expect(cluster.node(1).propose(payload("y")).kind).toBe("accepted");
  });

  it("is replaced by a transfer to another member, and not extended by a second request for the same one", () => {
    const cluster = elected();
    cluster.isolate(3);
    cluster.propose(1, "x");
    cluster.node(1).transferLeadership(3n);
    for (let tick = 0; tick < 8; tick++) cluster.beat(1);
    cluster.node(1).transferLeadership(3n);
    for (let tick = 0; tick < 2; tick++) cluster.beat(1);
    expect(cluster.node(1).state.leadership.transferee).toBe(0n);
    cluster.node(1).transferLeadership(3n);
    cluster.node(1).transferLeadership(2n);
    cluster.run();
    expect(leaders(cluster)).toEqual([2n]);
  });

  it("to the leader itself cancels the current one; to a non-member or a learner it is ignored", () => {
    const members = confState([1n, 2n], { learners: [3n] });
    const cluster = new Network([1n, 2n, 3n].map((id) => new Peer(id, logOf(members))));
    cluster.elect(1);
    cluster.isolate(2);
    cluster.node(1).propose(payload("x"));
    cluster.node(1).transferLeadership(9n);
    cluster.node(1).transferLeadership(3n);
    expect(cluster.node(1).state.leadership.transferee).toBe(0n);
    cluster.node(1).transferLeadership(2n);
    expect(cluster.node(1).state.leadership.transferee).toBe(2n);
    cluster.node(1).transferLeadership(1n);
    expect(cluster.node(1).state.leadership.transferee).toBe(0n);
  });

  it.each([
    ["removed", 1 as const],
    ["made a learner", 3 as const],
  ])("is cancelled when the target is %s", (_, type) => {
    const cluster = elected();
    cluster.isolate(3);
    cluster.propose(1, "x");
    cluster.node(1).transferLeadership(3n);
    cluster.node(1).applyConfChange({ version: 1, id: 0n, type, nodeId: 3n, context: emptyBytes });
    expect(cluster.node(1).state.leadership.transferee).toBe(0n);
  });

  it("ends when another member wins an election", () => {
    const cluster = elected();
    cluster.isolate(3);
    cluster.propose(1, "x");
    cluster.node(1).transferLeadership(3n);
    cluster.elect(2);
    expect(leaders(cluster)).toEqual([2n]);
    expect(cluster.node(1).state.leadership.transferee).toBe(0n);
  });

  it("to a node that is not a voter does not start an election there", () => {
    const peer = new Peer(1n, logOf(confState([2n, 3n, 4n])));
    peer.node.step({ type: "MsgTimeoutNow", to: 1n, from: 2n, term: 0 });
    peer.node.step({ type: "MsgVoteResp", to: 1n, from: 2n, term: 0, reject: false });
    expect(peer.node.state.role).toBe("follower");
  });
});
