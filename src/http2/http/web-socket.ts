/** Requests of HTTP/1.1 for another protocol. Only WebSockets are offered (web-socket-exchange.ts). */
import { type IncomingMessage, type Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { lingerThenDestroy } from "../fair-timer.js";

/**
 * An option for an HTTP/1.1 server. Any other offer is ignored: Java's clients offer HTTP/2 with each first request. Node.js
 * serves such a request as one without the offer.
 */
export const upgradeOnlyToWebSockets = { shouldUpgradeCallback: asksForWebSocket };

/**
 * Gives requests for a WebSocket to the handler of `http1`, with `openWebSocket`. The server must have `upgradeOnlyToWebSockets`.
 * `failed` gets an unexpected error, and closes the socket.
 */
export function offerWebSockets(http1: Server, failed: (error: unknown, socket: Socket) => void): void {
  http1.on("upgrade", (request: IncomingMessage, socket: Socket, rest: Buffer) => {
    socket.unshift(rest);
    offer(http1, request, socket).catch((error: unknown) => failed(error, socket));
  });
}

async function offer(http1: Server, request: IncomingMessage, socket: Socket): Promise<void> {
  // Most members never get a WebSocket, so they do not load the package.
  const { acceptWebSocket } = await import("./web-socket-exchange.js");
  if (socket.destroyed) return;
  const response = new ServerResponse(request);
  response.shouldKeepAlive = false;
  try {
    response.assignSocket(socket);
  } catch {
    // The client has not waited for the answer to its last request, which still has the socket.
    socket.destroy();
    return;
  }
  response.once("finish", () => {
    socket.end();
    lingerThenDestroy(socket);
  });
  const openWebSocket = (messageBytesMax: number) => acceptWebSocket(request, socket, messageBytesMax);
  http1.emit("request", Object.assign(request, { openWebSocket }), response);
}

function asksForWebSocket({ method, headers }: IncomingMessage): boolean {
  return (
    method === "GET" &&
    headers.upgrade?.toLowerCase() === "websocket" &&
    headers["sec-websocket-version"] === "13" &&
    headers["sec-websocket-key"] !== undefined
  );
}
