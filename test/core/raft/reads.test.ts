/** If a deposed or new leader answers a read too early, the result is stale: clients miss their own writes. */
import { describe, expect, it } from "vitest";
import { emptyBytes, utf8Bytes } from "../../../src/base/bytes.js";
import { limits } from "../../../src/base/limits.js";
import type { Message } from "../../../src/core/raft/message.js";
import { ReadQueue } from "../../../src/core/raft/read-queue.js";
import { confState, logOf, Network, network, Peer, text } from "./network.js";

const contexts = (peer: Peer): string[] =>
  peer.readStates.map(({ context, index }) => `${text(context)}@${index}`);
const beats = (messages: readonly Message[]) => messages.filter((message) => message.type === "MsgHeartbeat");

describe("a read that is confirmed by a round of heartbeats", () => {
  it("gets the current commit index, on the leader and on followers", () => {
    const cluster = network(3);
    cluster.elect(1);
    cluster.propose(1, "a", "b");
    for (const id of [1, 2, 3]) {
      cluster.node(id).readIndex(utf8Bytes(`r${id}`));
      cluster.run();
    }
    for (const id of [1, 2, 3]) expect(contexts(cluster.peer(id))).toEqual([`r${id}@3`]);
  });

  it("is not answered before a majority has responded", () => {
    const cluster = network(3);
    cluster.elect(1);
    cluster.isolate(2, 3);
    cluster.node(1).readIndex(utf8Bytes("r"));
    cluster.run();
    expect(cluster.peer(1).readStates).toEqual([]);
    cluster.heal();
    cluster.beat(1);
    expect(contexts(cluster.peer(1))).toEqual(["r@1"]);
  });

  it("is not confirmed by the response to an older heartbeat", () => {
    const leader = network(3);
    leader.elect(1);
    const peer = leader.peer(1);
    peer.node.readIndex(utf8Bytes("first"));
    const [first] = beats(peer.drain());
    peer.node.readIndex(utf8Bytes("second"));
    const [second] = beats(peer.drain());
    const answer = (context: Uint8Array): void => {
      peer.node.step({ type: "MsgHeartbeatResp", to: 1n, from: 2n, term: 1, context });
      peer.drain();
    };
    answer(first!.context);
    expect(contexts(peer)).toEqual(["first@1"]);
    answer(first!.context);
    answer(emptyBytes);
    answer(utf8Bytes("made up!!"));
    answer(new Uint8Array([255, 0, 0, 0, 0, 0, 0, 0]));
    expect(contexts(peer)).toEqual(["first@1"]);
    answer(second!.context);
    expect(contexts(peer)).toEqual(["first@1", "second@1"]);
  });

  it("may have the same context as another read; both are answered", () => {
    const cluster = network(3);
    cluster.elect(1);
    const { node } = cluster.peer(1);
    node.readIndex(utf8Bytes("r"));
    node.readIndex(utf8Bytes("r"));
    cluster.run();
    expect(contexts(cluster.peer(1))).toEqual(["r@1", "r@1"]);
  });

  it("is confirmed by the next heartbeat if the first one was lost", () => {
    const cluster = network(3);
    cluster.elect(1);
    cluster.isolate(2, 3);
    cluster.node(1).readIndex(utf8Bytes("r"));
    cluster.run();
    cluster.passes = ({ from, to }) => from !== 3n && to !== 3n;
    cluster.beat(1);
    expect(contexts(cluster.peer(1))).toEqual(["r@1"]);
  });

  it("needs no confirmation if there is only one voter, with or without learners", () => {
    const members = confState([1n], { learners: [2n] });
    const cluster = new Network([1n, 2n].map((id) => new Peer(id, logOf(members))));
    cluster.elect(1);
    cluster.propose(1, "a");
    for (const id of [1, 2]) cluster.node(id).readIndex(utf8Bytes("r"));
    cluster.run();
    expect([1, 2].flatMap((id) => contexts(cluster.peer(id)))).toEqual(["r@2", "r@2"]);
  });

  it("waits after the start of a lone voter until the voter knows everything that it committed before", () => {
    // A crash can lose the commit index of a write that was already acknowledged.
    const log = logOf(confState([1n]), [1, 1, 1], { term: 1, vote: 1n, commit: 1 });
    const peer = new Peer(1n, log);
    peer.node.campaign();
    while (peer.node.state.role !== "leader") peer.work();
    expect(peer.node.state.log.committed).toBe(1);
    peer.node.readIndex(utf8Bytes("own"));
    peer.node.step({ type: "MsgReadIndex", to: 1n, from: 2n, term: 0, context: utf8Bytes("a learner's") });
    const answers = peer.drain();
    expect(contexts(peer)).toEqual(["own@4"]);
    expect(answers).toMatchObject([{ type: "MsgReadIndexResp", to: 2n, index: 4 }]);
  });

  it("is not confirmed by a learner's response", () => {
    const members = confState([1n, 2n, 3n], { learners: [4n] });
    const cluster = new Network([1n, 2n, 3n, 4n].map((id) => new Peer(id, logOf(members))));
    cluster.elect(1);
    cluster.isolate(2, 3);
    cluster.node(1).readIndex(utf8Bytes("r"));
    cluster.run();
    expect(cluster.peer(1).readStates).toEqual([]);
  });

  it("needs both majorities of a joint configuration", () => {
    const members = confState([1n, 2n, 3n], { votersOutgoing: [1n, 4n, 5n] });
    const ids = [1n, 2n, 3n, 4n, 5n];
    const cluster = new Network(ids.map((id) => new Peer(id, logOf(members))));
    cluster.elect(1);
    cluster.isolate(4, 5);
    cluster.node(1).readIndex(utf8Bytes("r"));
    cluster.run();
    expect(cluster.peer(1).readStates).toEqual([]);
    cluster.isolate(5);
    cluster.beat(1);
    expect(contexts(cluster.peer(1))).toEqual(["r@1"]);
  });
});

