/**
 * The process pauses for longer than a peer may be silent, while the peer's bytes are already in the kernel. If these
 * tests fail, a busy machine drops healthy connections.
 */
import "../support/vitest/own-modules.js";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { connect as connectTls } from "node:tls";
import { expect, onTestFinished, test, vi } from "vitest";
import { connectGrpc } from "../../src/http2/client/client.js";
import { makeCertificates } from "../support/certificates/certificates.js";
import { frame, grpcHead, preface, RawPeer, startServer, staticTls } from "../support/network/grpc-server.js";
import { listenOnLoopback } from "../support/network/ports.js";
import { patienceMs } from "../support/patience.js";
import { forAllTests } from "../support/vitest/fixtures.js";

const timeoutMs = 100;

vi.mock("../../src/http2/limits.js", async (original) => {
  const { http2Limits } = (await original()) as typeof import("../../src/http2/limits.js");
  return { http2Limits: { ...http2Limits, handshakeTimeoutMs: 100 } };
});

const server = forAllTests(
  () =>
    startServer({
      keepaliveIntervalMs: timeoutMs,
      keepaliveTimeoutMs: timeoutMs,
    }),
  "close",
);

/** Blocks the whole process, both the server and the peer. */
function standStill(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3 * timeoutMs);
}

/** Waits for `count` turns of the event loop. */
async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn++) await new Promise((resolve) => setImmediate(resolve));
}

/**
 * Repeats `prepare` until it takes less than half of the timeout. On a busy machine a few turns of the event loop may
 * take longer than the timeout, and the peer would really be late.
 */
async function promptly(prepare: () => Promise<RawPeer>): Promise<RawPeer> {
  for (;;) {
    const startedMs = performance.now();
    const peer = await prepare();
    if (performance.now() - startedMs < timeoutMs / 2) return peer;
    peer.destroy();
  }
}

/** Lets several turns pass, each longer than the timeout, as on a starved host. */
async function starve(): Promise<void> {
  for (let turn = 0; turn < 4; turn++) {
    standStill();
    await turns(1);
  }
}

async function accepted(): Promise<RawPeer> {
  const before = server.server.connectionCount;
  const peer = await RawPeer.connect(server.port);
  for (let turn = 0; turn < 100 && server.server.connectionCount === before; turn++) await turns(1);
  return peer;
}

test("a preface that arrived during a pause is in time", async () => {
  const peer = await promptly(accepted);
  peer.send(preface, frame(0x4, 0, 0));
  standStill();
  await peer.settle();
  peer.destroy();
});

test("first SETTINGS that arrived during a pause are in time", async () => {
  const peer = await promptly(async () => {
    const made = await accepted();
    made.send(preface);
    // Wait for the server's SETTINGS. The connection may also have been closed, because this took too long.
    await made.frame(({ type }) => type === 0x4).catch(() => undefined);
    return made;
  });
  peer.send(frame(0x4, 0, 0));
  standStill();
  await peer.settle();
  peer.destroy();
});

test("the rest of a header block that arrived during a pause is in time", async () => {
  const peer = await promptly(async () => {
    const made = await RawPeer.open(server.port);
    await made.settle().catch(() => undefined);
    made.send(frame(0x1, 0, 1, grpcHead("/test.Test/Fail")));
    // The server reads the beginning during these turns. There is no event to wait for.
    await turns(3);
    return made;
  });
  peer.send(frame(0x9, 0x4, 1), frame(0x0, 1, 1, Buffer.alloc(5)));
  standStill();
  await peer.frame(({ type, streamId }) => type === 0x1 && streamId === 1);
  peer.destroy();
});

test("the answer to a keep-alive ping that arrived during a pause is in time", async () => {
  const peer = await RawPeer.open(server.port);
  const ping = await peer.frame(({ type, flags }) => type === 0x6 && flags === 0);
  peer.send(frame(0x6, 1, 0, ping.payload));
  standStill();
  await peer.settle();
  peer.destroy();
});

test("the answer to a client's keep-alive ping that arrived during a pause is in time", async () => {
  const pingHeader = frame(0x6, 0, 0, Buffer.alloc(8)).subarray(0, 9);
  const { promise: answered, resolve: tellAnswered } = Promise.withResolvers<void>();
  const answering = createServer((socket) => {
    socket.write(frame(0x4, 0, 0));
    socket.on("error", () => {});
    socket.on("data", (chunk: Buffer) => {
      const at = chunk.indexOf(pingHeader);
      if (at < 0) return;
      socket.write(frame(0x6, 1, 0, chunk.subarray(at + 9, at + 17)));
      standStill();
      tellAnswered();
    });
  });
  const port = await listenOnLoopback(answering);
  const channel = await connectGrpc({
    host: "127.0.0.1",
    port,
    tls: undefined,
    receiveBytesMax: 1024,
    connectTimeoutMs: 10_000,
    keepaliveIntervalMs: timeoutMs,
    keepaliveTimeoutMs: timeoutMs,
  });
  await answered;
  await turns(3);
  expect(channel.closed).toBe(false);
  channel.close();
  await new Promise((resolve) => answering.close(resolve));
});

test("a starved member lets its peer finish a TLS handshake that takes several turns", async () => {
  const { cert, key } = makeCertificates().server;
  await using member = await startServer({
    endpoint: "peer",
    tls: { cert, key, requestCert: false, ...staticTls },
  });
  const socket = connect(member.port, "127.0.0.1");
  await once(socket, "connect");
  await starve();
  expect(member.server.connectionCount).toBe(1);
  const secure = connectTls({ socket, rejectUnauthorized: false, ALPNProtocols: ["h2"] });
  const [settings] = await once(secure, "data");
  expect(settings[3]).toBe(0x4);
  secure.destroy();
});

test("a client waits for the SETTINGS of a starved server until its own connect timeout", async () => {
  const slow = createServer(async (socket) => {
    socket.on("error", () => {}).resume();
    await starve();
    socket.write(frame(0x4, 0, 0));
  });
  const port = await listenOnLoopback(slow);
  onTestFinished(() => void slow.close());
  const channel = await connectGrpc({
    host: "127.0.0.1",
    port,
    tls: undefined,
    receiveBytesMax: 1024,
    connectTimeoutMs: patienceMs,
    keepaliveIntervalMs: timeoutMs,
    keepaliveTimeoutMs: timeoutMs,
  });
  expect(channel.closed).toBe(false);
  channel.close();
});
