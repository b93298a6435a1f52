/** Answers that are much longer than the buffers of a socket, through the real server. */

import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { text } from "node:stream/consumers";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { nextTurn } from "../../../../src/base/async/next-turn.js";
import { newMessage } from "../../../../src/base/protobuf/new-message.js";
import { PutRequest, PutResponse, RangeRequest } from "../../../../src/gen/etcdserver.js";
import { generatedCodec } from "../../../../src/http2/grpc/generated-codec.js";
import { GrpcService } from "../../../../src/http2/grpc/grpc-service.js";
import { type ErrorMapper, type RpcMethod, RpcStatus, StatusCode } from "../../../../src/http2/rpc.js";
import type { HttpResponse } from "../../../../src/http2/server/server-contract.js";
import { createGateway } from "../../../../src/net/api/json/gateway.js";
import { TextSender } from "../../../../src/net/api/json/text-sender.js";
import { httpChunks, jsonLines, openPost, postJson } from "../../../support/clients/http-post.js";
import { TestWebSocket } from "../../../support/clients/web-socket.js";
import { testMemory } from "../../../support/fakes/test-memory.js";
import { serviceOptions, startServer, type TestServer } from "../../../support/network/grpc-server.js";
import { everyJsonPath } from "../every-method.js";

const pairCount = 20;
const value = Buffer.alloc(1_000_000, "0123456789");
/** A pair in an encoded range answer. */
const pair = Buffer.concat([Buffer.from([0x12, 0xc4, 0x84, 0x3d, 0x2a, 0xc0, 0x84, 0x3d]), value]);
const answer: readonly Uint8Array[] = Array(pairCount).fill(pair);
/** Of all answers, in one turn of the event loop, bytes. Their JSON gets 2 ms. */
const answerPartMax = (pairCount * value.length) / 4;
const answerText = `{"kvs":[${Array(pairCount)
  .fill(`{"value":"${value.toString("base64")}"}`)
  .join()}]}`;

/** Bytes that were read of all answers. */
let bytesRead = 0;
pair.subarray = (start = 0, end = pair.length) => {
  bytesRead += end - start;
  return Buffer.prototype.subarray.call(pair, start, end);
};

const methods: readonly RpcMethod[] = [
  {
    kind: "unary",
    path: "/etcdserverpb.KV/Range",
    decode: (bytes: Uint8Array) => RangeRequest.decode(bytes),
    encode: (parts: readonly Uint8Array[]) => parts,
    handle: async ({ keysOnly }: RangeRequest) =>
      keysOnly ? [...answer.slice(1), pair.subarray(0, value.length / 2)] : answer,
  },
  {
    kind: "unary",
    path: "/etcdserverpb.KV/Put",
    ...generatedCodec(PutRequest, PutResponse),
    handle: async () => newMessage(PutResponse),
  },
  {
    kind: "bidi",
    path: "/etcdserverpb.Watch/Watch",
    decode: (bytes: Uint8Array) => bytes,
    encode: (parts: Uint8Array | readonly Uint8Array[]) => parts,
    // Does not wait for its client between the answers, which are events, and two others in the same memory.
    handle: (requests, _call, sink) =>
      requests.takeEach({
        take: () => {
          sink.write([Buffer.from([0x5a, 0xc8, 0x84, 0x3d]), pair]);
          const small = Uint8Array.of(0x10, 1);
          sink.write(small);
          small[1] = 2;
          expect(sink.write(small)).toBe(false);
          throw new RpcStatus(StatusCode.Unavailable, "etcdserver: no leader");
        },
      }),
  },
];

let server: TestServer;
let url: string;
const errors: unknown[] = [];

beforeEach(async () => {
  const mapError: ErrorMapper = (error) => {
    errors.push(error);
    return new RpcStatus(StatusCode.Internal, "");
  };
  const service = new GrpcService({ ...serviceOptions, methods, mapError }, undefined);
  const gateway = createGateway(everyJsonPath, service, {
    pool: testMemory.pool,
    requestTimeoutMs: 100,
    refusedName() {},
  });
  server = await startServer({ http: gateway });
  url = `http://127.0.0.1:${server.port}/v3`;
  // The first request loads the descriptors.
  await postJson(`${url}/kv/put`, {});
  bytesRead = 0;
});
afterEach(() => server.close());

async function overHttp2(): Promise<string> {
  const session = connectHttp2(`http://127.0.0.1:${server.port}`);
  const stream = session.request({ ":method": "POST", ":path": "/v3/kv/range" });
  stream.end("{}");
  const body = await text(stream);
  session.close();
  return body;
}

