/** How the gRPC client gets a connection and a stream. If these fail, one dead address or a busy server keeps programs out. */
import "../support/vitest/own-modules.js";
import { createServer, type Server } from "node:net";
import { afterEach, expect, test, vi } from "vitest";
import { connectGrpc, type GrpcChannel, type GrpcChannelOptions } from "../../src/http2/client/client.js";
import { HandshakeError } from "../../src/http2/client/client-connect.js";
import { RefusedStatus, StatusCode } from "../../src/http2/rpc.js";
import { startServer } from "../support/network/grpc-server.js";
import { forEachTest } from "../support/vitest/fixtures.js";

const [first, second] = ["127.0.0.2", "127.0.0.1"];
vi.mock("node:dns/promises", async (original) => ({
  ...(await original<object>()),
  lookup: async () => [first, second].map((address) => ({ address, family: 4 })),
}));

let channel: GrpcChannel | undefined;
const server = forEachTest(() => startServer({ concurrentStreamsMax: 2 }), "close");
afterEach(() => {
  channel?.close();
});

async function open(options: Partial<GrpcChannelOptions> = {}): Promise<GrpcChannel> {
  channel = await connectGrpc({
    ...{ host: second, port: server.port, tls: undefined, receiveBytesMax: 1 << 20 },
    ...{ connectTimeoutMs: 60_000, keepaliveIntervalMs: 60_000, keepaliveTimeoutMs: 60_000 },
    ...options,
  } as GrpcChannelOptions);
  return channel;
}

async function closing(host: string, port: number, answer: string): Promise<Server> {
  const listener = createServer((socket) => socket.end(answer));
  await new Promise<void>((resolve) => listener.listen(port, host, resolve));
  return listener;
}

test("an address whose server takes connections and closes them does not keep the client from the next one", async () => {
  const broken = await closing(first, server.port, "");
  await open({ host: "name" });
  const answer = await channel!.unary("/test.Test/Echo", Buffer.from("x"), {
    timeoutMs: undefined,
    metadata: {},
  });
  expect(String(answer)).toBe("x");
  broken.close();
});

test.each([
  ["", "the connection was lost"],
  ["HTTP/1.1 400 Bad Request\r\n\r\n", "the server does not speak HTTP/2"],
])("a server that answers %j is refused with the reason", async (answer, reason) => {
  const other = await closing(first, server.port, answer);
  const failure = await open({ host: first }).catch((error: unknown) => error);
  expect(failure).toBeInstanceOf(HandshakeError);
  expect(failure).toMatchObject({ message: expect.stringContaining(reason) });
  other.close();
});

test("calls wait while the server allows no more streams, in their order, and can end meanwhile", async () => {
  await open();
  const ended: string[] = [];
  const stream = (name: string): ReturnType<GrpcChannel["openStream"]> =>
    channel!.openStream(
      "/test.Test/EchoStream",
      {},
      { onMessage: () => {}, onDrain: () => {}, onEnd: () => ended.push(name) },
    );
  const echo = (text: string, timeoutMs?: number): Promise<Uint8Array> =>
    channel!.unary("/test.Test/Echo", Buffer.from(text), { timeoutMs, metadata: {} });
  const [one, two] = [stream("one"), stream("two")];
  const waiting = ["a", "b"].map((text) => echo(text).then(() => ended.push(text)));
  await expect(echo("late", 50)).rejects.toMatchObject({ code: StatusCode.DeadlineExceeded });
  expect(ended).toEqual([]);
  one.end();
  await Promise.all(waiting);
  expect(ended).toEqual(["one", "a", "b"]);
  // A call that never began had no effect.
  stream("three");
  const refused = echo("c").catch((error: unknown) => error);
  channel!.close();
  expect(await refused).toBeInstanceOf(RefusedStatus);
  two.cancel();
});
