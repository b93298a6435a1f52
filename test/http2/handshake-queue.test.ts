/** Many clients connect at once. If this fails, their TLS handshakes hold up the open connections, or those of members. */
import { once } from "node:events";
import { connect as connectNet, Socket } from "node:net";
import { connect } from "node:tls";
import { expect, onTestFinished, test, vi } from "vitest";
import { nextTurn } from "../../src/base/next-turn.js";
import { handshakeTurn, handshakeWaitMs } from "../../src/http2/handshake-queue.js";
import { http2Limits } from "../../src/http2/limits.js";
import { makeCertificates } from "../support/certificates.js";
import { startServer, staticTls } from "./support.js";

const { ca, server: pair } = makeCertificates();
const host = "127.0.0.1";

async function listen(endpoint: "client" | "peer"): Promise<number> {
  const server = await startServer({ endpoint, tls: { ...pair, requestCert: false, ...staticTls } });
  onTestFinished(() => server.close());
  return server.port;
}

test("handshakes begin in the order of their arrival, with turns for other work in between", async () => {
  let turn = 0;
  const begun: number[] = [];
  for (const at of [0, 1, 2])
    void Promise.resolve(handshakeTurn(new Socket())).then(() => {
      begun[at] = turn;
    });
  expect(handshakeWaitMs()).toBeGreaterThan(0);
  for (; begun.length < 3; turn++) await nextTurn();
  expect(begun[0]).toBe(0);
  expect(begun[2]! - begun[1]!).toBeGreaterThanOrEqual(http2Limits.handshakeGapTurnsMin);
  expect(handshakeWaitMs()).toBe(0);
});

test("a member passes the queue, and a client that has left it gets no handshake", async () => {
  const [peerPort, port] = [await listen("peer"), await listen("client")];
  // Holds the queue for as long as the test needs it.
  const turns: (() => void)[] = [];
  const held = vi
    .spyOn(globalThis, "setImmediate")
    .mockImplementation(((run: () => void) => turns.push(run)) as never);
  onTestFinished(() => held.mockRestore());
  void handshakeTurn(new Socket());
  // A ClientHello without content, to which a handshake would respond with an alert.
  const leaver = connectNet(port, host).end(Buffer.from("160301000401000000", "hex"));
  const received = leaver.toArray();
  await once(leaver, "finish");
  const patient = connect({ host, port, ca });
  const connected = once(patient, "secureConnect");
  const member = connect({ host, port: peerPort, ca });
  await once(member, "secureConnect");
  held.mockRestore();
  expect(handshakeWaitMs()).toBeGreaterThan(0);
  for (const run of turns) run();
  await connected;
  expect(await received).toEqual([]);
  for (const socket of [member, patient]) socket.destroy();
});
