/** A follower commits what it and the leader have on disk. If these fail, writes at a follower are slow, or reads miss answered writes. */
import { expect, test } from "vitest";
import { utf8Bytes } from "../../../src/base/bytes.js";
import type { Message } from "../../../src/core/raft/message.js";
import { decodeMessage, encodeMessage } from "../../../src/core/raft/message-codec.js";
import { RaftNode } from "../../../src/core/raft/node.js";
import {
  confState,
  entry,
  leaveJointChange,
  logOf,
  Network,
  network,
  type Options,
  Peer,
  plainConfig,
  text,
} from "./network.js";

const early: Options = { earlyCommit: true };

/** Elects member 1, and from then on loses each acknowledgement. So only an announcement can commit. */
function withoutAcknowledgements(net: Network): Network {
  net.elect(1);
  net.passes = ({ type }) => type !== "MsgAppResp";
  return net;
}

const ahead = (net: Network, id: number): number =>
  net.node(id).state.log.committed - net.node(1).state.log.committed;

test("a write at a follower is applied there before the leader has heard of any copy", () => {
  const net = withoutAcknowledgements(network(3, early));
  net.propose(2, "a");
  expect([1, 2, 3].map((id) => net.peer(id).appliedTexts)).toEqual([[], ["a"], ["a"]]);
});

test.each([1, 2, 3])("a read at member %i covers a write that only followers know to be committed", (id) => {
  const net = withoutAcknowledgements(network(3, early));
  net.propose(2, "a");
  net.node(id).readIndex(utf8Bytes("read"));
  net.run();
  expect(net.peer(id).readStates.map(({ index }) => index)).toEqual([net.node(2).state.log.committed]);
});

/** The index that a read at the leader must wait for, above its commit index. */
function readAhead(net: Network): number {
  net.node(1).readIndex(utf8Bytes("read"));
  net.run();
  return net.peer(1).readStates.at(-1)!.index - net.node(1).state.log.committed;
}

test("a read does not wait for an entry that was sent to no follower", () => {
  const net = withoutAcknowledgements(network(3, { ...early, inflightMessagesMax: 1 }));
  net.propose(1, "fills the windows");
  net.propose(1, "stays at the leader");
  expect([ahead(net, 2), ahead(net, 3), readAhead(net)]).toEqual([0, 0, 0]);
  // The empty message after a heartbeat announces only the first entry.
  net.beat(1);
  expect(readAhead(net)).toBe(1);
});

/** Member 1 leads and has announced entry 2, which is still on its way to the members `slow`. No acknowledgement arrives. */
function withSlowLinks(...slow: bigint[]): Network {
  const net = network(3, early);
  net.elect(1);
  net.passes = ({ type, to }) => type !== "MsgAppResp" && !(type === "MsgApp" && slow.includes(to));
  net.propose(1, "a");
  return net;
}

function readIndexes(net: Network, id: number): number[] {
  net.node(id).readIndex(utf8Bytes("read"));
  net.run();
  net.beat(1);
  return net
    .peer(id)
    .readStates.splice(0)
    .map(({ index }) => index);
}

test.each([1, 2])("a read at member %i does not wait for the slow link to the only follower", (id) => {
  const net = network(3, early);
  net.elect(1);
  net.passes = ({ to }) => to !== 3n;
  for (let ticks = 0; ticks < 2; ticks++) net.beat(1);
  net.passes = ({ type, to }) => to !== 3n && type !== "MsgApp";
  net.propose(1, "a");
  expect([net.node(1).state.commitBound, readIndexes(net, id)]).toEqual([2, [1]]);
});

test.each([1, 2])("a read at member %i gets a lower index when both followers lack the entry", (id) => {
  expect(readIndexes(withSlowLinks(2n, 3n), id)).toEqual([2, 1]);
});

test.each([1, 2])("a read at member %i covers what the other follower has committed", (id) => {
  const net = withSlowLinks(2n);
  expect([net.peer(3).appliedTexts, readIndexes(net, id)]).toEqual([["a"], [2]]);
});

