import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { buffer, text } from "node:stream/consumers";
import { setImmediate as nextTurn } from "node:timers/promises";
import { describe, expect, test } from "vitest";
import { accountOf } from "../../src/http2/server/open-connections.js";
import type { HttpExchange, HttpHandler } from "../../src/http2/server/server-contract.js";
import { openPost } from "../support/clients/http-post.js";
import { clientFrame, TestWebSocket, upgradeRequest } from "../support/clients/web-socket.js";
import { echoHttp, startServer } from "../support/network/grpc-server.js";
import { forEachTest } from "../support/vitest/fixtures.js";

const messageBytesMax = 2_000_000;

/** Through a WebSocket, returns each line that it gets, until one says "end". */
const http: HttpHandler = (asked, answer) => {
  if (asked.url === "/never") return;
  if (!asked.url!.startsWith("/lines") || asked.openWebSocket === undefined) {
    echoHttp(asked, answer);
    return;
  }
  const exchange = asked.openWebSocket(messageBytesMax);
  if (exchange === undefined) return;
  const { request, response } = exchange;
  served = exchange;
  if (asked.url === "/lines?unread") return;
  response.once("close", () => closed?.());
  let rest = "";
  request.on("data", (chunk: Buffer) => {
    const lines = (rest + chunk.toString("latin1")).split("\n");
    rest = lines.pop()!;
    for (const line of lines) {
      if (line === "end") response.end();
      else response.write(`${line}\n`);
    }
  });
};
let closed: (() => void) | undefined;
let served: HttpExchange;

const server = forEachTest(() => startServer({ http }), "close");

const open = (path = "/lines") => TestWebSocket.open(`http://127.0.0.1:${server.port}${path}`);

const countedBytes = (): number => accountOf(served.request.socket).heldBytes;

