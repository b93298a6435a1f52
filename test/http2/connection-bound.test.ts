/**
 * The limit on the connections of a process. If this fails, clients can use up all file descriptors of a member just
 * by connecting.
 */
import "../support/vitest/own-modules.js";
import { once } from "node:events";
import { type ClientHttp2Session, connect as connectHttp2 } from "node:http2";
import { Socket } from "node:net";
import { expect, test, vi } from "vitest";
import { type Logger, silentLogger } from "../../src/base/logger.js";
import { http2Limits } from "../../src/http2/limits.js";
import { openAccount } from "../../src/http2/server/open-connections.js";
import type { GrpcServerOptions } from "../../src/http2/server/server-contract.js";
import { makeCertificates } from "../support/certificates/certificates.js";
import { FakeMemory } from "../support/fakes/fake-memory.js";
import { RawPeer, startServer, staticTls } from "../support/network/grpc-server.js";

vi.mock("../../src/http2/limits.js", async (original) => {
  const { http2Limits } = (await original()) as typeof import("../../src/http2/limits.js");
  return { http2Limits: { ...http2Limits, connectionsMax: 3, idleWorkingMs: 60_000 } };
});

interface Listener {
  readonly scheme: "http" | "https";
  readonly options: Partial<GrpcServerOptions>;
  readonly ca: Buffer | undefined;
}

function plain(): Listener {
  return { scheme: "http", options: {}, ca: undefined };
}

function secure(): Listener {
  const { ca, server } = makeCertificates();
  const tls = { ...server, requestCert: false, ...staticTls };
  return { scheme: "https", options: { tls }, ca };
}

/** The HTTP status of a request on a new connection, or how the connection ended without a response. */
async function served(session: ClientHttp2Session): Promise<number | "refused"> {
  return new Promise((resolve) => {
    session.on("error", () => resolve("refused"));
    session.on("close", () => resolve("refused"));
    const stream = session.request({ ":path": "/" });
    stream.on("response", (headers) => resolve(Number(headers[":status"])));
    stream.on("error", () => resolve("refused"));
    stream.resume();
  });
}

test("the memory of a connection is counted until it closes", async () => {
  const socket = new Socket();
  const { budget } = new FakeMemory(2 ** 30);
  openAccount(socket, budget, () => {});
  expect(budget.usedBytes).toBe(http2Limits.connectionBytes);
  await once(socket.destroy(), "close");
  expect(budget.usedBytes).toBe(0);
});

test.each([
  ["without TLS", plain],
  ["with TLS", secure],
])("%s a connection over the limit is refused until another one is closed", async (_, of) => {
  const { scheme, options, ca } = of();
  const warnings: string[] = [];
  const log: Logger = { ...silentLogger, warn: (_caller, text) => warnings.push(text) };
  const server = await startServer(options, log);
  const connect = (): ClientHttp2Session =>
    connectHttp2(`${scheme}://127.0.0.1:${server.port}`, ca === undefined ? {} : { ca });
  const sessions: ClientHttp2Session[] = [];
  try {
    for (let count = 0; count < http2Limits.connectionsMax; count++) {
      sessions.push(connect());
      expect(await served(sessions.at(-1)!)).toBe(200);
    }
    expect(await served(connect())).toBe("refused");
    expect(await served(connect())).toBe("refused");
    expect(warnings).toEqual(Array(2).fill("dropped a connection: too many are open"));
    // The existing connections still work.
    expect(await served(sessions[2]!)).toBe(200);
    const left = sessions.shift()!;
    left.destroy();
    await expect.poll(() => server.server.connectionCount).toBe(http2Limits.connectionsMax - 1);
    sessions.push(connect());
    expect(await served(sessions.at(-1)!)).toBe(200);
    expect(await served(connect())).toBe("refused");
  } finally {
    for (const session of sessions) session.destroy();
    await server.close();
    await expect.poll(() => server.server.connectionCount).toBe(0);
  }
});

test("above the limit, a new connection closes the HTTP/1.1 connection that is idle for longest", async () => {
  const server = await startServer({ http: (_request, response) => void response.end("hello") });
  const opened: RawPeer[] = [];
  const request = async (peer: RawPeer): Promise<void> => {
    const answered = once(peer.socket, "data");
    peer.send(Buffer.from("GET / HTTP/1.1\r\nHost: a\r\n\r\n"));
    await answered;
  };
  const open = async (): Promise<void> => {
    const peer = await RawPeer.connect(server.port);
    opened.push(peer);
    await request(peer);
  };
  for (let count = 0; count < http2Limits.connectionsMax; count++) await open();
  await request(opened[0]!);
  await open();
  await opened[1]!.whenClosed();
  expect(opened.map(({ closed }) => closed)).toEqual([false, true, false, false]);
  await request(opened[0]!);
  for (const peer of opened) peer.destroy();
  await server.close();
});

test("connections that say nothing make room first, and a client that works keeps its connection", async () => {
  await using server = await startServer({ http: (_request, response) => void response.end("hello") });
  const request = async (peer: RawPeer): Promise<void> => {
    const answered = once(peer.socket, "data");
    peer.send(Buffer.from("GET / HTTP/1.1\r\nHost: a\r\n\r\n"));
    await answered;
  };
  const working = await RawPeer.connect(server.port);
  for (let count = 0; count < 2; count++) await request(working);
  const silent: RawPeer[] = [];
  for (let count = 0; count < 3 * http2Limits.connectionsMax; count++) {
    silent.push(await RawPeer.connect(server.port));
    await request(working);
  }
  await silent[0]!.whenClosed();
  // Nobody is silent or idle any more, so the next one is refused.
  for (const peer of silent.slice(-2)) await request(peer);
  for (const peer of silent.slice(-2)) await request(peer);
  await (await RawPeer.connect(server.port)).whenClosed();
  await request(working);
  for (const peer of [working, ...silent]) peer.destroy();
});
