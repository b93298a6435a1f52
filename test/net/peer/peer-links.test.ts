/** Links between members over real sockets on loopback, in each protocol that members speak. */

import { connect, createServer, type Socket } from "node:net";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { nextTurn } from "../../../src/base/async/next-turn.js";
import { freezeMs } from "../../../src/base/async/shared-interval.js";
import type { MemberId } from "../../../src/base/brand.js";
import { failpoints } from "../../../src/base/etcd/failpoint.js";
import { oldestFeatureVersion } from "../../../src/base/etcd/version.js";
import { limits } from "../../../src/base/limits.js";
import { ownFeatureVersion } from "../../../src/core/apply/own-requests.js";
import type { MemberChange } from "../../../src/core/membership/change.js";
import type { Clock } from "../../../src/core/ports/clock.js";
import type { StoreSnapshot } from "../../../src/core/ports/revision-store.js";
import type { Message, SnapshotMessage } from "../../../src/core/raft/message.js";
import { type Entry, EntryType, emptyConfState } from "../../../src/core/raft/types.js";
import type { GrpcChannel } from "../../../src/http2/client/client.js";
import { answerTo, type OpenRequest } from "../../../src/net/etcd-peer/exchange.js";
import { introductionHeaders } from "../../../src/net/etcd-peer/protocol.js";
import { askAt } from "../../../src/net/peer/ask.js";
import type { ConnectPeer } from "../../../src/net/peer/lane.js";
import { Refusal } from "../../../src/net/peer/peer-check.js";
import { nodeClock } from "../../../src/server/process/node-clock.js";
import { openEtcdSnapshot } from "../../../src/storage/etcd/send-etcd-snapshot.js";
import { openRequest } from "../../support/clients/open-request.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { listenOnLoopback } from "../../support/network/ports.js";
import { patienceMs } from "../../support/patience.js";
import {
  asEtcd,
  clusterId,
  connectTo,
  knownMembers,
  Member,
  type MemberOptions,
  type Protocol,
} from "./link-member.js";

const heartbeat = (from: MemberId, to: MemberId, commit: number): Message => ({
  type: "MsgHeartbeat",
  from,
  to,
  term: 2,
  commit,
  context: new Uint8Array(0),
});

const clustersText = "the called member has data of cluster c1, the calling one of bad";

/** What the members of the running test speak. */
let protocol: Protocol;

const opened: Member[] = [];
afterEach(async () => {
  failpoints.raftDropHeartbeat = undefined;
  failpoints.beforeServeHTTPLeaseRenew = undefined;
  await Promise.all(opened.splice(0).map((member) => member.close()));
});

async function member(id: MemberId, options: MemberOptions = {}): Promise<Member> {
  const made = new Member(id, protocol);
  opened.push(made);
  return made.open(options);
}

/** Sends until the link is open. Earlier messages are dropped, as Raft expects. */
async function sendUntilReceived(from: Member, to: Member, message: Message): Promise<Message> {
  const received = to.messages.take();
  using _timer = setInterval(() => from.links.send([message]), 10);
  return await received;
}

/** Members 1 and 2, which know each other. Their links stand, each with both streams: without its own, a long message is lost. */
async function pair(options: MemberOptions = {}): Promise<readonly [Member, Member]> {
  const [one, two] = [await member(1n, options), await member(2n, options)];
  one.meets(two);
  two.meets(one);
  await sendUntilReceived(one, two, heartbeat(1n, 2n, 0));
  await expect.poll(() => one.links.about(2n).isActive && two.links.about(1n).isActive).toBe(true);
  await expect.poll(() => one.isReadByOthers && two.isReadByOthers).toBe(true);
  return [one, two];
}

/** The next message that is no heartbeat of `sendUntilReceived`. */
async function nextNews(to: Member): Promise<Message> {
  for (;;) {
    const message = await to.messages.take();
    if (message.type !== "MsgHeartbeat" || message.commit > 0) return message;
  }
}

/** Passes the bytes of a connection on until the network between the two members fails. */
async function unreliableWay(
  target: () => Member,
): Promise<{ readonly url: string; fail(): void; close(): void }> {
  const sockets = new Set<Socket>();
  let hasFailed = false;
  const server = createServer((near) => {
    const far = connect(Number(new URL(target().url).port), "127.0.0.1");
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.add(from);
      from.on("error", () => {});
      from.on("data", (chunk) => hasFailed || to.write(chunk));
      from.on("close", () => hasFailed || to.destroy());
    }
  });
  const port = await listenOnLoopback(server);
  return {
    url: `http://127.0.0.1:${port}`,
    fail: () => {
      hasFailed = true;
    },
    close: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}

const snapshotMessage: SnapshotMessage = {
  type: "MsgSnap",
  from: 1n,
  to: 2n,
  term: 2,
  snapshot: { data: new Uint8Array(0), metadata: { index: 9, term: 2, confState: emptyConfState } },
};

/** `rest` comes after the first chunk, or after the head of etcd's database. */
function storeImage(rest: () => AsyncIterable<never>, closed = (): void => {}): StoreSnapshot {
  const nothing = async function* (): AsyncGenerator<never> {};
  const used: Partial<StoreSnapshot> = {
    applied: { index: 9, term: 2 },
    sizeBytes: 0,
    async *chunks() {
      for (let at = 0; at < 40; at++) yield Buffer.alloc(100_000, at);
      yield* rest();
    },
    nextStep: nextTurn,
    memory: testMemory,
    state: nothing,
    heads: nothing,
    revisions: rest,
    close: async () => closed(),
  };
  return used as StoreSnapshot;
}