describe("a WebSocket", () => {
  test("carries messages of any length, until the handler ends it", async () => {
    const socket = await open();
    const messages = socket.messages();
    for (const length of [0, 1, 124, 125, 126, 65_534, 65_535, 65_536, 1_000_000]) {
      const line = "x".repeat(length);
      socket.send(`${line}\n`);
      expect((await messages.next()).value).toEqual({ kind: "text", text: line });
    }
    socket.send("end\n");
    expect((await messages.next()).value).toMatchObject({ kind: "close" });
    expect((await messages.next()).done).toBe(true);
  });

  test("answers pings, also between the parts of a line", async () => {
    const socket = await open();
    const messages = socket.messages();
    socket.send("a");
    socket.send("?", "ping");
    socket.send("b\n");
    expect((await messages.next()).value).toEqual({ kind: "pong", text: "?" });
    expect((await messages.next()).value).toEqual({ kind: "text", text: "ab" });
  });

  test("ends for its handler when the client closes it, leaves, or breaks the protocol", async () => {
    for (const end of [
      (socket: TestWebSocket) => socket.send("", "close"),
      (socket: TestWebSocket) => socket.socket.destroy(),
      // A client must mask its messages.
      (socket: TestWebSocket) => socket.socket.write(Buffer.from([0x81, 0x00])),
    ]) {
      const socket = await open();
      socket.socket.on("error", () => {});
      const isOver = new Promise<void>((resolve) => {
        closed = resolve;
      });
      end(socket);
      socket.socket.resume();
      await isOver;
    }
  });

  test("is closed with code 1009 by a message that is too long", async () => {
    const { socket } = await open();
    socket.write(clientFrame("x".repeat(messageBytesMax + 1)).subarray(0, 100));
    expect([...(await buffer(socket))]).toEqual([0x88, 2, 1009 >> 8, 1009 & 0xff]);
  });

  test("counts an incomplete message in its account, also between pings, until it ends", async () => {
    const socket = await open();
    const messages = socket.messages();
    const before = countedBytes();
    socket.socket.write(clientFrame("x".repeat(1_000_000)).fill(0x01, 0, 1));
    socket.send("", "ping");
    await messages.next();
    expect(countedBytes() - before).toBeGreaterThan(1_000_000);
    socket.socket.write(clientFrame("\n").fill(0x80, 0, 1));
    expect((await messages.next()).value!.text).toHaveLength(1_000_000);
    socket.send("", "ping");
    await messages.next();
    expect(countedBytes()).toBe(before);
  });

  test("stops reading while its handler does not read, and counts what waits", async () => {
    const socket = await open("/lines?unread");
    const before = countedBytes();
    const { request } = served;
    for (let count = 0; count < 5; count++) socket.send("x".repeat(1_000_000));
    await expect.poll(() => request.readableLength).toBeGreaterThan(0);
    expect((request.socket as Socket).isPaused()).toBe(true);
    expect(countedBytes() - before).toBeGreaterThanOrEqual(1_000_000);
    let bytes = 0;
    request.on("data", (chunk: Buffer) => {
      bytes += chunk.length;
    });
    await expect.poll(() => bytes).toBe(5_000_000);
    expect(countedBytes()).toBe(before);
  });

  test("leaves the rest of a message in the socket while its handler holds it", async () => {
    const socket = await open();
    const { request } = served;
    const turn = new AbortController();
    const held = once(turn.signal, "abort").then(() => {});
    request.holdMessage = () => (turn.signal.aborted ? undefined : held);
    const line = "x".repeat(1_000_000);
    socket.send(`${line}\n`);
    await expect.poll(() => (request.socket as Socket).isPaused()).toBe(true);
    expect((request.socket as Socket).bytesRead).toBeLessThan(line.length / 2);
    turn.abort();
    expect((await socket.messages().next()).value!.text).toHaveLength(line.length);
  });

  test("makes its handler wait while the client does not read", async () => {
    const socket = await open();
    const { response } = served;
    // More than the buffers of the kernel take.
    const line = `${"x".repeat(1_000_000)}\n`;
    for (let count = 0; count < 40; count++) response.write(line);
    await nextTurn();
    expect(response.writableLength).toBeGreaterThan(line.length);
    socket.socket.resume();
    await once(response, "drain");
  });

  test("is closed if its client pings and does not read the answers", async () => {
    const { socket } = await open();
    socket.on("error", () => {});
    const pings = Buffer.concat(Array(1_000).fill(clientFrame("x".repeat(125), "ping")));
    for (let count = 0; count < 200; count++) socket.write(pings);
    await once(served.response, "close");
  });

  test("with a malformed handshake gets status 400", async () => {
    const socket = connect(server.port, "127.0.0.1");
    socket.write(upgradeRequest("/lines", "short"));
    expect(await text(socket)).toMatch(/^HTTP\/1.1 400 .*Sec-WebSocket-Key header$/s);
  });

  test("that is asked for while an answer is open closes only its connection", async () => {
    const socket = connect(server.port, "127.0.0.1").on("error", () => {});
    socket.write(`GET /never HTTP/1.1\r\nHost: a\r\n\r\n${upgradeRequest("/lines")}`);
    await once(socket.resume(), "close");
    (await open()).socket.destroy();
  });

  test("that the handler does not open gets an HTTP answer, and its connection ends", async () => {
    await expect(open("/other")).rejects.toThrow("HTTP status 200");
  });
});

test("an offer to change to another protocol is ignored, as Java's clients make it", async () => {
  const headers = {
    Connection: "Upgrade, HTTP2-Settings",
    Upgrade: "h2c",
    "HTTP2-Settings": "AAEAAEAAAAIAAAABAAMAAABkAAQBAAAAAAUAAEAA",
  };
  const answer = await openPost(`http://127.0.0.1:${server.port}/post`, "x".repeat(200_000), { headers });
  expect(JSON.parse(await text(answer))).toMatchObject({ method: "POST", url: "/post", bytes: 200_000 });

  const socket = connect(server.port, "127.0.0.1");
  const get = "GET /get HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n";
  for (let request = 0; request < 2; request++) {
    socket.write(get);
    const [bytes] = (await once(socket, "data")) as [Buffer];
    expect(bytes.toString()).toContain("HTTP/1.1 200 OK");
  }
  socket.destroy();
});
