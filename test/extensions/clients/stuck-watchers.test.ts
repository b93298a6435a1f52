/** If these fail, events wait for a client somewhere, and neither `why` nor the metrics say so. */
import { once } from "node:events";
import { connect } from "node:http2";
import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { startServer, type TestServer } from "../../../src/embedded/testing.js";
import { WatchCreateRequest, WatchRequest } from "../../../src/gen/etcdserver.js";
import { messagePrefix } from "../../../src/http2/grpc/grpc-framing.js";
import { stuckFigures } from "../../../src/net/api/watch/watcher.js";
import { openPost } from "../../support/clients/http-post.js";
import { TestWebSocket } from "../../support/clients/web-socket.js";
import { advised, type, whyAt } from "../../support/manual/advice.js";
import { listed } from "./listed.js";

const usual = { ...stuckFigures };
beforeEach(() => void Object.assign(stuckFigures, { stuckMs: 1_100 }));
afterEach(() => void Object.assign(stuckFigures, usual));

/** Opens streams that watch the prefix a/ on one connection, and reads nothing after their first answer. */
async function stopReading({ endpoint }: TestServer, streams = 1): Promise<void> {
  const session = connect(endpoint).on("error", () => {});
  onTestFinished(() => session.destroy());
  const value = newMessage(WatchCreateRequest, { key: Buffer.from("a/"), rangeEnd: Buffer.from("a0") });
  const request = WatchRequest.encode({ requestUnion: { $case: "createRequest", value } }).finish();
  const head = {
    ":method": "POST",
    ":path": "/etcdserverpb.Watch/Watch",
    "content-type": "application/grpc",
  };
  for (let opened = 0; opened < streams; opened++) {
    const stream = session.request(head).on("error", () => {});
    stream.write(Buffer.concat([messagePrefix(request.length, false), request]));
    await once(stream, "response");
  }
}

async function write(server: TestServer, count: number, bytes: number): Promise<void> {
  const { kv } = server.client();
  for (let at = 0; at < count; at++) await kv.put(`a/${at}`, Buffer.alloc(bytes));
}

async function stuckSeries({ endpoint }: TestServer): Promise<readonly string[]> {
  const page = await (await fetch(`${endpoint}/metrics`)).text();
  return page.match(/^quorate_stuck_watcher.*/gm) ?? [];
}

const behindAt = async ({ endpoint }: TestServer) =>
  (await listed([`--endpoints=${endpoint}`, "--behind"])).clients;

test("a full window is found, beside a watch that keeps up and one on a quiet key", async () => {
  await using server = await startServer();
  await server.client().watch("a/", { prefix: true }).ready;
  await server.client().watch("quiet").ready;
  await stopReading(server);
  await write(server, 12, 100_000);
  await expect
    .poll(() => behindAt(server))
    .toMatchObject([{ behind: { range: "prefix a/", isStuck: true } }]);
  const [{ id, behind }] = (await behindAt(server)) as [Awaited<ReturnType<typeof behindAt>>[number]];
  expect(behind!.revisions).toBeGreaterThan(5);
  const series = await stuckSeries(server);
  expect(series).toHaveLength(2);
  expect(series).toContain("quorate_stuck_watchers 1");
  expect(series.join()).toContain(`client="${id}"`);
  expect(series.join()).not.toMatch(/127\.0\.0\.1|a\//);
});

test("events that all wait in the buffers of many streams make one finding", async () => {
  await using server = await startServer({ metricsNameClients: true });
  await stopReading(server, 20);
  // Less than a stream takes before the member waits for it.
  await write(server, 1, 200_000);
  await expect.poll(() => behindAt(server)).toMatchObject([{ watches: 20, behind: { isStuck: true } }]);
  const [client] = await behindAt(server);
  expect((await whyAt(server.endpoint)).match(/^A watch of .*/gm)).toEqual([
    expect.stringMatching(
      `^A watch of ${client!.address} on .* is 1 revision behind, stuck for .*: prefix a/$`,
    ),
  ]);
  expect((await stuckSeries(server)).join()).toMatch(
    new RegExp(`address="${client!.address}".*range="prefix a/"`),
  );
});

test("watchers by JSON and WebSocket that have stopped reading are found", async () => {
  await using server = await startServer();
  const url = `${server.endpoint}/v3/watch`;
  const create = JSON.stringify({ create_request: { key: btoa("a/"), range_end: btoa("a0") } });
  const { socket } = await openPost(url, create);
  const webSocket = await TestWebSocket.open(url);
  onTestFinished(() => void [socket.destroy(), webSocket.socket.destroy()]);
  webSocket.send(create);
  await once(webSocket.socket, "readable");
  // More than the kernel's buffers take.
  await write(server, 16, 1_000_000);
  const stuck = async () =>
    (await behindAt(server)).flatMap((one) => (one.behind!.isStuck ? one.protocol : []));
  await expect.poll(async () => (await stuck()).sort()).toEqual(["json", "websocket"]);
});

test("the metrics name five stuck watchers at most, and why counts the others", async () => {
  await using server = await startServer();
  for (let client = 0; client < 7; client++) await stopReading(server);
  await write(server, 5, 100_000);
  await expect.poll(() => stuckSeries(server)).toContain("quorate_stuck_watchers 7");
  expect(await stuckSeries(server)).toHaveLength(1 + 5);
  const { text, command } = await advised(() => whyAt(server.endpoint), "Root sees who they are");
  expect(text).toContain("has 2 more stuck watchers");
  expect((await type(command, server.endpoint)).match(/stuck for/g)).toHaveLength(7);
});