/** Member 2 opens another stream to `from`, which replaces the one before. Returns the function that stops reading it. */
async function readNothing(from: Member): Promise<() => void> {
  const introduction = { clusterId, from: 2n, to: 1n, urls: [], lineage: { dataId: "2", backupId: "" } };
  const request = asEtcd(openRequest)(
    from.url,
    { method: "GET", path: "/raft/stream/msgapp/2", headers: introductionHeaders(introduction) },
    { silentMsMax: 5_000, isShared: false },
  );
  request.end();
  const response = await answerTo(request);
  return () => response.pause();
}

describe.each<{ readonly name: string; readonly spoken: Protocol }>([
  { name: "gRPC", spoken: "grpc" },
  { name: "etcd's protocol", spoken: "http" },
])("over $name", ({ spoken }) => {
  beforeEach(() => {
    protocol = spoken;
  });

  describe("messages", () => {
    test("arrive complete and in order", async () => {
      const [from, to] = await pair();
      from.links.send([1, 2, 3].map((commit) => heartbeat(1n, 2n, commit)));
      const commits: unknown[] = [];
      while (commits.length < 3) commits.push(await nextNews(to));
      expect(commits).toMatchObject([{ commit: 1 }, { commit: 2 }, { commit: 3 }]);
    });

    test("both ends count their bytes, and the sender knows which peers are active", async () => {
      const from = await member(1n);
      const to = await member(2n);
      const active = from.registry.gauge("etcd_network_active_peers", "1", "2");
      from.meets(to);
      expect(active.value).toBe(0);
      to.meets(from);
      await sendUntilReceived(from, to, heartbeat(1n, 2n, 0));
      await expect.poll(() => active.value).toBe(1);
      const sent = from.registry.counter("etcd_network_peer_sent_bytes_total", "2");
      const received = to.registry.counter("etcd_network_peer_received_bytes_total", "1");
      const before = sent.value;
      from.links.send([heartbeat(1n, 2n, 9)]);
      await nextNews(to);
      expect(sent.value).toBeGreaterThan(before);
      expect(received.value).toBe(sent.value);
      await to.close();
      await expect.poll(() => active.value).toBe(0);
    });

    test("an operator sees lost messages, lost connections, and how long each member takes to answer", async () => {
      let probe = (): void => {};
      const every = (intervalMs: number, fire: () => void): (() => void) => {
        if (intervalMs === limits.peerProbeMs) probe = fire;
        return () => {};
      };
      const from = await member(1n, { clock: { ...nodeClock, every } });
      const to = await member(2n);
      from.meets(to);
      to.meets(from);
      await sendUntilReceived(from, to, heartbeat(1n, 2n, 1));
      const { registry } = from;
      const roundTrips = registry.histogram("etcd_network_peer_round_trip_time_seconds", "2");
      await expect.poll(() => from.links.about(2n).isActive).toBe(true);
      // The health detector needs the figure before the first periodic probe.
      await expect.poll(() => from.links.about(2n).roundTripMs).toBeGreaterThan(0);
      probe();
      await expect.poll(() => roundTrips.counts.reduce((sum, count) => sum + count, 0)).toBe(1);
      await to.close();
      const lost = registry.counter("etcd_network_disconnected_peers_total", "1", "2");
      await expect.poll(() => lost.value).toBe(1);
      const failures = registry.counter("etcd_network_peer_sent_failures_total", "2");
      const before = failures.value;
      from.links.send([heartbeat(1n, 2n, 2)]);
      await expect.poll(() => failures.value).toBe(before + 1);
    });

    test("a peer that is down is reported and costs no time, and is reached again when it is back", async () => {
      let calls = 0;
      const open: OpenRequest = (...request) => {
        calls++;
        return openRequest(...request);
      };
      const connect: ConnectPeer = (url) => {
        calls++;
        return connectTo()(url);
      };
      const [from, first] = await pair({ open, connect });
      await first.close();
      await expect.poll(() => from.links.about(2n).isActive).toBe(false);
      // In etcd's protocol, the peer's own streams may end a moment later.
      await expect.poll(() => from.links.otherLink(2n)?.isCalled).not.toBe(true);
      expect(await from.unreachable.take()).toBe(2n);
      const before = calls;
      for (let count = 0; count < 10_000; count++) from.links.send([heartbeat(1n, 2n, count)]);
      // An etcd member that joins opens no stream at first, so it is sent single messages.
      expect(calls - before).toBe(protocol === "grpc" ? 0 : limits.peerPostsMax);
      const second = await member(2n, { port: Number(new URL(first.url).port) });
      second.meets(from);
      const message = await sendUntilReceived(from, second, heartbeat(1n, 2n, 77));
      expect(message).toMatchObject({ type: "MsgHeartbeat", commit: 77 });
    });

    test("the largest requests that flags allow cross a link in one message, and heartbeats overtake them", async () => {
      const [from, to] = await pair();
      const sizes = [0.9, 0.1].map((part) => Math.floor(part * limits.proposalBytesMax));
      const entries = sizes.map((bytes): Entry => {
        return { term: 2, index: 0, type: EntryType.Normal, data: new Uint8Array(bytes).fill(7, -1) };
      });
      from.links.send([{ type: "MsgProp", from: 1n, to: 2n, term: 0, entries }]);
      from.links.send([heartbeat(1n, 2n, 1)]);
      expect(await nextNews(to)).toMatchObject({ type: "MsgHeartbeat", commit: 1 });
      const message = await nextNews(to);
      if (message.type !== "MsgProp") throw new Error(message.type);
      expect(message.entries.map(({ data }) => [data.length, data.at(-1)])).toEqual(
        sizes.map((size) => [size, 7]),
      );
      expect(from.links.about(2n).isActive).toBe(true);
    });

    test("reach a peer that can not call back, because the advertised URL is wrong", async () => {
      const from = await member(1n, { urls: ["http://127.0.0.1:1"] });
      const to = await member(2n);
      from.meets(to);
      to.links.setPeers([{ id: 1n, urls: ["http://127.0.0.1:1"] }]);
      expect(await sendUntilReceived(from, to, heartbeat(1n, 2n, 7))).toMatchObject({ from: 1n, commit: 7 });
    });

    test("for a peer that does not read are dropped above a bound, and counted", async () => {
      const [from, to] = await pair();
      const stopReading = protocol === "grpc" ? () => to.pause() : await readNothing(from);
      stopReading();
      const entry = { term: 2, index: 0, type: EntryType.Normal, data: new Uint8Array(1 << 20) };
      const count = 2 * (limits.peerQueueBytesMax / entry.data.length);
      const before = from.unreachable.size;
      for (let sent = 0; sent < count; sent++)
        from.links.send([{ type: "MsgProp", from: 1n, to: 2n, term: 0, entries: [entry] }]);
      expect(from.registry.counter("etcd_network_peer_sent_failures_total", "2").value).toBeGreaterThan(
        count / 4,
      );
      // Raft would encode its whole window again at each response, which keeps an overloaded leader busy for minutes.
      expect(from.unreachable.size).toBe(before);
    });
  });

  describe("failpoints", () => {
    test("raftDropHeartbeat drops the messages of the stream while it returns a value", async () => {
      const [from, to] = await pair();
      let dropped = 0;
      failpoints.raftDropHeartbeat = () => (++dropped <= 2 ? "" : undefined);
      from.links.send([1, 2, 3].map((commit) => heartbeat(1n, 2n, commit)));
      expect(await nextNews(to)).toMatchObject({ type: "MsgHeartbeat", commit: 3 });
    });

    test("beforeServeHTTPLeaseRenew runs before the leader renews leases for another member", async () => {
      const [from] = await pair();
      let passed = 0;
      failpoints.beforeServeHTTPLeaseRenew = () => {
        passed++;
        throw new Error("crash");
      };
      const asked = from.links.ask(2n, "renewLeases", [7n], 1_000).catch(() => []);
      expect(await asked).not.toEqual(["gone"]);
      expect(passed).toBe(1);
      failpoints.beforeServeHTTPLeaseRenew = undefined;
      expect(await from.links.ask(2n, "renewLeases", [7n], 1_000)).toEqual(["gone"]);
    });
  });

  describe("refused callers", () => {
    test.each([
      // Known bug (consensus): A message from a member of another cluster accepted (3.5.14).
      ["a member of another cluster", 1n, 0xbadn, "cluster ID mismatch"],
      ["a member that nobody knows", 66n, clusterId, "error sender not found"],
      ["a member that was removed", 3n, clusterId, "removed member"],
    ] as const)(
      "%s: both logs say why, and nothing that it says is heard",
      async (_what, id, cluster, reason) => {
        const to = await member(2n);
        to.removed.add(3n);
        const from = await member(id, { cluster });
        from.meets(to);
        from.links.send([heartbeat(id, 2n, 1)]);
        const refusal = await to.refusals.take();
        // Members of etcd compare the text.
        const isWhole = protocol === "http" || cluster === clusterId;
        expect(refusal).toBe(isWhole ? reason : `${reason}: ${clustersText}`);
        expect(await from.refused.take()).toBe(refusal);
        expect([from.links.about(2n).isActive, to.messages.size]).toEqual([false, 0]);
      },
    );

    test("a member that only other members know yet is accepted", async () => {
      const [from, to] = [await member(4n), await member(2n)];
      to.known = new Set([4n]);
      from.meets(to);
      expect(await sendUntilReceived(from, to, heartbeat(4n, 2n, 5))).toMatchObject({ from: 4n, commit: 5 });
    });
  });

  describe("a member with a new address", () => {
    test("keeps its connection until it starts again, so that it hears that the address is known", async () => {
      const [from, to] = await pair();
      const moved = await member(2n);
      moved.meets(from);
      from.meets(moved);
      from.links.send([heartbeat(1n, 2n, 2)]);
      expect(await Promise.race([nextNews(to), nextNews(moved)])).toMatchObject({ commit: 2 });
      await to.close();
      expect(await sendUntilReceived(from, moved, heartbeat(1n, 2n, 3))).toMatchObject({ commit: 3 });
      await expect.poll(() => from.links.about(2n).isActive).toBe(true);
    });

    test("is reached where it says that it is, although the list of members has its old address", async () => {
      const [from, to] = [await member(1n), await member(2n)];
      from.links.setPeers([{ id: 2n, urls: ["http://127.0.0.1:1"] }]);
      to.meets(from);
      await expect.poll(() => from.links.about(2n).isActive).toBe(true);
    });

    test("is reached at its other URL when one fails", async () => {
      const [from, to] = [await member(1n), await member(2n)];
      from.links.setPeers([{ id: 2n, urls: ["http://127.0.0.1:1", to.url] }]);
      to.meets(from);
      await expect.poll(() => from.links.about(2n).isActive).toBe(true);
      for (let count = 0; count < 4; count++) expect(await from.links.ask(2n, "knows", 2n, 5_000)).toBe(true);
    });
  });

  describe("a removed member", () => {
    test("hears it when it calls", async () => {
      const [from, to] = [await member(3n), await member(2n)];
      to.removed.add(3n);
      from.meets(to);
      await from.removals.take();
    });

    test("hears it as soon as its stream ends, because it may send nothing any more, and its clients wait", async () => {
      let stoodMs = 0;
      const clock: Clock = {
        ...nodeClock,
        monotonicMs: () => nodeClock.monotonicMs() + stoodMs,
        // Later, a timer that lets it wait never fires.
        after: (delayMs, fire) => (stoodMs > 0 && delayMs > 0 ? () => {} : nodeClock.after(delayMs, fire)),
      };
      const [from, to] = await pair({ clock });
      stoodMs = 60_000;
      to.removed.add(1n);
      to.meets();
      await from.removals.take();
    });
  });

  test("a follower asks the leader how long a lease lasts", async () => {
    const [from] = await pair();
    const times = { remainingSeconds: 0, grantedSeconds: 60 };
    for (const keys of [true, false]) {
      expect(await from.links.ask(2n, "leaseTimes", { lease: 7n, keys }, 5_000)).toEqual({
        ...times,
        keys: keys ? [Buffer.of(1)] : [],
      });
    }
    expect(await from.links.ask(2n, "leaseTimes", { lease: -7n, keys: true }, 5_000)).toBe("gone");
  });

  describe("a caller that is not in this member's log yet", () => {
    /** Member 4 has joined and sends messages to member 2, whose log does not contain it yet. */
    async function joined(urls?: readonly string[]) {
      const [lagging, newcomer] = [await member(2n), await member(4n, urls && { urls })];
      lagging.known = new Set([4n]);
      newcomer.meets(lagging);
      return { lagging, newcomer };
    }

    test("is answered at the URLs that it names, and keeps its link when the log adds it", async () => {
      const { lagging, newcomer } = await joined();
      expect(await sendUntilReceived(newcomer, lagging, heartbeat(4n, 2n, 1))).toMatchObject({ commit: 1 });
      expect(await sendUntilReceived(lagging, newcomer, heartbeat(2n, 4n, 7))).toMatchObject({ commit: 7 });
      await expect.poll(() => lagging.links.about(4n).isActive).toBe(true);
      expect(lagging.links.activeCount).toBe(0);
      lagging.meets(newcomer);
      expect([lagging.links.about(4n).isActive, lagging.links.activeCount]).toEqual([true, 1]);
    });

    test("gets a new link if the log adds it with other URLs", async () => {
      const { lagging, newcomer } = await joined(["http://127.0.0.1:1"]);
      lagging.meets(newcomer);
      expect(await sendUntilReceived(lagging, newcomer, heartbeat(2n, 4n, 7))).toMatchObject({ commit: 7 });
      expect(await sendUntilReceived(newcomer, lagging, heartbeat(4n, 2n, 8))).toMatchObject({ commit: 8 });
    });

    test("loses its link when it closes its stream", async () => {
      const { lagging, newcomer } = await joined();
      await expect.poll(() => lagging.links.about(4n).isActive).toBe(true);
      await newcomer.links.close();
      await expect.poll(() => lagging.links.about(4n).isActive).toBe(false);
    });

    test("gets no link from a member that has closed its own", async () => {
      const { links } = await member(2n);
      await links.close();
      links.setPeers([{ id: 1n, urls: ["http://127.0.0.1:1"] }]);
      expect(links.attachOther({ id: 4n, urls: ["http://127.0.0.1:1"] })).toBeUndefined();
      expect([links.about(1n).isActive, links.about(4n).isActive, links.activeCount]).toEqual([
        false,
        false,
        0,
      ]);
    });

    test("gets no link if it has the id of the called member", async () => {
      const { links } = await member(2n);
      expect(links.attachOther({ id: 2n, urls: ["http://127.0.0.1:1"] })).toBeUndefined();
    });

    test("loses its link when the log removes it, and gets no new one", async () => {
      const { lagging, newcomer } = await joined();
      await expect.poll(() => lagging.links.about(4n).isActive).toBe(true);
      lagging.removed.add(4n);
      lagging.links.setPeers([{ id: 1n, urls: ["http://127.0.0.1:1"] }]);
      expect(lagging.links.about(4n).isActive).toBe(false);
      expect(await lagging.refusals.take()).toBe("removed member");
      await newcomer.removals.take();
      expect(lagging.links.about(4n).isActive).toBe(false);
    });

    test("is not asked who else is a member", async () => {
      const { lagging, newcomer } = await joined();
      await expect.poll(() => lagging.links.about(4n).isActive).toBe(true);
      newcomer.members.add(5n);
      expect(await lagging.links.isKnown(5n)).toBe(false);
    });

    test.each(["", "ftp://127.0.0.1:1", "http://user@127.0.0.1:1", `http://${"long".repeat(600)}:1`])(
      "gets no answers if it names no valid URL (%#)",
      async (url) => {
        const { lagging, newcomer } = await joined([url]);
        await expect.poll(() => newcomer.messages.size + newcomer.unreachable.size).toBe(0);
        lagging.links.send([heartbeat(2n, 4n, 7)]);
        expect([lagging.links.about(4n).isActive, lagging.unreachable.size]).toEqual([false, 0]);
      },
    );

    test("is accepted by a member that knows no members yet", async () => {
      const [from, empty] = [await member(4n), await member(2n)];
      empty.members.clear();
      from.meets(empty);
      expect(await sendUntilReceived(from, empty, heartbeat(4n, 2n, 5))).toMatchObject({
        from: 4n,
        commit: 5,
      });
    });

    test("gets no answers if there are too many of them", async () => {
      const called = await member(2n);
      const { links } = called;
      const first = 10n;
      const last = first + BigInt(limits.peerVisitorsMax);
      const visit = (id: MemberId): (() => void) => called.takeVisit({ id, urls: ["http://127.0.0.1:1"] });
      const leave = visit(first);
      for (let id = first + 1n; id <= last; id++) visit(id);
      const hasLink = async (id: MemberId): Promise<boolean> => {
        const failed = await links.ask(id, "knows", 1n, 1_000).catch((error: Error) => error);
        return !String(failed).includes("no such peer");
      };
      expect([await hasLink(first), await hasLink(last - 1n), await hasLink(last)]).toEqual([
        true,
        true,
        false,
      ]);
      leave();
      visit(last);
      expect([await hasLink(first), await hasLink(last)]).toEqual([false, true]);
    });
  });

  test("a peer that the network cuts off is noticed, and who waits for its answer hears it", async () => {
    // All times of the links are a tenth of the real ones.
    const clock: Clock = { ...nodeClock, every: (ms, run) => nodeClock.every(ms / 10, run) };
    const open: OpenRequest = (url, head, use) =>
      openRequest(url, head, { ...use, silentMsMax: use.silentMsMax / 10 });
    const ways = [await unreliableWay(() => one), await unreliableWay(() => two)] as const;
    const urls = ways.map(({ url }) => [url]);
    // They say that they are there, too. Otherwise they find a way around.
    const ends = { clock, open, silenceFactor: 0.1 };
    const one = await member(1n, { ...ends, urls: urls[0]! });
    const two = await member(2n, { ...ends, urls: urls[1]! });
    one.links.setPeers([{ id: 2n, urls: urls[1]! }]);
    two.links.setPeers([{ id: 1n, urls: urls[0]! }]);
    await expect.poll(() => one.links.about(2n).isActive && two.links.about(1n).isActive).toBe(true);
    const isAsked = new Promise<void>((resolve) => {
      two.renewLeases = () => {
        resolve();
        return new Promise(() => {});
      };
    });
    const asked = one.links.ask(2n, "renewLeases", [7n], 60_000);
    await isAsked;
    for (const way of ways) way.fail();
    // The streams notice it first. The RPC alone would wait for its time limit.
    await expect(asked).rejects.toThrow(protocol === "grpc" ? "the connection was lost" : "the peer is gone");
    await expect.poll(() => one.links.about(2n).isActive || two.links.about(1n).isActive).toBe(false);
    for (const way of ways) way.close();
  });

  test("a network that breaks one way is noticed, and messages continue over the calls of the other end", async () => {
    const way = await unreliableWay(() => two);
    const ends = { silenceFactor: 0.1, connect: connectTo(0.1) };
    const open: OpenRequest = (url, head, use) =>
      openRequest(url, head, { ...use, silentMsMax: use.silentMsMax / 10 });
    const clock: Clock = { ...nodeClock, every: (ms, run) => nodeClock.every(ms / 10, run) };
    const one = await member(1n, { ...ends, open, clock });
    const two = await member(2n, { ...ends, open, clock, urls: [way.url] });
    one.links.setPeers([{ id: 2n, urls: [way.url] }]);
    two.meets(one);
    await expect.poll(() => one.links.about(2n).isActive && two.links.about(1n).isActive).toBe(true);
    way.fail();
    // What is written into the broken connection is lost, until its silence is noticed.
    if (protocol === "grpc")
      expect(await sendUntilReceived(one, two, heartbeat(1n, 2n, 7))).toMatchObject({ from: 1n, commit: 7 });
    else await expect.poll(() => one.links.about(2n).isActive).toBe(false);
    way.close();
  });

  describe("snapshots", () => {
    test("a snapshot arrives unchanged, with its message, and is counted", async () => {
      const [from, to] = await pair();
      let closed = false;
      const whole = storeImage(
        async function* () {},
        () => {
          closed = true;
        },
      );
      const sent = from.links.sendSnapshot(snapshotMessage, whole);
      const received = await to.snapshots.take();
      const { metadata } = snapshotMessage.snapshot;
      expect(received.message).toMatchObject({ ...snapshotMessage, snapshot: { metadata } });
      const chunks: Uint8Array[] = [];
      const read = protocol === "grpc" ? whole : await openEtcdSnapshot(snapshotMessage, whole);
      for await (const chunk of read.chunks()) chunks.push(chunk);
      // The first chunk for an etcd member is the message.
      const expected = Buffer.concat(protocol === "grpc" ? chunks : chunks.slice(1));
      expect(received.bytes.equals(expected)).toBe(true);
      expect([await sent, closed]).toEqual([true, true]);
      expect(from.registry.counter("etcd_network_snapshot_send_success", "2").value).toBe(1);
      expect(to.registry.counter("etcd_network_snapshot_receive_success", "1").value).toBe(1);
    });

    // Raft sends nothing else to a follower until the transport has reported whether the snapshot arrived.
    test("a snapshot is reported as failed if its receiver stops in the middle", async () => {
      const [from, to] = await pair();
      const { promise: sending, resolve: begun } = Promise.withResolvers<void>();
      const sent = from.links.sendSnapshot(
        snapshotMessage,
        storeImage(async function* () {
          begun();
          // The rest never comes, so only the end of the stream can end the transfer.
          await new Promise<void>(() => {});
        }),
      );
      const isOver = sent.then(() => "over");
      expect(await Promise.race([sending.then(() => "sending"), isOver])).toBe("sending");
      await to.close();
      expect(await sent).toBe(false);
    });

    test("an incomplete snapshot is reported as failed, and the receiver does not install it", async () => {
      const [from, to] = await pair();
      const broken = storeImage(
        // biome-ignore lint/correctness/useYield: it ends in the middle
        async function* () {
          throw new Error("the disk failed");
        },
      );
      expect(await from.links.sendSnapshot(snapshotMessage, broken)).toBe(false);
      from.links.send([heartbeat(1n, 2n, 5)]);
      expect(await nextNews(to)).toMatchObject({ commit: 5 });
      expect(to.snapshots.size).toBe(0);
    });
  });
});

