/** Jest's fake timers replace nearly everything by default, also `process.nextTick` of the program under test. */

import "../support/vitest/own-modules.js";
import { createServer, type ServerHttp2Stream } from "node:http2";
import { afterEach, expect, test, vi } from "vitest";
import { newMessage } from "../../src/base/protobuf/new-message.js";
import { connect } from "../../src/client/index.js";
import { PutResponse, ResponseHeader } from "../../src/gen/etcdserver.js";
import { listenOnLoopback } from "../support/network/ports.js";

const sources = new URL("../../src/", import.meta.url).pathname;

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

test("calls work while a test has stopped all timers", async () => {
  const message = PutResponse.encode(
    newMessage(PutResponse, { header: newMessage(ResponseHeader, { revision: 7n }) }),
  ).finish();
  const head = Buffer.alloc(5);
  head.writeUInt32BE(message.length, 1);
  // Node.js itself has its own timers, and so has its server.
  const server = createServer();
  server.on("stream", (stream: ServerHttp2Stream) => {
    stream.respond({ ":status": 200, "content-type": "application/grpc" }, { waitForTrailers: true });
    stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
    stream.resume().on("end", () => stream.end(Buffer.concat([head, message])));
  });
  const port = await listenOnLoopback(server);
  const endpoint = `127.0.0.1:${port}`;

  vi.useFakeTimers({
    toFake: ["Date", "performance", "queueMicrotask", "setImmediate", "setInterval", "setTimeout"],
  });
  // Vitest itself writes to this property at any time, and may leave this function there. So it works, and only notes who needs it.
  const { nextTick } = process;
  const callers: string[] = [];
  const noted = (...call: Parameters<typeof nextTick>): void => {
    callers.push(new Error("called").stack!);
    nextTick(...call);
  };
  vi.stubGlobal("process", Object.create(process, { nextTick: { value: noted, writable: true } }));
  const client = connect({ endpoints: [endpoint] });
  expect((await client.kv.put("k", "v")).header?.revision).toBe(7n);
  // More than fits into one turn.
  await client.kv.put("k", "v".repeat(1_000_000));
  await client.close();
  server.close();
  expect(callers.filter((stack) => stack.includes(sources))).toEqual([]);
});
