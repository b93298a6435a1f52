/** The relays that cut and slow the links in `mix`. If this fails, its members are never separated, and it proves little. */
import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { afterEach, beforeEach, expect, test } from "vitest";
import { Links } from "../../../cluster-test/faults/network/links.js";
import { type MemberPlan, planCluster } from "../../support/processes/cluster.js";
import { forEachTest } from "../../support/vitest/fixtures.js";

let server: Server;
/** The connection of member 0 to member 1, at both ends. */
let near: Socket;
let far: Socket;

const plan = forEachTest(() => planCluster(2, { withTls: false, behindRelays: true }), Symbol.asyncDispose);
const links = forEachTest(() => Links.open(plan.members));
beforeEach(async () => {
  server = createServer().listen(plan.members[1]!.peerPort, "127.0.0.1");
  await once(server, "listening");
  const accepted = once(server, "connection");
  near = connect(relayPort(0), "127.0.0.1");
  [far] = await accepted;
});
afterEach(() => {
  near.destroy();
  far.destroy();
  links.close();
  server.close();
});

/** The port that takes the connections of member `from` to the other one. */
function relayPort(from: 0 | 1): number {
  const [advertised, relay] = links.relaysOf(from).split(":").map(Number);
  expect(advertised).toBe(plan.members[1 - from]!.advertisedPeerPort);
  return relay!;
}

/** Sends a text and waits until it arrives. */
async function passes(from: Socket, to: Socket, text: string): Promise<boolean> {
  const arrived = once(to, "data");
  from.write(text);
  const [data] = await arrived;
  return String(data) === text;
}

const calm = { cut: false, delayMs: 0, jitterMs: 0, lossRate: 0 };

test("one direction of a link is cut: the other one works, and what was sent arrives after the cut", async () => {
  const lift = links.impose({ ...calm, cut: true, routes: [[0, 1]] });
  const arrived = once(far, "data");
  near.write("held back");
  expect(await passes(far, near, "the other way")).toBe(true);
  expect(far.bytesRead).toBeLessThan(near.bytesWritten);
  lift();
  expect(String((await arrived)[0])).toBe("held back");
});

test("a slow direction keeps the order of what was sent", async () => {
  links.impose({ ...calm, delayMs: 50, jitterMs: 50, lossRate: 0.5, routes: [[1, 0]] });
  const startedMs = performance.now();
  const sent = "abcdefghijklmnopqrst";
  let received = "";
  const all = new Promise<void>((resolve) => {
    near.on("data", (chunk) => {
      received += chunk;
      if (received.length === sent.length) resolve();
    });
  });
  // With pauses, so that the relay gets several pieces.
  for (const letter of sent) {
    far.write(letter);
    await nextTurn();
  }
  await all;
  expect(received).toBe(sent);
  expect(performance.now() - startedMs).toBeGreaterThan(45);
});

test("a connection to a member that is down ends", async () => {
  const closed = once(connect(relayPort(1), "127.0.0.1").resume(), "close");
  await closed;
});

test.skipIf(process.platform !== "linux")(
  "members of other programs share a relay, which holds back only what the cut member sends",
  async () => {
    const [one, other] = plan.members as [MemberPlan, MemberPlan];
    const shared = await Links.openShared(plan.members, (at) => (at === one ? process.pid : undefined));
    const accepted = once(server, "connection");
    const calling = connect(other.advertisedPeerPort, "127.0.0.1");
    const [called] = (await accepted) as [Socket];
    const heal = shared.cut([[0, 1]]);
    const arrived = once(called, "data");
    calling.write("held back");
    expect(await passes(called, calling, "the other way")).toBe(true);
    expect(called.bytesRead).toBe(0);
    heal();
    expect(String((await arrived)[0])).toBe("held back");
    shared.close();
  },
);
