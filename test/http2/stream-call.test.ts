/** The way of requests to the handler of a stream, and the back-pressure in both directions. */

import { describe, expect, test } from "vitest";
import type { Connection } from "../../src/http2/connection/connection.js";
import type { RequestHead } from "../../src/http2/connection/request-head.js";
import { Stream } from "../../src/http2/connection/stream.js";
import { callMeter } from "../../src/http2/grpc/call-meter.js";
import { messagePrefix } from "../../src/http2/grpc/grpc-framing.js";
import { GrpcService } from "../../src/http2/grpc/grpc-service.js";
import { BidiCall } from "../../src/http2/grpc/grpc-stream-call.js";
import { http2Limits } from "../../src/http2/limits.js";
import { type BidiMethod, RpcStatus, StatusCode } from "../../src/http2/rpc.js";
import { cancelledStatus } from "../../src/http2/served-call.js";
import { MemoryUse, unlimitedAccount } from "../../src/memory/budget.js";
import { FakeMemory } from "../support/fakes/fake-memory.js";
import { testMemory } from "../support/fakes/test-memory.js";

/** A call whose client has room or not. Its handler runs until the test ends. */
function call(account = unlimitedAccount) {
  const sent: string[] = [];
  /** Requests that the handler has taken, as the client hears it. */
  const client = { hasRoom: false, consumed: 0 };
  const stream = new Stream(1, 0, 0);
  const data = (_stream: Stream, _prefix: Uint8Array, bytes: Uint8Array): boolean => {
    sent.push(Buffer.from(bytes).toString());
    stream.openOutbox().writerWaits = !client.hasRoom;
    return client.hasRoom;
  };
  const connection = {
    account,
    sender: { head: () => {}, data },
    receiving: { consume: () => client.consumed++, grantEarly: () => {} },
  } as unknown as Connection;
  const options = { methods: [], mapError: () => cancelledStatus(), receiveBytesMax: 100 };
  const service = new GrpcService(options, undefined);
  const decoded = { count: 0 };
  const method: BidiMethod<string, string> = {
    kind: "bidi",
    path: "/s/M",
    decode: (bytes) => {
      decoded.count++;
      return Buffer.from(bytes).toString();
    },
    encode: (text) => Buffer.from(text),
    handle: () => new Promise(() => {}),
  };
  const session = {
    service,
    connection,
    peer: "",
    identity: { certificate: undefined, commonName: undefined },
    pool: testMemory.pool,
    client: undefined,
    holdBack: () => {},
  };
  const head: RequestHead = {
    ...{ method: "POST", scheme: "http", path: method.path, authority: "", contentType: "" },
    ...{ contentLength: undefined, timeoutMs: undefined, fields: [], sizeBytes: 0 },
  };
  const opened = new BidiCall(method, head, { session, stream, meter: callMeter(method, undefined) });
  const makeRoom = (): void => {
    client.hasRoom = true;
    stream.openOutbox().writerWaits = false;
    opened.drain();
  };
  const send = (...requests: readonly string[]): void => {
    for (const request of requests) {
      const frame = Buffer.concat([messagePrefix(request.length, false), Buffer.from(request)]);
      opened.data(frame, 0, frame.length, false);
    }
  };
  const end = (): void => opened.data(Buffer.alloc(0), 0, 0, true);
  return { opened, client, decoded, sent, makeRoom, send, end };
}

