/** Member 1 cannot call member 3, and both reach member 2. Over real sockets on loopback. */
import { afterEach, expect, test } from "vitest";
import type { MemberId } from "../../../src/base/brand.js";
import { withoutLink } from "../../../src/core/ports/peer-transport.js";
import type { StoreSnapshot } from "../../../src/core/ports/revision-store.js";
import type { Message, SnapshotMessage } from "../../../src/core/raft/message.js";
import { emptyConfState } from "../../../src/core/raft/types.js";
import { askThrough } from "../../../src/net/peer/ask.js";
import { introductionMetadata } from "../../../src/net/peer/metadata.js";
import { relayPath } from "../../../src/net/peer/relay-service.js";
import { throughRelay } from "../../../src/net/peer/relayed-link.js";
import { clusterId, connectTo, Member, timers } from "./link-member.js";

const often = { interval: 5 };
const opened: Member[] = [];
afterEach(() => Promise.all(opened.splice(0).map((member) => member.close())));

/** `old`: a member that takes no part. */
async function trio(old?: MemberId): Promise<readonly [Member, Member, Member]> {
  for (const id of [1n, 2n, 3n]) {
    const member = new Member(id, "grpc");
    member.members.add(3n);
    const isCut = (url: string): boolean => id !== 2n && url !== opened[1]!.url;
    const connect = async (url: string) =>
      isCut(url) ? Promise.reject(new Error("cut")) : connectTo(100)(url, 30_000);
    opened.push(await member.open({ relays: id !== old, connect, silenceFactor: 100 }));
  }
  const [one, two, three] = opened as [Member, Member, Member];
  for (const member of opened) member.meets(...opened);
  const isUp = (from: Member, to: Member): boolean =>
    from.links.about(to.id).isActive && !from.links.about(to.id).isUncallable;
  await expect.poll(() => [one, three].every((end) => isUp(end, two) && isUp(two, end)), often).toBe(true);
  return [one, two, three];
}

/** Asks member 3 through member 2, in the name of member 1. */
async function relayed([one, two]: readonly Member[], dataId = "1", path?: string): Promise<unknown> {
  await expect.poll(() => one!.links.relayChannel(2n, "short"), often).toBeDefined();
  const channel = throughRelay(one!.links.relayChannel(two!.id, "short")!, "short");
  const metadata = introductionMetadata({
    clusterId,
    from: 1n,
    to: 3n,
    urls: [],
    lineage: { dataId, backupId: "" },
  });
  const options = { timeoutMs: 30_000, metadata };
  return path
    ? channel.unary(path, new Uint8Array(0), options)
    : askThrough(channel, "clock", undefined, options);
}

test("messages, RPCs and snapshots go through the relay, and the broken link is still reported", async () => {
  const [one, two, three] = await trio();
  let nowMs = 0;
  const relayAfterTick = (): MemberId | undefined => {
    nowMs += timers.heartbeatMs;
    one.links.tick(nowMs);
    return one.links.about(3n).relay;
  };
  await expect.poll(relayAfterTick, often).toBe(2n);
  const message: Message = { type: "MsgTimeoutNow", from: 1n, to: 3n, term: 2 };
  one.links.send([message]);
  expect(await three.messages.take()).toEqual(message);
  expect(await one.links.ask(3n, "renewLeases", [7n], 30_000)).toEqual(["gone"]);

  const metadata = { index: 9, term: 2, confState: emptyConfState };
  const offer: SnapshotMessage = {
    ...message,
    type: "MsgSnap",
    snapshot: { data: new Uint8Array(0), metadata },
  };
  const chunk = Buffer.alloc(1 << 20, 7);
  const snapshot = { sizeBytes: 8 << 20, chunks: () => Array(8).fill(chunk), close: async () => {} };
  expect(await one.links.sendSnapshot(offer, snapshot as unknown as StoreSnapshot)).toBe(true);
  expect((await three.snapshots.take()).bytes.length).toBe(8 << 20);

  expect(two.links.about(1n).relayedTo).toEqual([3n]);
  expect(two.messages.size).toBe(0);
  expect(one.links.about(3n)).toMatchObject({ isActive: true, problem: { reason: "cut" } });
  expect(one.registry.gauge("quorate_peer_relayed", "3").value).toBe(1);
  await two.close();
  await expect.poll(() => one.links.about(3n).isActive, often).toBe(false);
});

test("a member answers a relayed peer that its log does not name yet, until that leaves", async () => {
  const [one, two, three] = await trio();
  three.links.setPeers([{ id: 2n, urls: [two.url] }]);
  let nowMs = 0;
  const relayAfterTick = (): MemberId | undefined => {
    nowMs += timers.heartbeatMs;
    one.links.tick(nowMs);
    return three.links.about(1n).relay;
  };
  await expect.poll(relayAfterTick, often).toBe(2n);
  const message: Message = { type: "MsgTimeoutNow", from: 3n, to: 1n, term: 2 };
  three.links.send([message]);
  expect(await one.messages.take()).toEqual(message);
  await one.links.close();
  await expect.poll(() => three.links.about(1n), often).toBe(withoutLink);
  await expect.poll(() => two.links.about(3n).relayedTo, often).toBeUndefined();
});

test("a relay gives no rights", async () => {
  const members = await trio();
  const [, two, three] = members;
  expect(await relayed(members)).toEqual({ nowMs: 1_234 });
  await expect(relayed(members, "bad")).rejects.toThrow("has other data than before");
  for (const path of [relayPath, "/etcdserverpb.KV/Range"])
    await expect(relayed(members, "1", path)).rejects.toThrow("not relayed");
  three.removed.add(1n);
  await expect(relayed(members)).rejects.toThrow("removed member");
  two.members.delete(3n);
  await expect(relayed(members)).rejects.toThrow("no link to member 3");
  two.members.delete(1n);
  await expect(relayed(members)).rejects.toThrow("sender not found");
});

test("a member that takes no part gets no relayed call", async () => {
  await expect(relayed(await trio(3n))).rejects.toThrow("no link to member 3");
});

test("a member that takes no part is not asked to relay", async () => {
  const [one] = await trio(2n);
  expect(one.links.relaysTo(3n)).toEqual([]);
});
