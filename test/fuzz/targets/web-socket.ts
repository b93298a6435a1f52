/**
 * A connection of HTTP/1.1 that may become a WebSocket. node:http and ws parse the bytes; the change of protocol, the streams and the
 * counts in the memory account are ours. An exception in a listener ends the process, which is a finding too.
 */
import { equal } from "node:assert/strict";
import { createServer } from "node:http";
import { offerWebSockets, upgradeOnlyToWebSockets } from "../../../src/http2/http/web-socket.js";
import { accountOf, openAccount } from "../../../src/http2/server/open-connections.js";
import type { HttpRequest } from "../../../src/http2/server/server-contract.js";
import { memoryOfProcess } from "../../../src/server/process/process-memory.js";
import { clientFrame, upgradeRequest } from "../../support/clients/web-socket.js";
import { memorySocket, play } from "../memory-socket.js";
import { chunksOf, type FuzzTarget, streamSeeds } from "../target.js";

const failures: unknown[] = [];
const http1 = createServer(
  { requestTimeout: 0, ...upgradeOnlyToWebSockets },
  (asked: HttpRequest, answer) => {
    if (asked.url === "/never") return;
    if (asked.url !== "/" || asked.openWebSocket === undefined) answer.end();
    else {
      const exchange = asked.openWebSocket(500);
      exchange?.request.on("data", (bytes: Buffer) => {
        if (exchange.response.writableEnded) return;
        if (bytes.includes("!")) exchange.response.end(bytes);
        else exchange.response.write(bytes);
      });
    }
  },
);
offerWebSockets(http1, (error) => failures.push(error));

const head = (path: string, header = ""): Buffer =>
  Buffer.from(upgradeRequest(path).replace("Host", `${header}Host`));
const frames = [
  clientFrame("first ").fill(0x01, 0, 1),
  clientFrame("?", "ping"),
  clientFrame("line\n").fill(0x80, 0, 1),
  clientFrame("x".repeat(130)),
  clientFrame("", "close"),
];

export const target: FuzzTarget = {
  seeds: () => [
    ...streamSeeds(head("/", "Sec-WebSocket-Protocol: Bearer, a.1\r\n"), ...frames),
    ...streamSeeds(head("/", "Cookie: a=b; token=c\r\n"), clientFrame("!"), ...frames),
    ...streamSeeds(Buffer.from("GET /never HTTP/1.1\r\nHost: a\r\n\r\n"), head("/"), ...frames),
    ...streamSeeds(Buffer.from(upgradeRequest("/a").replace("websocket", "h2c")), head("/b")),
  ],
  async parse(input) {
    // Otherwise the first input would be over before the server has loaded it.
    await import("../../../src/http2/http/web-socket-exchange.js");
    const socket = memorySocket().on("error", () => {});
    openAccount(socket, memoryOfProcess().budget, () => socket.destroy());
    http1.emit("connection", socket);
    await play(socket, chunksOf(input));
    if (failures.length > 0) throw failures.pop();
    equal(accountOf(socket).heldBytes, 0, "a closed connection holds no memory");
  },
  errors: [],
};
