/** The gRPC client with our server and with that of @grpc/grpc-js. The links between members depend on it. */
import { randomBytes } from "node:crypto";
import { createServer } from "node:net";
import { promisify } from "node:util";
import {
  Server,
  ServerCredentials,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type sendUnaryData,
} from "@grpc/grpc-js";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { type CallEvents, connectGrpc, type GrpcChannelSettings } from "../../src/http2/client/client.js";
import { http2Limits } from "../../src/http2/limits.js";
import { type RpcStatus, StatusCode } from "../../src/http2/rpc.js";
import { makeCertificates } from "../support/certificates/certificates.js";
import { deferred } from "../support/cleanup.js";
import {
  bidi,
  commonMethods,
  RawPeer,
  startServer,
  staticTls,
  type TestServer,
} from "../support/network/grpc-server.js";
import { listenOnLoopback } from "../support/network/ports.js";
import { forEachTest } from "../support/vitest/fixtures.js";

const channelOptions: GrpcChannelSettings & { readonly host: string } = {
  host: "127.0.0.1",
  tls: undefined,
  receiveBytesMax: 8 * 1024 * 1024,
  connectTimeoutMs: 60_000,
  keepaliveIntervalMs: 60_000,
  keepaliveTimeoutMs: 10_000,
};
const noMetadata = { timeoutMs: undefined, metadata: {} };

/** Collects the events of a call. */
function collector(onMessage: (bytes: Uint8Array) => void = () => {}) {
  const messages: Buffer[] = [];
  let drained = (): void => {};
  const { promise: end, resolve: ended } = Promise.withResolvers<RpcStatus>();
  const events: CallEvents = {
    onMessage: (bytes) => {
      messages.push(Buffer.from(bytes));
      onMessage(bytes);
    },
    onDrain: () => drained(),
    onEnd: ended,
  };
  const drain = (): Promise<void> =>
    new Promise((resolve) => {
      drained = resolve;
    });
  return { messages, events, end, drain };
}

async function grpcJsServer(): Promise<{ port: number; close: () => Promise<void> }> {
  const same = (bytes: Buffer): Buffer => bytes;
  const definition = {
    requestSerialize: same,
    requestDeserialize: same,
    responseSerialize: same,
    responseDeserialize: same,
  };
  const server = new Server({ "grpc.max_receive_message_length": -1 });
  server.addService(
    {
      Echo: { path: "/test.Test/Echo", requestStream: false, responseStream: false, ...definition },
      Fail: { path: "/test.Test/Fail", requestStream: false, responseStream: false, ...definition },
      Never: { path: "/test.Test/Never", requestStream: false, responseStream: false, ...definition },
      EchoStream: { path: "/test.Test/EchoStream", requestStream: true, responseStream: true, ...definition },
    },
    {
      Echo: (call: ServerUnaryCall<Buffer, Buffer>, done: sendUnaryData<Buffer>) => done(null, call.request),
      Fail: (_call: ServerUnaryCall<Buffer, Buffer>, done: sendUnaryData<Buffer>) =>
        done({ code: StatusCode.OutOfRange, details: "100 % of ½ is gone\n" }),
      Never: () => {},
      EchoStream: (call: ServerDuplexStream<Buffer, Buffer>) => {
        call.on("data", (bytes: Buffer) => call.write(bytes));
        call.on("end", () => call.end());
      },
    },
  );
  const port = await promisify(server.bindAsync).call(
    server,
    "127.0.0.1:0",
    ServerCredentials.createInsecure(),
  );
  return { port, close: async () => server.forceShutdown() };
}

