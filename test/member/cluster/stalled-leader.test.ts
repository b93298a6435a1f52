/** A leader whose entries are lost while its heartbeats are answered. */
import { expect, test } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { replaceStalledLeader } from "../../../src/member/cluster/stalled-leader.js";
import { network } from "../../core/raft/network.js";

test.each([
  { when: "no route answers probes", isStalled: true, roles: ["follower 2", "leader 2", "follower 2"] },
  { when: "the followers are only slow", isStalled: false, roles: ["leader 1", "follower 1", "follower 1"] },
])("is replaced only if its links are at fault: $when", async ({ isStalled, roles }) => {
  const cluster = network(3, { checkQuorum: true, preVote: true });
  cluster.elect(1);
  cluster.passes = ({ type, from }) => type !== "MsgApp" || from !== 1n;
  cluster.propose(1, "large");
  const raft = cluster.node(1);
  let tick = (): void => {};
  const driver = {
    onTick: (listener: () => void) => {
      tick = listener;
    },
    guard: (work: () => void) => work(),
    push: ({ target, isForced }: { target: bigint; isForced?: true }) => {
      raft.transferLeadership(target);
      if (isForced) raft.forceTransfer();
    },
  };
  const deps = { core: { raft }, driver, peers: { about: () => ({ isStalled }) }, logger: silentLogger };
  replaceStalledLeader({ memberId: 1n, electionTicks: 10 }, deps as never);
  for (let ticks = 0; ticks < 35; ticks++) {
    tick();
    await Promise.resolve();
    cluster.beat(1);
  }
  expect(cluster.roles()).toEqual(roles);
});
