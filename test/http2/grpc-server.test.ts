/** The server with the real @grpc/grpc-js client. If these fail, existing etcd clients fail. */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:http2";
import { setTimeout as delay } from "node:timers/promises";
import { compressionAlgorithms, Metadata, status } from "@grpc/grpc-js";
import { describe, expect, test } from "vitest";
import { AssertionError } from "../../src/base/assert.js";
import { LongMessage } from "../../src/base/protobuf/long-message.js";
import { ProtoError } from "../../src/base/protobuf/protowire.js";
import { type CallContext, type RpcMethod, RpcStatus, StatusCode } from "../../src/http2/rpc.js";
import {
  bidi,
  commonMethods,
  message,
  serverStream,
  startServer,
  unary,
} from "../support/network/grpc-server.js";
import { forAllTests } from "../support/vitest/fixtures.js";
import { collect, GrpcJsClient } from "./grpc-js-client.js";

let lastCall: CallContext | undefined;
let cancelled: Promise<void> | undefined;

function watchCancel(call: CallContext): void {
  lastCall = call;
  cancelled = new Promise((resolve) => call.onCancel(resolve));
}

function exceptThirteen(bytes: Uint8Array, start = 0, end = bytes.length): Uint8Array {
  if (end - start === 13) throw new Error("thirteen");
  return bytes.slice(start, end);
}

/** A response of twenty pieces, made while it is sent. Fails at one of them. */
class MadeWhileSent extends LongMessage {
  static opened = 0;
  readonly bytes = 20 * 100_000;
  private made = 0;

  constructor(private readonly failsAt: number) {
    super();
    MadeWhileSent.opened++;
  }

  next(): readonly Uint8Array[] {
    if (this.made++ === this.failsAt) throw new RpcStatus(StatusCode.DataLoss, "half of it is gone");
    // A step may find nothing.
    return this.made % 2 === 0 ? [] : [Buffer.alloc(100_000, "a"), Buffer.alloc(100_000, "b")];
  }

  close(): void {
    MadeWhileSent.opened--;
  }
}

const sumMethod = bidi("Sum", async (requests, _call, sink) => {
  let bytes = 0;
  await requests.takeEach({
    take: (request) => {
      bytes += request.length;
      return undefined;
    },
  });
  sink.write(Buffer.from(String(bytes)));
});

/** Pauses for a moment after every third request, and fails on "bad". */
const takeMethod = bidi("Take", (requests, _call, sink) => {
  let taken = 0;
  return requests.takeEach({
    take: (request) => {
      if (Buffer.from(request).toString() === "bad") throw new RpcStatus(StatusCode.OutOfRange, "a bad one");
      sink.write(request);
      return ++taken % 3 === 0 ? new Promise((resolve) => setImmediate(resolve)) : undefined;
    },
  });
});

const methods: readonly RpcMethod[] = [
  ...commonMethods,
  unary("Hang", (_request, call) => {
    watchCancel(call);
    return new Promise(() => {});
  }),
  unary("Late", async (_request, { timeoutMs }) => {
    await delay(2 * timeoutMs!);
    throw new RpcStatus(StatusCode.Unavailable, "request timed out");
  }),
  unary("Metadata", (_request, call) =>
    Buffer.from(
      JSON.stringify([call.metadata("x-key"), call.metadata("absent") ?? null, call.timeoutMs ?? null]),
    ),
  ),
  unary("Bug", () => Promise.reject(new Error("internal detail"))),
  unary("Large", (request) => Buffer.alloc(Number(Buffer.from(request).toString()), "v")),
  unary("Long", async (request) => new MadeWhileSent(Number(Buffer.from(request).toString()))),
  {
    ...unary("Parts", () => Buffer.alloc(0)),
    encode: () => [Buffer.from("a"), Buffer.alloc(5000, "b"), Buffer.from("c")],
  },
  {
    ...unary("Undecodable", () => Buffer.alloc(0)),
    decode: () => {
      throw new ProtoError("illegal tag 0");
    },
  },
  serverStream("Count", async (request, _call, sink) => {
    const count = Number(Buffer.from(request).toString());
    for (let i = 0; i < count; i++) if (!sink.write(Buffer.from(String(i)))) await sink.drained();
  }),
  serverStream("FailLate", async (_request, _call, sink) => {
    sink.write(Buffer.from("one"));
    throw new RpcStatus(StatusCode.Aborted, "later");
  }),
  takeMethod,
  sumMethod,
  {
    ...sumMethod,
    path: "/test.Test/SumInPlace",
    decode: exceptThirteen,
    decodeInPlace: exceptThirteen,
  },
  bidi("Watch", async (requests, call, sink) => {
    watchCancel(call);
    sink.write(Buffer.from("created"));
    await requests.takeEach({ take: () => undefined });
  }),
  bidi("EndEarly", async () => {}),
];

