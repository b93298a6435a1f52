/**
 * What one put costs a cluster of three members, in counts. They are exact where times are not. If this fails, each put has more to do than
 * before, or less: then write the new counts here.
 */
import { Socket } from "node:net";
import { afterEach, expect, test, vi } from "vitest";
import { MemberCore } from "../../src/core/member/core.js";
import { VirtualClock } from "../../src/embedded/cluster-time.js";
import { startCluster } from "../../src/embedded/testing.js";
import { FrameType } from "../../src/http2/frames/protocol.js";
import { PeerLinks } from "../../src/net/peer/peer-links.js";
import { SyncPolicy } from "../../src/storage/wal/sync-policy.js";
import { Wal } from "../../src/storage/wal/wal.js";

afterEach(() => vi.restoreAllMocks());

const pingBytes = 17;

/** Pings depend on real time. A write that only begins with one counts. */
function isPing(bytes: Uint8Array): boolean {
  return bytes[3] === FrameType.Ping && bytes.length === pingBytes;
}

/** Counts the work of all members, until the result is called. `port`: where the client gets its answer. */
function countWork(port: number): () => Readonly<Record<string, number>> {
  const turns = vi.spyOn(MemberCore.prototype, "turn");
  const sends = vi.spyOn(PeerLinks.prototype, "send");
  const appends = vi.spyOn(Wal.prototype, "append");
  const timers = [
    vi.spyOn(VirtualClock.prototype, "every"),
    vi.spyOn(VirtualClock.prototype, "after"),
  ] as const;
  const single = vi.spyOn(Socket.prototype, "_write");
  const joined = vi.spyOn(Socket.prototype, "_writev" as "_write");
  return () => {
    const sockets = single.mock.contexts.filter((_, at) => !isPing(single.mock.calls[at]![0]));
    return {
      turns: turns.mock.calls.length,
      messages: sends.mock.calls.flatMap(([messages]) => messages).length,
      writes: sockets.length + joined.mock.calls.length,
      writesBeforeAnswer: sockets.findIndex((socket) => (socket as Socket).localPort === port),
      syncs: appends.mock.calls.filter(([, { mustSync }]) => mustSync).length,
      timers: timers.reduce((sum, { mock }) => sum + mock.calls.length, 0),
    };
  };
}

/** `writes` has two of the client: its request, and the answer. */
test.each([
  {
    asked: "the leader",
    work: { turns: 7, messages: 6, writes: 8, writesBeforeAnswer: 7, syncs: 3, timers: 0 },
  },
  {
    asked: "a follower",
    work: { turns: 8, messages: 7, writes: 9, writesBeforeAnswer: 7, syncs: 3, timers: 0 },
  },
])("one put in a quiet cluster that asks $asked", async ({ asked, work }) => {
  // Otherwise the speed of the disk decides what happens in one turn.
  vi.spyOn(SyncPolicy.prototype, "syncsOnLoop").mockReturnValue(true);
  const { append } = Wal.prototype;
  vi.spyOn(Wal.prototype, "append").mockImplementation(function (this: Wal, appends, options) {
    return append.call(this, appends, { ...options, mayBlock: true });
  });
  await using cluster = await startCluster({ clock: "virtual", flags: { unsafeNoFsync: false } });
  // The leader writes to its followers in the order of their ids. Ask the first, so that the order of all writes is fixed.
  const { members } = await cluster.leader!.client().cluster.memberList();
  const byId = members.toSorted((a, b) => (a.ID < b.ID ? -1 : 1));
  const member = byId
    .map(({ name }) => cluster.members.find((each) => each.name === name)!)
    .find(({ isLeader }) => isLeader === (asked === "the leader"))!;
  const client = member.client();
  for (const value of ["1", "2", "3"]) await client.kv.put("a", value);
  await cluster.advance({ seconds: 5 });

  // On a busy machine, a ping may split a write or join two.
  const counts: Readonly<Record<string, number>>[] = [];
  for (const value of ["4", "5", "6", "7", "8"]) {
    vi.clearAllMocks();
    const counted = countWork(Number(new URL(member.endpoint).port));
    await client.kv.put("a", value);
    await cluster.advance({ seconds: 0 });
    counts.push(counted());
  }
  expect(counts).toContainEqual(work);
});
