/** Many clients connect at once. If this fails, their TLS handshakes hold up the open connections, or those of members, or get no time themselves. */
import { once } from "node:events";
import { connect as connectNet, Socket } from "node:net";
import { connect } from "node:tls";
import { expect, onTestFinished, test, vi } from "vitest";
import { nextTurn } from "../../src/base/async/next-turn.js";
import { http2Limits } from "../../src/http2/limits.js";
import { handshakeBacklogMs, noteAccepted, queueHandshake } from "../../src/http2/tls/handshake-queue.js";
import { makeCertificates } from "../support/certificates/certificates.js";
import { startServer, staticTls } from "../support/network/grpc-server.js";

const { ca, server: pair } = makeCertificates();
const host = "127.0.0.1";

async function listen(endpoint: "client" | "peer"): Promise<number> {
  const server = await startServer({ endpoint, tls: { ...pair, requestCert: false, ...staticTls } });
  onTestFinished(() => server.close());
  return server.port;
}

/** A clock that moves only with handshakes, and with other work that takes `turnMs` in each turn. */
function busyServer(turnMs: number) {
  const time = { turns: 0, nowMs: performance.now(), isOver: false };
  const clock = vi.spyOn(performance, "now").mockImplementation(() => time.nowMs);
  const sockets: Socket[] = [];
  const working = (async () => {
    for (; !time.isOver; time.turns++, time.nowMs += turnMs) await nextTurn();
  })();
  onTestFinished(async () => {
    for (const socket of sockets) socket.destroy();
    // Until the last gap has ended.
    for (let turn = 0; turn <= http2Limits.handshakeGapTurnsMax; turn++) await nextTurn();
    time.isOver = true;
    await working;
    clock.mockRestore();
  });
  /** Resolves to the turn in which the handshake begins. As in a TLSSocket, its time passes in a `nextTick`. */
  const arrive = (handshakeMs: number, stays = true): Promise<number> => {
    const socket = new Socket();
    sockets.push(socket);
    return new Promise((resolve) =>
      queueHandshake(socket, noteAccepted(), () => {
        process.nextTick(() => {
          time.nowMs += handshakeMs;
        });
        if (!stays) socket.destroy();
        resolve(time.turns);
      }),
    );
  };
  return { arrive, sockets };
}

test.each([
  ["an idle server", 0, http2Limits.handshakeGapTurnsMax],
  ["short turns", 3, 4],
  ["long turns", 20, 1],
])(
  "with %s, other work gets as much time between two handshakes as one takes",
  async (_name, turnMs, gapTurns) => {
    const { arrive } = busyServer(turnMs);
    const [, second, third] = await Promise.all([arrive(10), arrive(10), arrive(10)]);
    expect(third - second).toBe(gapTurns);
  },
);

test.each([
  [4, 2_000],
  [3, 2_000],
  [1, 0],
  [0, 0],
])("a wait of 2 s behind clients of which %i in 4 stay is a backlog of %i ms", async (staying, backlogMs) => {
  const { arrive } = busyServer(10);
  const begun = Array.from({ length: 102 }, (_, at) => arrive(10, at % 4 < staying));
  await begun[100];
  await nextTurn();
  expect(Math.abs(handshakeBacklogMs() - backlogMs)).toBeLessThanOrEqual(40);
  await Promise.all(begun);
  expect(handshakeBacklogMs()).toBe(0);
});

test("connections that wait in the kernel are a backlog, also while the open ones close", async () => {
  const { arrive, sockets } = busyServer(100);
  await Promise.all(Array.from({ length: 30 }, () => arrive(1)));
  for (const socket of sockets.splice(0)) {
    socket.destroy();
    await Promise.all([arrive(1), nextTurn()]);
  }
  expect(handshakeBacklogMs()).toBeGreaterThan(2_500);
});

test("clients that stay are no backlog for as long as the server keeps up with them", async () => {
  const { arrive } = busyServer(100);
  for (let count = 0; count < 30; count++) {
    await arrive(1);
    expect(handshakeBacklogMs()).toBeLessThan(500);
    for (let turn = 0; turn < 2; turn++) await nextTurn();
  }
});

test("a member passes the queue, and a client that has left it gets no handshake", async () => {
  const [peerPort, port] = [await listen("peer"), await listen("client")];
  // Holds the queue for as long as the test needs it.
  const turns: (() => void)[] = [];
  const held = vi
    .spyOn(globalThis, "setImmediate")
    .mockImplementation(((run: () => void) => turns.push(run)) as never);
  onTestFinished(() => held.mockRestore());
  queueHandshake(new Socket(), performance.now(), () => {});
  // A ClientHello without content, to which a handshake would respond with an alert.
  const leaver = connectNet(port, host).end(Buffer.from("160301000401000000", "hex"));
  const received = leaver.toArray();
  await once(leaver, "finish");
  const patient = connect({ host, port, ca });
  const connected = once(patient, "secureConnect");
  const member = connect({ host, port: peerPort, ca });
  await once(member, "secureConnect");
  held.mockRestore();
  expect(patient.authorized).toBe(false);
  for (const run of turns) run();
  await connected;
  expect(await received).toEqual([]);
  for (const socket of [member, patient]) socket.destroy();
});