test("a report from before the read does not count, even after the leader has begun to probe", () => {
  const net = withSlowLinks(2n, 3n);
  readIndexes(net, 1);
  net.passes = ({ type, to }) => type !== "MsgAppResp" && !(type === "MsgApp" && to === 2n);
  const append = { to: 3n, from: 1n, term: 1, index: 1, logTerm: 1, commit: 1, announced: 2 };
  net.node(3).step({ type: "MsgApp", ...append, entries: [entry(1, 2, "a")] });
  net.run();
  net.passes = ({ type, to }) => type !== "MsgApp" && to !== 3n;
  net.node(1).reportUnreachable(3n);
  expect([net.peer(3).appliedTexts, readIndexes(net, 1)]).toEqual([["a"], [2]]);
});

test("a read covers all that was announced to a follower whose answer reports nothing", () => {
  const net = withSlowLinks(2n, 3n);
  const leader = net.node(1);
  const step = leader.step.bind(leader);
  leader.step = (message) =>
    step(message.from === 3n ? ({ ...message, durable: undefined } as Message) : message);
  expect(readIndexes(net, 1)).toEqual([2]);
});

test("a follower that has lost its commit index in a crash reports what it may have committed", () => {
  const node = follower([1, 2], {});
  node.step({ type: "MsgHeartbeat", from: 1n, to: 2n, term: 2, commit: 0, context: utf8Bytes("position") });
  node.readIndex(utf8Bytes("read"));
  const reports = node.ready().messages.filter((message) => "durable" in message);
  expect(node.state.log.committed).toBe(0);
  expect(reports.map((report) => decodeMessage(encodeMessage(report)))).toMatchObject([
    { type: "MsgHeartbeatResp", durable: 2 },
    { type: "MsgReadIndex", durable: 2 },
  ]);
});

test("a read does not wait for a follower that lags, nor for one that has stopped", () => {
  const net = network(3, early);
  net.elect(1);
  const isLate = ({ type, from }: Message): boolean => type === "MsgAppResp" && from === 2n;
  net.passes = (message) => !isLate(message);
  net.propose(1, "a");
  net.passes = (message) => !isLate(message) && message.to !== 3n;
  net.beat(1);
  net.beat(1);
  net.propose(1, "b");
  expect([readAhead(net), ahead(net, 2)]).toEqual([0, 0]);
});

test("a follower that has caught up gets announcements again", () => {
  const net = network(3, early);
  net.elect(1);
  net.isolate(2);
  net.propose(1, "a");
  for (let ticks = 0; ticks < 3; ticks++) net.beat(1);
  net.heal();
  net.beat(1);
  net.passes = ({ type }) => type !== "MsgAppResp";
  net.propose(2, "b");
  expect(net.peer(2).appliedTexts).toEqual(["a", "b"]);
});

test.each([2, 4, 5])("with %i voters, only the leader commits", (count) => {
  const net = withoutAcknowledgements(network(count, early));
  net.propose(2, "a");
  expect(ahead(net, 2)).toBe(0);
});

test("a learner's copy commits nothing", () => {
  const members = confState([1n, 2n, 3n], { learners: [4n] });
  const net = withoutAcknowledgements(
    new Network([1n, 2n, 3n, 4n].map((id) => new Peer(id, logOf(members), early))),
  );
  net.propose(1, "a");
  expect([ahead(net, 2), ahead(net, 4)]).toEqual([1, 0]);
});

test("nothing is announced beside a member that does not understand it", () => {
  const members = confState([1n, 2n, 3n]);
  const peers = members.voters.map((id) => new Peer(id, logOf(members), { earlyCommit: id !== 3n }));
  const net = withoutAcknowledgements(new Network(peers));
  net.propose(2, "a");
  expect(ahead(net, 2)).toBe(0);
});

test("a membership change and the entries after it take the ordinary path", () => {
  const net = withoutAcknowledgements(network(3, early));
  net.node(1).proposeConfChange({ ...leaveJointChange, changes: [{ type: 0, nodeId: 4n }] });
  net.propose(1, "a");
  expect(ahead(net, 2)).toBe(0);
});

