/** Answers wait for the disk. If this fails, a power cut loses acknowledged writes (etcd issue 14370). */

import { describe, expect, test } from "vitest";
import { latin1ToBytes } from "../../src/base/bytes.js";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { encodeRaftRequest, RequestField } from "../../src/core/apply/raft-request.js";
import { anonymous } from "../../src/core/auth/caller.js";
import type { Effects, PendingAppend } from "../../src/core/member/events.js";
import { PutRequest } from "../../src/gen/etcdserver.js";
import { CoreCluster, type TestMember } from "../core/lease/core-cluster.js";

const body = PutRequest.encode(newMessage(PutRequest, { key: latin1ToBytes("a") })).finish();

function propose(member: TestMember, id: bigint): void {
  member.core.step({
    type: "propose",
    id,
    data: encodeRaftRequest({ id, identity: anonymous, field: RequestField.Put, body }),
  });
}

/** Runs turns until the member can only wait for its disk. Appends are collected and not written. */
function turnsWithoutDisk(member: TestMember) {
  const appends: PendingAppend[] = [];
  const applied: bigint[] = [];
  const sent: Effects["messages"] = [];
  for (let turn = 0; turn < 5; turn++) {
    const effects = member.core.turn();
    appends.push(...effects.appends);
    applied.push(...effects.applied.map(({ id }) => id));
    sent.push(...effects.messages);
  }
  return { appends, applied, sent };
}

describe("nothing is acknowledged before it is durable", () => {
  // Known bug (durability): A single member acknowledged a write before its fsync.
  test("a single member answers a write only after its own disk holds it", () => {
    const cluster = new CoreCluster(1);
    const [alone] = cluster.members;
    cluster.elect(alone!);
    propose(alone!, 1n);
    const { appends, applied } = turnsWithoutDisk(alone!);
    expect(applied).toEqual([]);
    expect(alone!.mvcc.revision).toBe(1);
    expect(appends.some(({ append, mustSync }) => mustSync && append.entries.length === 1)).toBe(true);
    for (const { responses } of appends) alone!.core.step({ type: "persisted", responses });
    expect(turnsWithoutDisk(alone!).applied).toEqual([1n]);
    expect(alone!.mvcc.revision).toBe(2);
  });

  test("a follower acknowledges entries only after its own disk holds them", () => {
    const cluster = new CoreCluster(3);
    const [leader, follower] = cluster.members;
    cluster.elect(leader!);
    propose(leader!, 1n);
    const toFollower = turnsWithoutDisk(leader!).sent.filter(({ to }) => to === follower!.id);
    for (const message of toFollower) follower!.core.step({ type: "message", message });
    const { appends, sent } = turnsWithoutDisk(follower!);
    expect(toFollower.map(({ type }) => type)).toContain("MsgApp");
    expect(sent.filter(({ type }) => type === "MsgAppResp")).toEqual([]);
    const waiting = appends.flatMap(({ responses }) => responses);
    expect(waiting.map(({ type, to }) => [type, to])).toContainEqual(["MsgAppResp", leader!.id]);
  });

  test("a follower answers a notice of a commit without an fdatasync, which would be the second one for each put", () => {
    const cluster = new CoreCluster(3);
    const [leader, follower] = cluster.members;
    cluster.elect(leader!);
    propose(leader!, 1n);
    cluster.settle();
    const { raft } = leader!.core;
    const { lastIndex: index, term } = { lastIndex: raft.state.log.lastIndex(), term: raft.state.term };
    const notice = {
      type: "MsgApp",
      to: follower!.id,
      from: leader!.id,
      term,
      index,
      logTerm: term,
    } as const;
    follower!.core.step({ type: "message", message: { ...notice, entries: [], commit: index } });
    const { appends } = turnsWithoutDisk(follower!);
    const types = appends.flatMap(({ responses }) => responses.map(({ type }) => type));
    expect(types).toEqual(["MsgAppResp"]);
    expect(appends.map(({ mustSync }) => mustSync)).toEqual([false]);
  });
});