describe.each([
  ["plain", {}],
  ["gzip", { "grpc.default_compression_algorithm": compressionAlgorithms.gzip }],
])("%s", (_name, channelOptions) => {
  const server = forAllTests(() => startServer({ methods }), "close");
  const client = forAllTests(() => new GrpcJsClient(server.port, channelOptions), "close");

  test("a unary call is answered, whether its handler returns a value or a promise", async () => {
    expect(await client.unary("Echo", Buffer.from("hello"))).toEqual(Buffer.from("hello"));
    expect(await client.unary("EchoLater", Buffer.alloc(0))).toEqual(Buffer.alloc(0));
  });

  test("each of many concurrent calls gets its own response", async () => {
    const bodies = Array.from({ length: 500 }, (_, i) => Buffer.from(`request ${i}`.repeat(1 + (i % 50))));
    const answers = await Promise.all(
      bodies.map((body, i) => client.unary(i % 2 === 0 ? "Echo" : "EchoLater", body)),
    );
    expect(answers).toEqual(bodies);
  });

  test("a request of the largest size and a response of 20 MiB arrive unchanged", async () => {
    // The content is compressible, so that the compressed request is not over the limit.
    const body = Buffer.concat(new Array<Buffer>(128).fill(randomBytes(16 * 1024)));
    expect((await client.unary("Echo", body)).equals(body)).toBe(true);
    const large = await client.unary("Large", Buffer.from(String(20 * 1024 * 1024)));
    expect(large.equals(Buffer.alloc(20 * 1024 * 1024, "v"))).toBe(true);
  });

  test("a response that is made while it is sent arrives as one message, or fails with the reason", async () => {
    const whole = await client.unary("Long", Buffer.from("100"));
    const pair = Buffer.concat([Buffer.alloc(100_000, "a"), Buffer.alloc(100_000, "b")]);
    expect(whole.equals(Buffer.concat(new Array<Buffer>(10).fill(pair)))).toBe(true);
    await expect(client.unary("Long", Buffer.from("7"))).rejects.toMatchObject({
      code: status.DATA_LOSS,
      details: "half of it is gone",
    });
    expect(MadeWhileSent.opened).toBe(0);
  });

  test("a response in several parts arrives as one message", async () => {
    expect((await client.unary("Parts", Buffer.alloc(0))).toString()).toBe(`a${"b".repeat(5000)}c`);
  });

  test("a status arrives with its code and text", async () => {
    const error = await client.unary("Fail", Buffer.alloc(0)).catch((caught: unknown) => caught);
    expect(error).toMatchObject({ code: status.OUT_OF_RANGE, details: "100 % of ½ is gone\n" });
  });

  test("an unexpected error goes through the error mapper", async () => {
    await expect(client.unary("Bug", Buffer.alloc(0))).rejects.toMatchObject({
      code: status.INTERNAL,
      details: "internal detail",
    });
  });

  test("the handler sees the metadata and the remaining time", async () => {
    const metadata = new Metadata();
    metadata.set("x-key", "a value");
    const answer = await client.unary(
      "Metadata",
      Buffer.alloc(0),
      { deadline: Date.now() + 600_000 },
      metadata,
    );
    const [value, absent, timeoutMs] = JSON.parse(answer.toString()) as [string, null, number];
    expect([value, absent]).toEqual(["a value", null]);
    expect(timeoutMs).toBeGreaterThan(300_000);
    expect(timeoutMs).toBeLessThanOrEqual(600_000);
  });

  test("unknown services and methods get grpc-go's error texts", async () => {
    const unknown = client.unary("/no.Service/Do", Buffer.alloc(0));
    await expect(unknown).rejects.toMatchObject({
      code: status.UNIMPLEMENTED,
      details: "unknown service no.Service",
    });
    await expect(client.unary("Nothing", Buffer.alloc(0))).rejects.toMatchObject({
      code: status.UNIMPLEMENTED,
      details: "unknown method Nothing for service test.Test",
    });
  });

  test("a request that fails to decode is INTERNAL, and the connection stays open", async () => {
    await expect(client.unary("Undecodable", Buffer.from("x"))).rejects.toMatchObject({
      code: status.INTERNAL,
      details: "grpc: error unmarshalling request: illegal tag 0",
    });
    expect(await client.unary("Echo", Buffer.from("still here"))).toEqual(Buffer.from("still here"));
  });

  test("a message over the limit is RESOURCE_EXHAUSTED with grpc-go's text, and the connection stays open", async () => {
    const tooLarge = client.unary("Echo", randomBytes(3 * 1024 * 1024));
    const error = (await tooLarge.catch((caught: unknown) => caught)) as { code: number; details: string };
    expect(error.code).toBe(status.RESOURCE_EXHAUSTED);
    expect(error.details).toMatch(/^grpc: received message larger than max \(\d+ vs. 2097152\)$/);
    expect(await client.unary("Echo", Buffer.from("still here"))).toEqual(Buffer.from("still here"));
  });

  test("the handler is cancelled when its deadline passes", async () => {
    const call = client.unary("Hang", Buffer.alloc(0), { deadline: Date.now() + 500 });
    await expect(call).rejects.toMatchObject({ code: status.DEADLINE_EXCEEDED });
    await cancelled;
    expect(lastCall!.cancelled).toBe(true);
  });

  // A member answers a late write with Unavailable. After DeadlineExceeded, Go's clientv3 would send the write again.
  test("shortly after the deadline, the handler still says itself why it failed", async () => {
    const session = connect(`http://127.0.0.1:${server.port}`);
    const fields = { "content-type": "application/grpc", te: "trailers", "grpc-timeout": "20m" };
    const call = session.request({ ":method": "POST", ":path": "/test.Test/Late", ...fields });
    call.end(message(Buffer.alloc(0)));
    const [answer] = await once(call, "response");
    expect(answer).toMatchObject({ "grpc-status": String(StatusCode.Unavailable) });
    session.close();
  });

  // Java's clients send this for Integer.MAX_VALUE ms.
  test("a deadline that is longer than a timer of Node.js does not end the call at once", async () => {
    const session = connect(`http://127.0.0.1:${server.port}`);
    const fields = { "content-type": "application/grpc", te: "trailers", "grpc-timeout": "2147483S" };
    const call = session.request({ ":method": "POST", ":path": "/test.Test/Watch", ...fields });
    const ended = once(call, "trailers");
    await once(call, "data");
    // They take some milliseconds.
    for (let calls = 0; calls < 20; calls++) await client.unary("Echo", Buffer.from("other"));
    call.end();
    const [trailers] = await ended;
    expect(trailers).toMatchObject({ "grpc-status": "0" });
    session.close();
  });

  test("a stream of responses arrives complete and in order", async () => {
    const messages = await collect(client.serverStream("Count", Buffer.from("5000")));
    expect(messages.map(String)).toEqual(Array.from({ length: 5000 }, (_, i) => String(i)));
  });

  test("a stream that fails after a message delivers the message and the status", async () => {
    const stream = client.serverStream("FailLate", Buffer.alloc(0));
    const messages: string[] = [];
    stream.on("data", (message: Buffer) => messages.push(message.toString()));
    const error = await new Promise((resolve) => stream.on("error", resolve));
    expect(error).toMatchObject({ code: status.ABORTED, details: "later" });
    expect(messages).toEqual(["one"]);
  });

  test.each(["Sum", "SumInPlace"])(
    "client streaming: messages of all sizes are counted (%s)",
    async (name) => {
      const stream = client.bidi(name);
      let bytes = 0;
      for (const size of [0, 1, 16_383, 16_384, 65_535, 1_000_000, 7]) {
        bytes += size;
        stream.write(randomBytes(size));
      }
      stream.end();
      expect((await collect(stream)).map(String)).toEqual([String(bytes)]);
    },
  );

  test("a request that fails to decode in place ends its call", async () => {
    const stream = client.bidi("SumInPlace");
    const ended = new Promise((resolve) => stream.on("error", resolve));
    stream.write(Buffer.alloc(13));
    stream.resume();
    expect(await ended).toMatchObject({
      code: status.INTERNAL,
      details: "grpc: failed to unmarshal the received message: thirteen",
    });
  });

  test("a bidirectional stream echoes while it is open", async () => {
    const stream = client.bidi("EchoStream");
    for (const word of ["one", "two", "three"]) {
      const answer = new Promise((resolve) => stream.once("data", resolve));
      stream.write(Buffer.from(word));
      expect(await answer).toEqual(Buffer.from(word));
    }
    stream.end();
    expect(await collect(stream)).toEqual([]);
  });

  test("requests arrive in order, even if the handler pauses", async () => {
    const stream = client.bidi("Take");
    const words = Array.from({ length: 500 }, (_, at) => `word ${at}`);
    for (const word of words) stream.write(Buffer.from(word));
    stream.end();
    expect((await collect(stream)).map(String)).toEqual(words);
  });

  test("an error of a handler for one request ends the call with that error", async () => {
    const stream = client.bidi("Take");
    const answers: string[] = [];
    stream.on("data", (answer: Buffer) => {
      answers.push(answer.toString());
      stream.write(Buffer.from("bad"));
    });
    const ended = new Promise((resolve) => stream.on("error", resolve));
    stream.write(Buffer.from("good"));
    expect(await ended).toMatchObject({ code: status.OUT_OF_RANGE, details: "a bad one" });
    expect(answers).toEqual(["good"]);
  });

  test("a client that cancels a stream cancels its handler", async () => {
    const stream = client.bidi("Watch");
    stream.on("error", () => {});
    await new Promise((resolve) => stream.once("data", resolve));
    stream.cancel();
    await cancelled;
    expect(lastCall!.cancelled).toBe(true);
  });

  test("a handler that ends before its client closes the stream with status OK", async () => {
    const stream = client.bidi("EndEarly");
    expect(await collect(stream)).toEqual([]);
  });
});

test("a failed assertion during decoding goes through the error mapper and is not reported as a decoding error", async () => {
  const broken = {
    ...unary("Broken", () => Buffer.alloc(0)),
    decode: () => {
      throw new AssertionError("our bug");
    },
  };
  await using server = await startServer({
    methods: [broken],
    mapError: () => new RpcStatus(StatusCode.Internal, "mapped"),
  });
  const client = new GrpcJsClient(server.port);
  await expect(client.unary("Broken", Buffer.alloc(0))).rejects.toMatchObject({ details: "mapped" });
  client.close();
});