describe("a read that a follower forwards", () => {
  it("needs no heartbeats if that follower and the leader form a quorum", () => {
    const cluster = network(3);
    cluster.elect(1);
    cluster.propose(1, "a");
    cluster.isolate(3);
    cluster.node(2).readIndex(utf8Bytes("r"));
    const [question] = cluster.peer(2).drain();
    cluster.node(1).step(question!);
    const answers = cluster.peer(1).drain();
    expect(answers.map(({ type, to }) => `${type} to ${to}`)).toEqual(["MsgReadIndexResp to 2"]);
    for (const answer of answers) cluster.node(2).step(answer);
    cluster.peer(2).drain();
    expect(contexts(cluster.peer(2))).toEqual(["r@2"]);
  });

  it("does not confirm the leader's own reads, which may be newer", () => {
    const cluster = network(3);
    cluster.elect(1);
    cluster.node(2).readIndex(utf8Bytes("r"));
    const [question] = cluster.peer(2).drain();
    cluster.isolate(2, 3);
    cluster.node(1).readIndex(utf8Bytes("own"));
    cluster.node(1).step(question!);
    cluster.peer(1).drain();
    expect(cluster.peer(1).readStates).toEqual([]);
  });

  it.each([
    ["one of five voters", confState([1n, 2n, 3n, 4n, 5n])],
    ["a learner", confState([1n, 3n, 4n], { learners: [2n] })],
    [
      "a voter of one half of a joint configuration",
      confState([1n, 2n, 3n], { votersOutgoing: [1n, 4n, 5n] }),
    ],
  ])("needs a round of heartbeats if it comes from %s", (_, members) => {
    const cluster = new Network([1n, 2n, 3n, 4n, 5n].map((id) => new Peer(id, logOf(members))));
    cluster.elect(1);
    cluster.node(2).readIndex(utf8Bytes("r"));
    const [question] = cluster.peer(2).drain();
    cluster.node(1).step(question!);
    const answers = cluster.peer(1).drain();
    expect(answers.map(({ type }) => type)).not.toContain("MsgReadIndexResp");
    expect(beats(answers).length).toBeGreaterThan(0);
  });

  it("is not answered by a deposed leader: the follower ignores that response, because its term is higher", () => {
    const cluster = network(3);
    cluster.elect(1);
    cluster.node(3).readIndex(utf8Bytes("r"));
    const [question] = cluster.peer(3).drain();
    cluster.isolate(1);
    cluster.elect(2);
    cluster.propose(2, "newer");
    cluster.node(1).step(question!);
    const answers = cluster.peer(1).drain();
    expect(answers.map(({ type, term }) => `${type} of term ${term}`)).toEqual([
      "MsgReadIndexResp of term 1",
    ]);
    for (const answer of answers) cluster.node(3).step(answer);
    cluster.peer(3).drain();
    expect(contexts(cluster.peer(3))).toEqual([]);
  });
});