describe("requests", () => {
  test("during congestion only one is decoded ahead, and the others wait as bytes", () => {
    const { account } = new FakeMemory(2 ** 20).call();
    account.count(MemoryUse.Answers, 2 ** 19);
    const { send, decoded } = call(account);
    send("a", "b", "c");
    expect(decoded.count).toBe(1);
  });

  test("count as consumed only when the handler takes them, so that the client cannot overtake it", async () => {
    const { opened, client, send, end } = call();
    const seen: string[] = [];
    send("a", "b");
    expect(client.consumed).toBe(0);
    const over = opened.takeEach({ take: (request) => void seen.push(request) });
    expect(seen).toEqual(["a", "b"]);
    send("c");
    expect(seen).toEqual(["a", "b", "c"]);
    expect(client.consumed).toBe(3);
    end();
    await over;
  });

  test("wait while the handler is busy, and the end comes after the last one", async () => {
    const { opened, client, send, end } = call();
    const seen: string[] = [];
    let done = (): void => {};
    const take = (request: string): Promise<void> => {
      seen.push(request);
      return new Promise((resolve) => {
        done = resolve;
      });
    };
    const over = opened.takeEach({ take });
    send("a", "b");
    end();
    expect(client.consumed).toBe(1);
    done();
    await expect.poll(() => seen).toEqual(["a", "b"]);
    done();
    await over;
  });

  // Decoded, the requests of one window would take 30 MB.
  test("wait as bytes if they are many, and still come in order before the end", async () => {
    const { opened, decoded, end } = call();
    const texts = Array.from({ length: 10_000 }, (_, number) => String(number));
    const bytes = Buffer.concat(
      texts.map((text) => Buffer.concat([messagePrefix(text.length, false), Buffer.from(text)])),
    );
    for (let at = 0; at < bytes.length; at += 999)
      opened.data(bytes, at, Math.min(at + 999, bytes.length), false);
    end();
    const seen: string[] = [];
    let waitingMax = 0;
    await opened.takeEach({
      take: (request) => {
        waitingMax = Math.max(waitingMax, decoded.count - seen.length);
        return seen.push(request) % 7 === 0 ? Promise.resolve() : undefined;
      },
    });
    expect(seen).toEqual(texts);
    expect(waitingMax).toBe(http2Limits.queuedRequestsMax);
  });

  test.each([
    [
      "throws",
      () => {
        throw new Error("no");
      },
    ],
    ["fails later", () => Promise.reject(new Error("no"))],
  ])("a handler that %s gets no more requests", async (_how, take) => {
    const { opened, client, send } = call();
    const over = opened.takeEach({ take });
    send("a");
    await expect(over).rejects.toThrow("no");
    send("b");
    expect(client.consumed).toBe(1);
  });

  test("the handler gets the error of a cancelled call, even if it is busy or starts later", async () => {
    const busy = call();
    const over = busy.opened.takeEach({ take: () => new Promise(() => {}) });
    busy.send("a", "b");
    busy.opened.closed(undefined);
    await expect(over).rejects.toThrow(cancelledStatus());
    const late = call();
    late.send("a");
    late.opened.closed(undefined);
    await expect(late.opened.takeEach({ take: () => undefined })).rejects.toThrow(cancelledStatus());
    expect(late.client.consumed).toBe(0);
  });

  test("thousands arrive in order, whether the handler is slow or not", async () => {
    const { opened, send, end } = call();
    const sent = Array.from({ length: 5_000 }, (_, at) => String(at));
    const seen: string[] = [];
    const take = (request: string): Promise<void> | undefined =>
      seen.push(request) % 2 === 0 ? Promise.resolve() : undefined;
    send(...sent);
    end();
    await opened.takeEach({ take });
    expect(seen).toEqual(sent);
  });
});

describe("responses", () => {
  test("a handler waits while the client is slow, and continues when there is room", async () => {
    const { opened, makeRoom } = call();
    expect(opened.write("a")).toBe(false);
    const order: string[] = [];
    const drained = opened.drained().then(() => order.push("drained"));
    await Promise.resolve();
    order.push("waiting");
    makeRoom();
    await drained;
    expect(order).toEqual(["waiting", "drained"]);
    expect(opened.write("b")).toBe(true);
    await opened.drained();
  });

  test("a cancelled call wakes its waiting handler and sends nothing more", async () => {
    const { opened, sent } = call();
    opened.write("a");
    const waits = opened.drained();
    opened.closed(undefined);
    await expect(waits).rejects.toMatchObject(new RpcStatus(StatusCode.Canceled, "context canceled"));
    await expect(opened.drained()).rejects.toMatchObject({ code: StatusCode.Canceled });
    expect(opened.write("b")).toBe(false);
    expect(sent).toEqual(["a"]);
  });
});
