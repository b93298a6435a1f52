/** A member whose disk is stalled keeps up in memory. If these fail, its clients wait for that disk, or its memory has no bound. */
import { expect, test } from "vitest";
import { limits } from "../../../src/base/limits.js";
import { isLocalTarget, type Message } from "../../../src/core/raft/message.js";
import { etcdShares } from "./etcd-shares.js";
import { type Network, network } from "./network.js";

const stalled = 3n;
const entriesMax = 40;

/** Three members with a window of four messages. Member 1 leads, and then the disk of member 3 stalls. */
function withStalledFollower(): Network {
  const unsyncedBytesMax = entriesMax * (limits.unsyncedEntryOverheadBytes + 1);
  const cluster = network(3, {
    asyncStorageWrites: true,
    shares: { ...etcdShares, unsyncedBytesMax },
    inflightMessagesMax: 4,
  });
  let isStalled = false;
  for (const peer of cluster.peers.values()) {
    const drain = peer.drain.bind(peer);
    peer.drain = () => drain().flatMap((message) => afterStorage(message, isStalled && peer.id === stalled));
  }
  cluster.elect(1);
  isStalled = true;
  return cluster;
}

function afterStorage(message: Message, isStalled: boolean): readonly Message[] {
  if (!isLocalTarget(message.to) || !("responses" in message)) return [message];
  return isStalled && message.type === "MsgStorageAppend" ? [] : message.responses;
}

function write(cluster: Network, count: number, leader = 1): void {
  for (let done = 0; done < count; done++) {
    cluster.propose(leader, "x");
    cluster.beat(leader);
  }
}

test("it applies far more than the leader's window, and none of it counts as durable", () => {
  const cluster = withStalledFollower();
  write(cluster, 30);
  expect(cluster.peer(3).appliedTexts).toHaveLength(30);
  expect(cluster.node(1).state.tracker.progress.get(stalled)?.match).toBe(1);
});

test("it commits nothing with the leader alone", () => {
  const cluster = withStalledFollower();
  cluster.isolate(2);
  write(cluster, 3);
  expect(cluster.peer(1).appliedTexts).toEqual([]);
});

test("it stops applying at the bound, and gets at most one more window", () => {
  const cluster = withStalledFollower();
  write(cluster, 3 * entriesMax);
  expect(cluster.peer(3).appliedTexts).toHaveLength(entriesMax);
  expect(cluster.node(3).state.log.lastIndex()).toBeLessThanOrEqual(1 + entriesMax + 4);
});

test("it catches up after a lost message", () => {
  const cluster = withStalledFollower();
  write(cluster, 2);
  cluster.isolate(3);
  write(cluster, 1);
  cluster.heal();
  write(cluster, 5);
  expect(cluster.peer(3).appliedTexts).toHaveLength(8);
});

test("it follows a new leader, although it cannot save the term", () => {
  const cluster = withStalledFollower();
  write(cluster, 2);
  cluster.node(1).transferLeadership(2n);
  cluster.run();
  write(cluster, 10, 2);
  expect(cluster.peer(3).appliedTexts).toHaveLength(12);
});

test("at the bound, it is not sent again what it has received, which could take a snapshot", () => {
  const cluster = withStalledFollower();
  write(cluster, entriesMax + 2);
  const resumedAfter: number[] = [];
  cluster.passes = (message) => {
    if (message.type === "MsgApp" && message.to === stalled) resumedAfter.push(message.index);
    return true;
  };
  cluster.node(1).reportUnreachable(stalled);
  cluster.beat(1);
  expect(resumedAfter).toEqual([1 + entriesMax]);
});
