/** A server that stops. Its clients must lose no call: each is answered, or refused so that another server gets it. */
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { ErrorCode } from "../../src/http2/frames/protocol.js";
import { http2Limits } from "../../src/http2/limits.js";
import { RefusedStatus, StatusCode } from "../../src/http2/rpc.js";
import { ServerSession } from "../../src/http2/server/server-session.js";
import {
  commonMethods,
  frame,
  grpcHead,
  grpcRequest,
  RawPeer,
  startServer,
  type TestServer,
  unary,
} from "../support/network/grpc-server.js";

const noBody = Buffer.alloc(0);

describe("while a server drains", () => {
  let server: TestServer;
  let peer: RawPeer;
  let release = (): void => {};

  beforeEach(async () => {
    const slow = unary("Slow", async (request) => {
      await new Promise<void>((resolve) => {
        release = resolve;
      });
      return request;
    });
    const stopped = unary("Stopped", () => {
      throw new RefusedStatus(StatusCode.Unavailable, "etcdserver: server stopped");
    });
    server = await startServer({ methods: [...commonMethods, slow, stopped] });
    peer = await RawPeer.open(server.port);
  });
  afterEach(() => server.close());

  const isHeadOf = (id: number) => (one: { readonly type: number; readonly streamId: number }) =>
    one.type === 0x1 && one.streamId === id;

  test("calls that are running or on their way are answered", async () => {
    peer.send(grpcRequest(1, "/test.Test/Slow", noBody));
    await peer.settle();
    const drained = server.server.drain({ graceMs: 10_000 });
    await peer.frame(({ type }) => type === 0x7);
    peer.send(grpcRequest(3, "/test.Test/Echo", noBody));
    await peer.frame(isHeadOf(3));
    release();
    await peer.frame(isHeadOf(1));
    peer.destroy();
    await drained;
  });

  test("a stream of requests is ended, and a new one is refused", async () => {
    peer.send(frame(0x1, 0x4, 1, grpcHead("/test.Test/EchoStream")));
    await peer.settle();
    const drained = server.server.drain({ graceMs: 10_000 });
    await peer.frame(isHeadOf(1));
    peer.send(frame(0x1, 0x4, 3, grpcHead("/test.Test/EchoStream")));
    expect(await peer.resetCode(3)).toBe(ErrorCode.RefusedStream);
    peer.destroy();
    await drained;
  });

  test("a busy client is sent away in the first step, although many idle ones came before it", async () => {
    const open = () => RawPeer.open(server.port);
    const idle = await Promise.all(Array.from({ length: http2Limits.connectionsDrainedAtOnce }, open));
    await Promise.all(idle.map((one) => one.settle()));
    const busy = await open();
    busy.send(grpcRequest(1, "/test.Test/Echo", noBody));
    await busy.frame(isHeadOf(1));
    const sentAway = vi.spyOn(ServerSession.prototype, "drain");
    const drained = server.server.drain({ graceMs: 10_000 });
    const requestCounts = sentAway.mock.contexts.map((one) => (one as ServerSession).requestCount);
    sentAway.mockRestore();
    for (const one of [peer, busy, ...idle]) one.destroy();
    await drained;
    expect(requestCounts).toContain(1);
  });

  test("a call that its handler had not begun is refused", async () => {
    peer.send(grpcRequest(1, "/test.Test/Stopped", noBody), frame(0x1, 0x4, 3, grpcHead("/test.Test/Echo")));
    expect(await peer.resetCode(1)).toBe(ErrorCode.RefusedStream);
    const closed = server.close();
    // The request is incomplete.
    expect(await peer.resetCode(3)).toBe(ErrorCode.RefusedStream);
    await closed;
  });

  test("a call that does not end in time gets an error, because it may have had an effect", async () => {
    peer.send(grpcRequest(1, "/test.Test/Never", noBody));
    await peer.settle();
    const closed = server.close();
    await peer.frame(isHeadOf(1));
    expect(peer.frames.some(({ type, streamId }) => type === 0x3 && streamId === 1)).toBe(false);
    await closed;
  });
});

test("an HTTP/1.1 connection ends with the answer that is under way when the server begins to drain", async () => {
  const { promise: begun, resolve: answer } = Promise.withResolvers<void>();
  let release = (): void => {};
  const server = await startServer({
    http: (_request, response) => {
      release = () => void response.end("late");
      answer();
    },
  });
  const socket = connect({ port: server.port, host: "127.0.0.1" });
  socket.write("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
  await begun;
  const drained = server.server.drain({ graceMs: 60_000 });
  release();
  expect(await text(socket)).toMatch(/^HTTP\/1.1 200 OK\r\n.*Connection: close\r\n.*late/s);
  await drained;
  await server.close();
});
