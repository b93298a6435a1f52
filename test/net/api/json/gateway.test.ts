import { EventEmitter, once } from "node:events";
import { createServer, type IncomingMessage, type Server } from "node:http";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { afterEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { Later } from "../../../../src/base/async/later.js";
import { nextTurn } from "../../../../src/base/async/next-turn.js";
import { sharedIntervalMs } from "../../../../src/base/async/shared-interval.js";
import { MetricRegistry } from "../../../../src/base/etcd/metrics.js";
import { newMessage } from "../../../../src/base/protobuf/new-message.js";
import {
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  PutRequest,
  PutResponse,
} from "../../../../src/gen/etcdserver.js";
import { generatedCodec } from "../../../../src/http2/grpc/generated-codec.js";
import { GrpcService } from "../../../../src/http2/grpc/grpc-service.js";
import {
  type CallContext,
  type RequestStream,
  type RpcMethod,
  RpcStatus,
  StatusCode,
} from "../../../../src/http2/rpc.js";
import type { ServedCall } from "../../../../src/http2/served-call.js";
import { processLoop } from "../../../../src/loop/process-loop.js";
import { createGateway } from "../../../../src/net/api/json/gateway.js";
import { messagesOf } from "../../../../src/net/api/json/messages.js";
import { jsonLines, openPost, postJson } from "../../../support/clients/http-post.js";
import { testMemory } from "../../../support/fakes/test-memory.js";
import { listenOnLoopback } from "../../../support/network/ports.js";
import { everyJsonPath } from "../every-method.js";

const receiveBytesMax = 100;
const registry = new MetricRegistry();
let server: Server | undefined;

afterEach(() => {
  server?.closeAllConnections();
  server?.close();
  server = undefined;
});

async function serve(...methods: readonly RpcMethod[]): Promise<string> {
  const mapError = (error: unknown): RpcStatus => new RpcStatus(StatusCode.Internal, String(error));
  const service = new GrpcService({ methods, mapError, receiveBytesMax }, { registry, withDurations: true });
  const gateway = createGateway(everyJsonPath, service, {
    pool: testMemory.pool,
    requestTimeoutMs: 100,
    refusedName() {},
  });
  const opened = createServer(gateway);
  server = opened;
  const port = await listenOnLoopback(opened);
  return `http://127.0.0.1:${port}/v3`;
}

function put(handle: (request: PutRequest, call: CallContext) => Promise<PutResponse>): RpcMethod {
  return { kind: "unary", path: "/etcdserverpb.KV/Put", ...generatedCodec(PutRequest, PutResponse), handle };
}

const putNothing = put(async () => newMessage(PutResponse));

/** Answers each request with its id, and fails at the id 13. */
const keepAlive: RpcMethod = {
  kind: "bidi",
  path: "/etcdserverpb.Lease/LeaseKeepAlive",
  ...generatedCodec(LeaseKeepAliveRequest, LeaseKeepAliveResponse),
  handle: (requests: RequestStream<LeaseKeepAliveRequest>, _call, sink) =>
    requests.takeEach({
      take: ({ ID }) => {
        if (ID === 13n) throw new RpcStatus(StatusCode.Unavailable, "etcdserver: no leader");
        return void sink.write(newMessage(LeaseKeepAliveResponse, { ID }));
      },
    }),
};

async function linesOf(response: IncomingMessage): Promise<readonly unknown[]> {
  return Array.fromAsync(jsonLines(response));
}

describe("gateway", () => {
  test("every path leads to a method of the schema", () => {
    expect(everyJsonPath.size).toBeGreaterThan(50);
    for (const rpcPath of everyJsonPath.values()) expect(() => messagesOf(rpcPath)).not.toThrow();
  });

  test("after a freeze, a call whose client has left is cancelled before it begins", async () => {
    const calls = new EventEmitter();
    const url = await serve(
      put(async (_request, { cancelled }) => {
        calls.emit("begun", cancelled);
        return newMessage(PutResponse);
      }),
    );
    // The first call loads the conversion.
    await postJson(`${url}/kv/put`, {});
    onTestFinished(processLoop.samples.watch());
    using _now = vi.spyOn(performance, "now").mockReturnValue(performance.now() + 3 * sharedIntervalMs);
    const socket = connect(Number(new URL(url).port), "127.0.0.1").resume();
    socket.write("POST /v3/kv/put HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n{}");
    // Only a reader may start the body, so this listens without the method that would.
    server!.once("request", (request) =>
      EventEmitter.prototype.on.call(request, "data", () => socket.destroy()),
    );
    expect(await once(calls, "begun")).toEqual([true]);
  });

  test("unknown paths, other verbs than POST, and methods that are not served get an error", async () => {
    const url = await serve(putNothing);
    expect(await postJson(`${url}/kv/nothing`, {})).toEqual({
      status: 404,
      body: { code: StatusCode.NotFound, message: "Not Found" },
    });
    const got = await fetch(`${url}/kv/put`);
    expect([got.status, await got.json()]).toEqual([501, { code: 12, message: "Method Not Allowed" }]);
    expect(await postJson(`${url}/kv/range`, {})).toEqual({
      status: 501,
      body: { code: 12, message: "unknown method Range for service etcdserverpb.KV" },
    });
    expect((await postJson(`${url}/kv/put?pretty=true`, {})).status).toBe(200);
    expect((await postJson(`${url}/kv%2Fput`, {})).status).toBe(200);
  });

  test("a call that overload refuses ends with etcd's timeout, and one above a rate limit with 429", async () => {
    const rateLimit = "quorate: the limit of 5 requests a second is reached";
    const texts = ["etcdserver: too many requests", rateLimit];
    const url = await serve(
      put(() => Promise.reject(new RpcStatus(StatusCode.ResourceExhausted, texts.shift()!))),
    );
    const startedMs = performance.now();
    expect(await postJson(`${url}/kv/put`, {})).toEqual({
      status: 503,
      body: { code: StatusCode.Unavailable, message: "etcdserver: request timed out" },
    });
    expect(performance.now() - startedMs).toBeGreaterThan(90);
    expect(await postJson(`${url}/kv/put`, {})).toMatchObject({ status: 429, body: { message: rateLimit } });
  });

  test("a call that overload refuses gives up its reservation at once, and its earlier wait counts", async () => {
    const endReservation = vi.fn();
    const refusing = new Later<void>();
    const url = await serve(
      put(async (_request, call) => {
        (call as unknown as ServedCall).reserve(1, { reserve() {}, endReservation } as never);
        // The member's whole timeout.
        await sleep(110);
        refusing.resolve();
        throw new RpcStatus(StatusCode.ResourceExhausted, "etcdserver: too many requests");
      }),
    );
    const [arrived, answer] = [once(server!, "request"), postJson(`${url}/kv/put`, {})];
    const [, response] = await arrived;
    await refusing;
    await nextTurn();
    expect(endReservation).toHaveBeenCalled();
    // Timers fire in the order of their times, also on an overloaded host.
    await sleep(10);
    expect(response.writableEnded).toBe(true);
    expect((await answer).status).toBe(503);
  });

  test("a method gets the metadata, the deadline and the address of its client", async () => {
    const seen: unknown[] = [];
    const url = await serve(
      put(async (_request, call) => {
        for (const key of ["hasleader", "authorization", "host"]) seen.push(call.metadata(key));
        seen.push(call.timeoutMs, call.peer);
        return newMessage(PutResponse);
      }),
    );
    await postJson(
      `${url}/kv/put`,
      {},
      {
        headers: { "Grpc-Metadata-HasLeader": "true", Authorization: "token", "Grpc-Timeout": "5S" },
      },
    );
    expect(seen).toEqual(["true", "token", undefined, 5_000, expect.stringMatching(/^127\.0\.0\.1:\d+$/)]);
  });

  test("a member can end a call, and its method is cancelled", async () => {
    const cancelled: boolean[] = [];
    const url = await serve(
      put((_request, call) => {
        call.onCancel(() => cancelled.push(call.cancelled));
        call.abort(new RpcStatus(StatusCode.Unavailable, "no leader"));
        return new Promise(() => undefined);
      }),
    );
    expect(await postJson(`${url}/kv/put`, {})).toEqual({
      status: 503,
      body: { code: StatusCode.Unavailable, message: "no leader" },
    });
    expect(cancelled).toEqual([true]);
  });

  test("a call ends at its deadline, and its method is cancelled", async () => {
    const events = new EventEmitter();
    const cancelled = once(events, "cancelled");
    const url = await serve(
      put((_request, call) => {
        call.onCancel(() => events.emit("cancelled"));
        return new Promise(() => undefined);
      }),
    );
    expect(await postJson(`${url}/kv/put`, {}, { headers: { "Grpc-Timeout": "20m" } })).toEqual({
      status: 504,
      body: { code: StatusCode.DeadlineExceeded, message: "context deadline exceeded" },
    });
    await cancelled;
    expect(await postJson(`${url}/kv/put`, {}, { headers: { "Grpc-Timeout": "soon" } })).toEqual({
      status: 400,
      body: { code: StatusCode.InvalidArgument, message: "invalid grpc-timeout: soon" },
    });
  });

  test("a client that goes away cancels its call", async () => {
    const events = new EventEmitter();
    const called = once(events, "called");
    const cancelled = once(events, "cancelled");
    const url = await serve(
      put((_request, call) => {
        call.onCancel(() => events.emit("cancelled"));
        events.emit("called");
        return new Promise(() => undefined);
      }),
    );
    const leaving = new AbortController();
    const asked = openPost(`${url}/kv/put`, "{}", { signal: leaving.signal });
    await called;
    leaving.abort();
    await expect(asked).rejects.toThrow(/abort/);
    await cancelled;
  });

  test("an integer of 64 bits keeps all its digits, even if it is sent as a JSON number", async () => {
    const url = await serve(keepAlive);
    const ids = ["1207229435663159885", "9223372036854775807", "-9223372036854775808"];
    const asked = await openPost(
      `${url}/lease/keepalive`,
      ids.map((id) => `{"x":"\\"${id}","ID":${id}}`).join(""),
    );
    expect(await linesOf(asked)).toEqual(ids.map((ID) => ({ result: { ID } })));
  });

  test("a message that is too large is refused with gRPC's error text", async () => {
    const url = await serve(putNothing);
    const value = Buffer.alloc(receiveBytesMax).toString("base64");
    const text = `grpc: received message larger than max (${receiveBytesMax + 2} vs. ${receiveBytesMax})`;
    expect(await postJson(`${url}/kv/put`, { value })).toEqual({
      status: 429,
      body: { code: StatusCode.ResourceExhausted, message: text },
    });
  });

  test("an error ends a stream: as a line if there were answers, else also with an HTTP error status", async () => {
    const url = await serve(keepAlive);
    const error = { error: { code: 14, message: "etcdserver: no leader" } };
    const late = await openPost(`${url}/lease/keepalive`, '{"ID":"1"}{"ID":"13"}{"ID":"2"}');
    expect([late.statusCode, await linesOf(late)]).toEqual([200, [{ result: { ID: "1" } }, error]]);
    const early = await openPost(`${url}/lease/keepalive`, '{"ID":"13"}');
    expect([early.statusCode, await linesOf(early)]).toEqual([503, [error]]);
    const malformed = await openPost(`${url}/lease/keepalive`, '{"ID":"1"}{"ID":"x"}');
    expect(await linesOf(malformed)).toEqual([
      { result: { ID: "1" } },
      { error: { code: StatusCode.InvalidArgument, message: expect.stringContaining("ID") } },
    ]);
  });

  test("the unread rest of a body does not block the next request on the connection", async () => {
    const { port } = new URL(await serve(putNothing));
    const socket = connect(Number(port), "127.0.0.1");
    const body = `{}${" ".repeat(500_000)}`;
    const request = `POST /v3/kv/put HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
    let answers = "";
    await new Promise<void>((resolve, reject) => {
      socket.on("error", reject);
      socket.on("data", (bytes) => {
        answers += bytes.toString("latin1");
        if (answers.split("HTTP/1.1 200 OK").length === 4) resolve();
      });
      for (let times = 0; times < 3; times++) socket.write(request);
    });
    socket.destroy();
  });

  test("calls through the gateway are counted like gRPC calls", async () => {
    const url = await serve(putNothing);
    const line = /^grpc_server_handled_total\{.*"OK".*"Put".*\} (\d+)$/m;
    const counted = (): string | undefined => line.exec(registry.text())?.[1];
    const before = Number(counted() ?? 0);
    await postJson(`${url}/kv/put`, {});
    expect(Number(counted())).toBe(before + 1);
    expect(registry.text()).toMatch(/^grpc_server_handling_seconds_count\{.*"Put".*\} [1-9]/m);
  });
});