describe("members of quorate", () => {
  beforeEach(() => {
    protocol = "grpc";
  });

  test("report a peer as gone when its connections close and its port refuses new ones", async () => {
    const [one, two] = await pair();
    expect(one.gone.size).toBe(0);
    await two.close();
    expect(await one.gone.take()).toBe(2n);
  });

  test("tell each other their vitals", async () => {
    const [one] = await pair();
    expect(await one.links.ask(2n, "vitals", undefined, 5_000)).toEqual({
      brokenLinks: [3n],
      ...{ syncMs: 2, diskMs: 1, cpuWaitMs: undefined, applied: 7 },
      ...{ hasLeader: true, degradation: "slowDisk", wasDegraded: true },
    });
  });

  test.each([
    ["times out", "is silent", [], 0, false],
    ["times out", "was silent until lately", [0, 1_000, 2_000, 5_500, 6_000], 6_000, false],
    ["times out", "has been heard all the time", [0, 1_000, 2_000, 3_000, 4_000, 5_000, 6_000], 6_000, true],
    ["is reset", "has only just become the leader", [6_000], 6_000, true],
  ])("whose connection %s while the peer %s", async (end, _, heardAtMs, breaksMs, trustsTheirsAtOnce) => {
    let [isCut, nowMs] = [false, 0];
    const channels: GrpcChannel[] = [];
    const connect: ConnectPeer = async (url) => {
      if (isCut) throw new Error("no way to the peer");
      const channel = await connectTo()(url, patienceMs);
      channels.push(channel);
      return channel;
    };
    const clock: Clock = { ...nodeClock, monotonicMs: () => nowMs };
    const [one, two] = [
      await member(1n, { connect, clock, relays: true }),
      await member(2n, { relays: true }),
    ];
    expect([1n, 2n].map((id) => one.links.carriesEntries(id))).toEqual([true, false]);
    one.meets(two);
    two.meets(one);
    const stands = ({ links }: Member, id: MemberId) => links.relayChannel(id, "long") !== undefined;
    await expect.poll(() => stands(one, 2n) && stands(two, 1n)).toBe(true);
    expect(one.links.carriesEntries(2n)).toBe(true);
    // In steps, because a leap is a freeze of this member.
    const passTo = (endMs: number): void => {
      while (nowMs < endMs) {
        nowMs = Math.min(nowMs + freezeMs, endMs);
        one.links.carriesEntries(2n);
      }
    };
    for (const atMs of heardAtMs) {
      passTo(atMs);
      one.links.received(2n, heartbeat(2n, 1n, 0));
    }
    isCut = true;
    passTo(breaksMs);
    for (const channel of channels) {
      vi.spyOn(channel, "isOverdue", "get").mockReturnValue(end === "times out");
      channel.close();
    }
    await expect.poll(() => stands(one, 2n)).toBe(false);
    expect(one.links.carriesEntries(2n)).toBe(trustsTheirsAtOnce);
    passTo(nowMs + limits.peerSilentMsMax + 1);
    expect(one.links.carriesEntries(2n)).toBe(true);
  });

  test("carry no entries after a freeze of this member until the sockets were read, and then say so", async () => {
    let nowMs = 0;
    const clock: Clock = { ...nodeClock, monotonicMs: () => nowMs };
    const [one, two] = [await member(1n, { clock }), await member(2n)];
    one.meets(two);
    two.meets(one);
    await expect.poll(() => one.links.carriesEntries(2n)).toBe(true);
    nowMs += freezeMs + 1;
    expect([1n, 2n].map((id) => one.links.carriesEntries(id))).toEqual([true, false]);
    await one.resumptions.take();
    expect(one.links.carriesEntries(2n)).toBe(true);
  });

  test("keep reading the call that a peer has replaced, but no older one", async () => {
    const one = await member(1n);
    one.links.setPeers([{ id: 2n, urls: [] }]);
    const dismissed: number[] = [];
    for (const number of [1, 2, 3]) {
      const call = { send: () => false, dismiss: () => void dismissed.push(number) };
      one.links.attach({ id: 2n, urls: [] }, "long", call, "");
    }
    expect(dismissed).toEqual([1]);
    await one.links.close();
    expect(dismissed.sort()).toEqual([1, 2, 3]);
  });

  test("make a peer call again whose call was replaced by one that has ended", async () => {
    const one = await member(1n);
    const peer = { id: 2n, urls: [] };
    one.links.setPeers([peer]);
    const dismissed: string[] = [];
    const calls = ["live", "delayed"].map((name) => ({
      send: () => false,
      dismiss: () => void dismissed.push(name),
    }));
    for (const call of calls) one.links.attach(peer, "long", call, "");
    one.links.detach(peer, "long", calls[1]!);
    expect(dismissed).toEqual(["live"]);
  });

  test("a member that has just called gets the store at once, before the other end calls it", async () => {
    let isCallable = false;
    const connect: ConnectPeer = (url) =>
      isCallable ? connectTo()(url) : Promise.reject(new Error("no way to the peer yet"));
    const [one, two] = [await member(1n, { connect }), await member(2n)];
    one.meets(two);
    two.meets(one);
    await expect.poll(() => one.links.about(2n).isActive).toBe(true);
    isCallable = true;
    expect(
      await one.links.sendSnapshot(
        snapshotMessage,
        storeImage(async function* () {}),
      ),
    ).toBe(true);
  });

  test("a member that has lost its data is refused by name, and hears what helps", async () => {
    const one = await member(1n);
    const two = await member(2n);
    one.meets(two);
    two.meets(one);
    await sendUntilReceived(two, one, heartbeat(2n, 1n, 1));
    await two.close();
    const restored = await member(2n, { port: Number(new URL(two.url).port), dataId: "f00" });
    restored.meets(one);
    const text = /^member 2 \(m2\) has other data than before: .* run "etcdctl member repair 2"/;
    expect(await restored.refused.take()).toMatch(text);
    expect(await one.refusals.take()).toMatch(text);
    expect(restored.links.about(1n).isActive).toBe(false);
  });

  test("a second process of a member is refused", async () => {
    const [one, two] = [await member(1n), await member(2n, { processId: "original" })];
    one.meets(two);
    two.meets(one);
    await sendUntilReceived(two, one, heartbeat(2n, 1n, 1));
    const copy = await member(2n, { processId: "copy" });
    copy.meets(one);
    await copy.twinStops.take();
    expect([copy.links.about(1n).isActive, one.links.about(2n).twinUrls]).toEqual([false, [copy.url]]);
  });

  test.each([
    ["has learned", "f1"],
    ["has yet to learn", ""],
  ])(
    "a forced copy is no twin of its original, at a member that %s of the force",
    async (_when, forcedId) => {
      const [one, original] = [await member(1n, { forcedId }), await member(2n, { processId: "original" })];
      original.members.delete(1n);
      one.meets(original);
      // The connection of the first process outlasts it, as after the crash of a host.
      const crashed = await member(2n, { processId: "crashed", forcedId: "f1", urls: [original.url] });
      crashed.meets(one);
      await sendUntilReceived(crashed, one, heartbeat(2n, 1n, 1));
      const restarted = await member(2n, { processId: "restarted", forcedId: "f1" });
      restarted.meets(one);
      const stopped = restarted.twinStops.take().then(() => "taken for a twin");
      const linked = expect
        .poll(() => restarted.links.about(1n).isActive, { timeout: patienceMs })
        .toBe(true);
      expect(await Promise.race([stopped, linked.then(() => "linked")])).toBe("linked");
      expect(one.links.about(2n).twinUrls).toBeUndefined();
    },
  );

  test.each([
    ["names the force", "f1"],
    ["has not learned of it yet", ""],
  ])("in a forced cluster, a second process is refused that %s", async (_what, forcedId) => {
    const one = await member(1n, { forcedId: "f1" });
    const two = await member(2n, { processId: "original", forcedId: "f1" });
    one.meets(two);
    two.meets(one);
    await sendUntilReceived(two, one, heartbeat(2n, 1n, 1));
    const copy = await member(2n, { processId: "copy", forcedId });
    copy.meets(one);
    await copy.twinStops.take();
    expect(one.links.about(2n).twinUrls).toEqual([copy.url]);
  });

  test("a copy that was taken for a moved member loses its link when the member is back", async () => {
    const [one, two] = [await member(1n), await member(2n, { processId: "original" })];
    await two.close();
    one.meets(two);
    const copy = await member(2n, { processId: "copy" });
    copy.meets(one);
    await sendUntilReceived(copy, one, heartbeat(2n, 1n, 1));
    const back = await member(2n, { port: Number(new URL(two.url).port), processId: "back" });
    back.meets(one);
    await copy.twinStops.take();
    await sendUntilReceived(one, back, heartbeat(1n, 2n, 1));
    expect(back.twinStops.size).toBe(0);
  });

  test("a peer's extension of leases is known only while its link stands", async () => {
    const [one, two] = [await member(1n), await member(2n)];
    one.meets(two);
    two.meets(one);
    const extensionMs = () => one.links.about(2n).leaseExtensionMs;
    await expect.poll(extensionMs, { timeout: patienceMs }).toBe(1_234);
    await two.close();
    await expect.poll(extensionMs, { timeout: patienceMs }).toBeUndefined();
  });

  test("a member whose release does not know the whole log is refused, and hears that it needs an update", async () => {
    const one = await member(1n, { logFeatureVersion: ownFeatureVersion + 1 });
    const two = await member(2n);
    one.meets(two);
    two.meets(one);
    expect(await two.refused.take()).toMatch(/^member 2 has a release that does not know .* update it/);
    expect([one.links.about(2n).featureVersion, two.links.about(1n).featureVersion]).toEqual([
      undefined,
      undefined,
    ]);
  });

  test("a member below the oldest feature version is refused, and hears which release to install first", async () => {
    const { links } = await member(1n);
    const lineage = { dataId: "d2", backupId: "" };
    expect(links.meet(2n, lineage, oldestFeatureVersion - 1)).toMatch(/^member 2 .* to 0\.7\.0 first$/);
    expect(links.meet(2n, lineage, oldestFeatureVersion)).toBeUndefined();
  });

  describe("changes of the members go to the leader", () => {
    const changes: readonly MemberChange[] = [
      {
        kind: "add",
        peerUrls: ["http://127.0.0.1:1", "http://127.0.0.1:2"],
        isLearner: true,
        plan: undefined,
      },
      { kind: "add", peerUrls: ["http://127.0.0.1:1"], isLearner: true, plan: { replaces: 0n } },
      { kind: "add", peerUrls: ["http://127.0.0.1:1"], isLearner: true, plan: { replaces: 7n } },
      { kind: "remove", id: 0xffff_ffff_ffff_ffffn },
      { kind: "update", id: 7n, peerUrls: ["unix://a.sock"] },
      { kind: "promote", id: 7n },
      { kind: "repair", id: 7n, peerUrls: ["http://127.0.0.1:1"] },
    ];
    const done = { kind: "done", index: 2 ** 40, changed: { id: 7n, members: knownMembers } } as const;

    test("with all that they say, and the decision comes back", async () => {
      const [from, to] = await pair();
      for (const decision of [done, { kind: "refused", code: "Unhealthy" } as const, "notLeader" as const]) {
        to.decide = () => decision;
        for (const change of changes) {
          const request = { change, isRepeated: change.kind === "remove" };
          expect(await from.links.ask(2n, "changeMembers", request, 5_000)).toEqual(decision);
          expect(await to.changes.take()).toMatchObject(request);
        }
      }
      // The leader has an older release.
      to.decide = () => {
        throw new Refusal("newer", "an unknown change of the members");
      };
      const request = { change: changes.at(-1)!, isRepeated: false };
      await expect(from.links.ask(2n, "changeMembers", request, 5_000)).rejects.toThrow("NotCapable");
    });

    test("members hear from each other who saves the backups", async () => {
      const [from, to] = await pair();
      expect(await from.links.ask(2n, "describe", undefined, 5_000)).toMatchObject({
        release: "3.7.0",
        backups: undefined,
      });
      to.backups = {
        dataId: "d1",
        saves: true,
        isAble: false,
        savedMs: 2 ** 41,
        archivedIndex: 12,
        archivedUntilMs: 2 ** 42,
      };
      expect(await from.links.ask(2n, "describe", undefined, 5_000)).toMatchObject({ backups: to.backups });
    });

    test("a new member reads the list without an introduction", async () => {
      const { url } = await member(2n);
      const asking = { connect: connectTo(), metadata: {}, timeoutMs: 5_000 };
      const directory = await askAt([url], "describe", undefined, asking);
      expect(directory).toEqual({
        clusterId,
        clusterVersion: "3.7.0",
        members: knownMembers,
        release: "3.7.0",
        isSettled: true,
        switchedTo: "",
        backups: undefined,
      });
    });
  });

  test("members ask each other for the hash of their keys", async () => {
    const [from, to] = await pair();
    const question = { revision: 2 ** 40, compactRevision: -1 };
    for (const hash of [undefined, 0, 0xffff_ffff]) {
      to.hash = { hash, compactRevision: hash === 0 ? -1 : 5, revision: 2 ** 41 };
      expect(await from.links.ask(2n, "hash", question, 5_000)).toEqual(to.hash);
      expect(await to.hashQuestions.take()).toEqual(question);
    }
  });

  test("find each other when one takes the place of an etcd member, and when etcd comes back", async () => {
    const one = await member(1n);
    let port: number | undefined;
    for (const program of ["http", "grpc", "http"] as const) {
      protocol = program;
      const two = await member(2n, port === undefined ? {} : { port });
      port = Number(new URL(two.url).port);
      one.meets(two);
      two.meets(one);
      expect(await sendUntilReceived(one, two, heartbeat(1n, 2n, 1))).toMatchObject({ from: 1n });
      expect(await sendUntilReceived(two, one, heartbeat(2n, 1n, 1))).toMatchObject({ from: 2n });
      const name = program === "http" ? "etcd" : "quorate";
      await expect.poll(() => one.links.about(2n).program).toBe(name);
      await two.close();
      await expect.poll(() => one.links.about(2n).isActive).toBe(false);
    }
  });
});