async function throughWebSocket(): Promise<string> {
  const socket = await TestWebSocket.open(`${url}/kv/range`);
  socket.send("{}");
  const { value: message } = await socket.messages().next();
  socket.socket.destroy();
  return message!.text;
}

const ways: Readonly<Record<string, () => Promise<string>>> = {
  "HTTP/1.1": async () => text(await openPost(`${url}/kv/range`, "{}")),
  "HTTP/2": overHttp2,
  "a WebSocket, as one message": throughWebSocket,
};

/** Runs `task`, and returns how many bytes were read at most in one turn of the event loop. */
async function mostInOneTurn(task: () => Promise<unknown>): Promise<number> {
  let isOver = false;
  let most = 0;
  const over = task().finally(() => {
    isOver = true;
  });
  while (!isOver) {
    const before = bytesRead;
    await nextTurn();
    most = Math.max(most, bytesRead - before);
  }
  await over;
  return most;
}

describe("an answer of many megabytes", () => {
  test.each(Object.keys(ways))("arrives over %s, in small steps", async (way) => {
    let body = "";
    const most = await mostInOneTurn(async () => {
      body = await ways[way]!();
    });
    expect(body === answerText).toBe(true);
    expect(most).toBeLessThan(answerPartMax);
  });

  test("takes no longer steps when many clients want it at once", async () => {
    const read = async (): Promise<void> => {
      const response = await openPost(`${url}/kv/range`, "{}");
      await once(response.resume(), "end");
    };
    expect(await mostInOneTurn(() => Promise.all(Array.from({ length: 4 }, read)))).toBeLessThan(
      answerPartMax,
    );
  });

  test("is not made for a client that does not read, or has gone", async () => {
    const response = await openPost(`${url}/kv/range`, "{}");
    const untilStopped = async (): Promise<number> => {
      // Each request takes several turns of the event loop.
      for (let before = -1; before !== bytesRead;) {
        before = bytesRead;
        for (let count = 0; count < 10; count++) await postJson(`${url}/kv/put`, {});
      }
      return bytesRead;
    };
    const stoppedAt = await untilStopped();
    expect(stoppedAt).toBeLessThan((pairCount * value.length) / 2);
    response.on("error", () => {});
    response.destroy();
    expect(await untilStopped()).toBeLessThan(stoppedAt + value.length);
  });

  test("does not lose its place in a stream", async () => {
    const lines = await Array.fromAsync(jsonLines(await openPost(`${url}/watch`, "{}")));
    expect(lines).toEqual([
      { result: { events: [{ kv: { value: value.toString("base64") } }] } },
      { result: { watch_id: "1" } },
      { result: { watch_id: "2" } },
      { error: { code: StatusCode.Unavailable, message: "etcdserver: no leader" } },
    ]);
  });

  test("leaves as one chunk of HTTP/1.1 in a stream, because some clients take a chunk for an answer", async () => {
    const lengths: number[] = [];
    for await (const chunk of httpChunks(`${url}/watch`, "{}")) {
      lengths.push(chunk.length);
      JSON.parse(chunk);
    }
    expect(lengths).toHaveLength(4);
    expect(lengths[0]).toBeGreaterThan(1_333_333);
  });

  test("has a chunk of its own also beside short answers of the same turn", async () => {
    const written: string[] = [];
    let chunk = "";
    const flush = (): void => {
      if (chunk !== "") written.push(chunk);
      chunk = "";
    };
    // As the responses of node:http since Node.js 24.
    const response = {
      writableCorked: 0,
      write(text: string) {
        response.writableCorked = 1;
        chunk += text;
        return true;
      },
      writableLength: 0,
      on: () => response,
      uncork() {
        response.writableCorked = 0;
        flush();
      },
    };
    const sender = new TextSender(response as unknown as HttpResponse, () => {});
    for (const text of ["a", "b"]) sender.send({ isOver: true, heldBytes: 0, next: () => text, end() {} });
    flush();
    expect(written).toEqual(["a", "b"]);
  });

  test("ends early if its last pair is damaged, so that nobody takes it for complete", async () => {
    const body = await text(await openPost(`${url}/kv/range`, '{"keys_only":true}'));
    expect(answerText.startsWith(body) && body.length > answerText.length / 2).toBe(true);
    expect(errors).toEqual([expect.objectContaining({ message: "an encoded answer is complete" })]);
    expect((await postJson(`${url}/kv/put`, {})).status).toBe(200);
  });
});