test("an announcement stops before an entry that the leader holds back", () => {
  const net = withoutAcknowledgements(
    network(3, { ...early, mayCommit: ({ data }) => text(data) !== "long" }),
  );
  net.propose(1, "a", "long", "b");
  expect(net.peer(2).appliedTexts).toEqual(["a"]);
});

test("an entry that may be announced is not held back later, even if no follower was told yet", () => {
  let isLong = false;
  const net = network(3, { ...early, mayCommit: () => !isLong });
  net.elect(1);
  net.passes = ({ type }) => type !== "MsgApp";
  for (const id of [2n, 3n]) net.node(1).reportUnreachable(id);
  net.propose(1, "a");
  expect(net.node(1).state.early).toMatchObject({ announceable: 2, announced: 0 });
  isLong = true;
  net.passes = () => true;
  net.beat(1);
  expect([1, 2, 3].map((id) => net.peer(id).appliedTexts)).toEqual([["a"], ["a"], ["a"]]);
});

test("the next leader keeps what only a follower has committed", () => {
  const net = network(3, early);
  net.elect(1);
  net.passes = ({ type, to }) => type !== "MsgAppResp" && to !== 3n;
  net.propose(2, "a");
  expect(net.peer(2).appliedTexts).toEqual(["a"]);
  net.isolate(1);
  net.elect(3);
  expect(net.node(3).state.role).not.toBe("leader");
  net.elect(2);
  expect(net.peer(3).appliedTexts).toEqual(["a"]);
});

test("an announcement replaces the notice of the commit for a follower that has acknowledged", () => {
  const net = network(3, early);
  net.elect(1);
  const notices: Message[] = [];
  net.passes = (message) => {
    if (message.type === "MsgApp" && message.isNotice === true) notices.push(message);
    return true;
  };
  net.propose(1, "a");
  expect(notices.filter(({ to }) => to === 2n)).toMatchObject([{ announced: 2, commit: 1 }]);
  for (const notice of notices) expect(decodeMessage(encodeMessage(notice))).toEqual(notice);
});

test.each([
  { acknowledging: [2, 3], notified: [] },
  { acknowledging: [2], notified: [3n] },
])(
  "acknowledgements of $acknowledging in one turn leave notices for $notified",
  ({ acknowledging, notified }) => {
    const net = network(3, early);
    net.elect(1);
    const held: Message[] = [];
    net.passes = (message) => {
      if (message.type === "MsgAppResp") held.push(message);
      return message.type !== "MsgAppResp";
    };
    net.propose(1, "a");
    for (const message of held) if (acknowledging.includes(Number(message.from))) net.node(1).step(message);
    expect(
      net
        .peer(1)
        .drain()
        .map(({ to }) => to),
    ).toEqual(notified);
    expect([1, 2, 3].map((id) => net.peer(id).appliedTexts)).toEqual([["a"], ["a"], ["a"]]);
  },
);

/** A follower in term 1 whose disk has entries of these terms, and an append message of the leader of term 2 to it. */
function follower(terms: readonly number[], more: Partial<Message>): RaftNode {
  const log = logOf(confState([1n, 2n, 3n]), terms, { term: 1, vote: 0n, commit: 0 });
  const node = new RaftNode({ ...plainConfig, ...early, id: 2n, log });
  const last = { index: terms.length, logTerm: terms.at(-1)! };
  node.step({
    type: "MsgApp",
    from: 1n,
    to: 2n,
    term: 2,
    entries: [],
    commit: 0,
    ...last,
    ...more,
  } as Message);
  return node;
}

test("a follower waits for its own disk", () => {
  const node = follower([1], { entries: [entry(2, 2, "a")], announced: 2 });
  const writes = node.ready().messages.filter((message) => message.type === "MsgStorageAppend");
  expect(node.state.log.committed).toBe(0);
  for (const response of writes[0]!.responses) if (response.to === 2n) node.step(response);
  expect(node.state.log.committed).toBe(2);
});

test("an entry that a torn write left without its term is not committed early", () => {
  expect(follower([1, 2], { announced: 2 }).state.log.committed).toBe(0);
});