describe.each([
  [
    "our server",
    async (): Promise<{ port: number; close: () => Promise<void> }> =>
      startServer({ receiveBytesMax: 8 * 1024 * 1024 }),
  ],
  ["the server of grpc-js", grpcJsServer],
])("against %s", (_name, start) => {
  let server: { port: number; close: () => Promise<void> };
  beforeAll(async () => {
    server = await start();
  });
  afterAll(() => server.close());
  const channel = forEachTest(() => connectGrpc({ ...channelOptions, port: server.port }), "close");

  test("a call that is cancelled while it waits behind a large one harms no other call", async () => {
    const large = randomBytes(100_000);
    const before = channel.unary("/test.Test/Echo", large, noMetadata);
    channel.openStream("/test.Test/Never", {}, collector().events).cancel();
    const after = channel.unary("/test.Test/Echo", large, noMetadata);
    for (const echo of await Promise.all([before, after])) expect(large.equals(echo)).toBe(true);
  });

  test("unary calls: many concurrent ones, and large ones", async () => {
    const bodies = Array.from({ length: 100 }, (_, i) => randomBytes(i * 10));
    bodies.push(randomBytes(3 * 1024 * 1024));
    const answers = await Promise.all(
      bodies.map((body) => channel.unary("/test.Test/Echo", body, noMetadata)),
    );
    for (const [i, answer] of answers.entries()) expect(bodies[i]!.equals(answer)).toBe(true);
  });

  test("an error arrives with its code and text", async () => {
    const call = channel.unary("/test.Test/Fail", Buffer.alloc(0), noMetadata);
    await expect(call).rejects.toMatchObject({
      code: StatusCode.OutOfRange,
      message: "100 % of ½ is gone\n",
    });
  });

  test("a deadline ends the call", async () => {
    const call = channel.unary("/test.Test/Never", Buffer.alloc(0), { timeoutMs: 50, metadata: {} });
    await expect(call).rejects.toMatchObject({ code: StatusCode.DeadlineExceeded });
  });

  test("a stream carries 50 MB in both directions, and waits while the other side is slow", async () => {
    const { messages, events, end, drain } = collector();
    const stream = channel.openStream("/test.Test/EchoStream", {}, events);
    const chunk = randomBytes(256 * 1024);
    let waits = 0;
    for (let i = 0; i < 200; i++) {
      if (!stream.write([chunk.subarray(0, 100), chunk.subarray(100)])) {
        waits++;
        await drain();
      }
    }
    stream.end();
    expect((await end).code).toBe(StatusCode.Ok);
    expect(messages).toHaveLength(200);
    expect(messages.every((message) => message.equals(chunk))).toBe(true);
    expect(waits).toBeGreaterThan(0);
  });

  test("a paused stream gets no more than its window holds, until it resumes; others continue", async () => {
    const { messages, events, end } = collector();
    const stream = channel.openStream("/test.Test/EchoStream", {}, events);
    stream.pause();
    const chunk = randomBytes(256 * 1024);
    for (let i = 0; i < 20; i++) stream.write(chunk);
    stream.end();
    // Each answer is as large as all that the stream may still get.
    const body = randomBytes(1024 * 1024);
    for (let i = 0; i < 5; i++) await channel.unary("/test.Test/Echo", body, noMetadata);
    expect(messages.length).toBeLessThanOrEqual(4);
    stream.resume();
    expect((await end).code).toBe(StatusCode.Ok);
    expect(messages).toHaveLength(20);
  });

  test("a cancelled stream ends once, and the others continue", async () => {
    const { events, end } = collector();
    const stream = channel.openStream("/test.Test/EchoStream", {}, events);
    stream.write(Buffer.from("x"));
    stream.cancel();
    expect((await end).code).toBe(StatusCode.Canceled);
    expect(stream.write(Buffer.from("y"))).toBe(false);
    expect(await channel.unary("/test.Test/Echo", Buffer.from("z"), noMetadata)).toEqual(Buffer.from("z"));
  });

  test("calls after close are Unavailable", async () => {
    const { events, end } = collector();
    channel.openStream("/test.Test/EchoStream", {}, events);
    channel.close();
    expect((await end).code).toBe(StatusCode.Unavailable);
    const late = channel.unary("/test.Test/Echo", Buffer.alloc(0), noMetadata);
    const message = "the channel was closed";
    await expect(late).rejects.toMatchObject({ code: StatusCode.Unavailable, message });
  });
});

describe("links that break", () => {
  test("a refused connection rejects with the socket's error", async () => {
    const probe = createServer();
    const port = await listenOnLoopback(probe);
    await new Promise((resolve) => probe.close(resolve));
    await expect(connectGrpc({ ...channelOptions, port })).rejects.toMatchObject({ code: "ECONNREFUSED" });
  });

  test("keep-alive detects a server that has become silent", async () => {
    const settings = Buffer.of(0, 0, 0, 4, 0, 0, 0, 0, 0);
    const silent = createServer((socket) => socket.resume().write(settings));
    const port = await listenOnLoopback(silent);
    const channel = await connectGrpc({
      ...channelOptions,
      port,
      keepaliveIntervalMs: 50,
      keepaliveTimeoutMs: 50,
    });
    await expect.poll(() => channel.closed).toBe(true);
    const late = channel.unary("/test.Test/Echo", Buffer.alloc(0), noMetadata);
    await expect(late).rejects.toThrow("keepalive ping failed");
    silent.close();
  });

  test("a stopping server sends GOAWAY and ends streams; running unary calls finish", async () => {
    let release = (): void => {};
    const server = await startServer({
      methods: [
        ...commonMethods,
        {
          kind: "unary",
          path: "/test.Test/Wait",
          decode: (bytes: Uint8Array) => bytes,
          encode: (bytes: Uint8Array) => bytes,
          handle: (request: Uint8Array) =>
            new Promise<Uint8Array>((resolve) => {
              release = () => resolve(request);
            }),
        },
      ],
    });
    const channel = await connectGrpc({ ...channelOptions, port: server.port });
    const { events, end } = collector();
    channel.openStream("/test.Test/EchoStream", {}, events);
    const call = channel.unary("/test.Test/Wait", Buffer.from("in hand"), noMetadata);
    await channel.unary("/test.Test/Echo", Buffer.alloc(0), noMetadata);
    const closed = server.server.close({ graceMs: 5000 });
    expect((await end).code).toBe(StatusCode.Unavailable);
    await expect.poll(() => channel.closed).toBe(true);
    release();
    expect(await call).toEqual(Buffer.from("in hand"));
    await closed;
    expect(server.server.connectionCount).toBe(0);
  });
});