describe("a new leader", () => {
  // Known bug (consensus): ReadIndex answered before the leader's first commit in its term.
  it("answers reads only after the first commit of its term, when it knows all committed entries", () => {
    const cluster = network(3);
    cluster.elect(1);
    // The entry is committed on member 1. Member 2 has it, but does not know that it is committed.
    cluster.passes = ({ to }) => to !== 3n;
    cluster.propose(1, "written");
    cluster.node(2).state.log.committed = 1;
    cluster.passes = ({ type, to }) => to !== 1n && type !== "MsgApp";
    for (const peer of cluster.peers.values()) peer.node.state.timer.electionElapsed = 10;
    cluster.elect(2);
    expect(cluster.roles()[1]).toBe("leader 2");
    const committed = cluster.node(2).state.log.committed;
    cluster.node(2).readIndex(utf8Bytes("own"));
    cluster.node(3).state.leader = 2n;
    cluster.node(3).readIndex(utf8Bytes("other"));
    cluster.run();
    expect([cluster.node(2).state.log.committed, cluster.peer(2).readStates.length]).toEqual([committed, 0]);
    cluster.heal();
    cluster.beat(2);
    cluster.beat(2);
    expect(contexts(cluster.peer(2))).toEqual(["own@3"]);
    expect(contexts(cluster.peer(3))).toEqual(["other@3"]);
  });
});

describe("lost reads", () => {
  // Known bug (consensus): Reads that waited when their leader was deposed, and were answered later.
  it("reads that wait when their leader is deposed are never answered, even if it leads again", () => {
    const cluster = network(3);
    cluster.elect(1);
    cluster.isolate(1);
    cluster.node(1).readIndex(utf8Bytes("old"));
    cluster.run();
    cluster.elect(2);
    cluster.propose(2, "newer");
    cluster.heal();
    cluster.beat(2);
    expect(cluster.node(1).state.role).toBe("follower");
    cluster.elect(1);
    cluster.beat(1);
    expect(cluster.node(1).state.role).toBe("leader");
    expect(cluster.peer(1).readStates).toEqual([]);
    cluster.node(1).readIndex(utf8Bytes("fresh"));
    cluster.run();
    expect(contexts(cluster.peer(1))).toEqual([`fresh@${cluster.node(1).state.log.committed}`]);
  });

  it("a follower that knows no leader drops reads; the caller must repeat them", () => {
    const cluster = network(3);
    cluster.node(2).readIndex(utf8Bytes("r"));
    expect(cluster.peer(2).drain()).toEqual([]);
  });
});

describe("the queue of reads", () => {
  const read = (name: string) =>
    ({ type: "MsgReadIndex", to: 1n, from: 1n, term: 0, context: utf8Bytes(name) }) as const;

  it("has a limit, and refuses reads above it", () => {
    const queue = new ReadQueue();
    for (let count = 0; count < limits.pendingReadsMax; count++) {
      expect(queue.add(read("r"), 1)).toBe(true);
      expect(queue.postpone(read("r"))).toBe(true);
    }
    expect([queue.add(read("r"), 1), queue.postpone(read("r"))]).toEqual([false, false]);
  });

  it("confirms several reads at once, in order, and then forgets them", () => {
    const queue = new ReadQueue();
    const voters = { voters: [1n, 2n, 3n], votersOutgoing: [] };
    for (const name of ["a", "b", "c"]) queue.add(read(name), 7);
    const context = queue.heartbeatContext();
    queue.add(read("d"), 8);
    queue.acknowledge(1n, queue.heartbeatContext());
    expect(queue.takeConfirmed(voters)).toEqual([]);
    queue.acknowledge(3n, context);
    expect(queue.takeConfirmed(voters).map(({ request }) => text(request.context))).toEqual(["a", "b", "c"]);
    expect(queue.takeConfirmed(voters)).toEqual([]);
    queue.acknowledge(2n, queue.heartbeatContext());
    expect(queue.takeConfirmed(voters).map(({ index }) => index)).toEqual([8]);
    expect(queue.heartbeatContext()).toHaveLength(0);
  });
});