test("a large call that is cancelled after it was sent frees its stream at the server", async () => {
  await using server = await startServer({ concurrentStreamsMax: 1 });
  const channel = await connectGrpc({ ...channelOptions, port: server.port });
  const { events, end } = collector(() => call.cancel());
  const call = channel.openStream("/test.Test/EchoStream", {}, events);
  call.write(randomBytes(100_000));
  await end;
  expect(await channel.unary("/test.Test/Echo", Buffer.from("next"), noMetadata)).toHaveLength(4);
  channel.close();
});

test("links under TLS", async () => {
  const { ca, server: pair } = makeCertificates();
  await using server = await startServer({
    tls: { ...pair, requestCert: false, ...staticTls },
  });
  await expect(connectGrpc({ ...channelOptions, port: server.port, tls: {} })).rejects.toThrow();
  const channel = await connectGrpc({ ...channelOptions, port: server.port, tls: { ca } });
  const body = randomBytes(1_000_000);
  expect(body.equals(await channel.unary("/test.Test/Echo", body, noMetadata))).toBe(true);
  channel.close();
});

describe("the life of a server's connections", () => {
  let server: TestServer;
  afterEach(() => server.close());

  test("a silent connection gets a ping, and is closed if no answer comes", async () => {
    server = await startServer({ keepaliveIntervalMs: 60, keepaliveTimeoutMs: 60 });
    const peer = await RawPeer.open(server.port);
    await peer.frame(({ type, flags }) => type === 0x6 && flags === 0);
    await peer.whenClosed();
  });

  test("a stopping server sends GOAWAY in two steps", async () => {
    server = await startServer();
    const peer = await RawPeer.open(server.port);
    await peer.frame(({ type }) => type === 0x4);
    const closed = server.server.close({ graceMs: 300 });
    const first = await peer.frame(({ type }) => type === 0x7);
    expect(first.payload.readUInt32BE(0)).toBe(0x7fff_ffff);
    const ping = await peer.frame(({ type, flags }) => type === 0x6 && flags === 0);
    peer.send(Buffer.concat([Buffer.of(0, 0, 8, 6, 1, 0, 0, 0, 0), ping.payload]));
    const last = await peer.frame((one) => one.type === 0x7 && one !== first);
    expect(last.payload.readUInt32BE(0)).toBe(0);
    await peer.whenClosed();
    await closed;
  });

  test("ten thousand streams on ten connections stay open and still answer", async () => {
    server = await startServer({
      methods: [
        bidi("EchoStream", (requests, _call, sink) =>
          requests.takeEach({ take: (request) => void sink.write(request) }),
        ),
      ],
    });
    const channels = await Promise.all(
      Array.from({ length: 10 }, () => connectGrpc({ ...channelOptions, port: server.port })),
    );
    const streams = channels.flatMap((channel) =>
      Array.from({ length: 1000 }, () => {
        let next: (bytes: Uint8Array) => void = () => {};
        const stream = channel.openStream(
          "/test.Test/EchoStream",
          {},
          {
            onMessage: (bytes) => next(bytes),
            onDrain: () => {},
            onEnd: () => {},
          },
        );
        const ask = (text: string): Promise<string> =>
          new Promise((resolve) => {
            next = (bytes) => resolve(Buffer.from(bytes).toString());
            stream.write(Buffer.from(text));
          });
        return ask;
      }),
    );
    for (let round = 0; round < 3; round++) {
      const answers = await Promise.all(streams.map((ask, i) => ask(`${round} ${i}`)));
      expect(answers).toEqual(streams.map((_, i) => `${round} ${i}`));
    }
    for (const channel of channels) channel.close();
  });
});

test("thousands of answers to calls that have timed out do not close the connection", async () => {
  await using server = await startServer({ methods: commonMethods, concurrentStreamsMax: 2 ** 16 });
  const channel = await connectGrpc({ ...channelOptions, port: server.port });
  await using _channel = deferred(() => channel.close());
  for (let at = 0; at < 2 * http2Limits.streamResetsBurst; at++) {
    const call = channel.openStream("/test.Test/Echo", { "grpc-timeout": "1H" }, collector().events);
    call.write(Buffer.of(1));
    call.end();
    call.cancel();
  }
  expect([...(await channel.unary("/test.Test/Echo", Buffer.of(2), noMetadata))]).toEqual([2]);
});
