/**
 * A WebSocket (RFC 6455), through which a page in a browser can send many requests of one stream. The messages of the client are
 * the body of a POST request, and each line of the response is a message, as in etcd. The package ws knows the handshake and the frames.
 */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { Readable, Writable } from "node:stream";
import { type WebSocket, WebSocketServer } from "ws";
import { MemoryUse, Tally } from "../../memory/budget.js";
import { lingerThenDestroy } from "../fair-timer.js";
import { http2Limits } from "../limits.js";
import { accountOf } from "../server/open-connections.js";
import type { HttpExchange, HttpRequest, HttpResponse } from "../server/server-contract.js";
import { protocolToken } from "./respond.js";

const normalClosure = 1000;
const lineFeed = 0x0a;
/** The size of the frame header of a client's ping or pong. */
const controlHeadBytes = 6;
/** ws takes its limit as a signed integer of 32 bits. */
const payloadBytesLimit = 2 ** 31 - 1;

/** Returns undefined after it has refused a malformed handshake with status 400. */
export function acceptWebSocket(
  asked: IncomingMessage,
  socket: Socket,
  messageBytesMax: number,
): HttpExchange | undefined {
  const maxPayload = Math.min(messageBytesMax, payloadBytesLimit);
  const { webSocketFragmentBytes, webSocketFragmentsMin } = http2Limits;
  const maxFragments = Math.max(Math.ceil(maxPayload / webSocketFragmentBytes), webSocketFragmentsMin);
  const server = new WebSocketServer({
    noServer: true,
    clientTracking: false,
    maxPayload,
    maxFragments,
    // The handler reads the text, and has a better error.
    skipUTF8Validation: true,
    handleProtocols: (protocols) => protocols.has("Bearer") && "Bearer",
  });
  let exchange: HttpExchange | undefined;
  // Without `verifyClient`, the callback runs at once or never.
  server.handleUpgrade(asked, socket, Buffer.alloc(0), (webSocket) => {
    const request = new WebSocketRequest(webSocket, socket, asked.url, authorizationOf(asked.headers));
    const response = new WebSocketResponse(webSocket, socket);
    countIncompleteMessages(webSocket, socket, (bytes) => request.incomplete(bytes));
    // The client has broken the protocol or a limit, and ws has told it which.
    webSocket.on("error", () => socket.end());
    // What still arrives is dropped: ws would collect it as a message.
    socket.once("finish", () => lingerThenDestroy(socket.removeAllListeners("data")));
    webSocket.once("close", () => {
      request.destroy(new Error("aborted"));
      response.destroy();
    });
    exchange = { request, response };
  });
  return exchange;
}

/** A page cannot set the headers of a WebSocket. So its token comes in the list of protocols, "Bearer, <token>", or a cookie. */
function authorizationOf(headers: IncomingHttpHeaders): IncomingHttpHeaders {
  const [, cookie] = /(?:^|;) *token=([^;]*)/.exec(headers.cookie ?? "") ?? [];
  const token = cookie ?? protocolToken(headers);
  return token === undefined ? {} : { authorization: `Bearer ${token}` };
}

/** ws holds a message until it is complete, and does not tell how much it holds. So this counts what was read since the last one. */
function countIncompleteMessages(
  webSocket: WebSocket,
  socket: Socket,
  counted: (bytes: number) => void,
): void {
  const tally = new Tally(accountOf(socket), MemoryUse.Requests);
  let bytes = 0;
  const ended = (): void => {
    bytes = 0;
    tally.set(0);
  };
  const skip = (payload: Buffer): void => {
    bytes = Math.max(0, bytes - controlHeadBytes - payload.length);
  };
  webSocket.on("message", ended).once("close", ended).on("ping", skip).on("pong", skip);
  // ws reads the chunk between these two listeners.
  socket.prependListener("data", (chunk: Buffer) => (bytes += chunk.length));
  socket.on("data", (chunk: Buffer) => {
    if (webSocket.readyState !== webSocket.OPEN) return accountOf(socket).note(chunk.length);
    tally.set(bytes);
    counted(bytes);
  });
}

class WebSocketRequest extends Readable implements HttpRequest {
  readonly method = "POST";
  /** Messages that the handler has not read. */
  private readonly unread: Tally;
  holdMessage?: NonNullable<HttpRequest["holdMessage"]>;
  private isHeld = false;

  constructor(
    private readonly webSocket: WebSocket,
    readonly socket: Socket,
    readonly url: string | undefined,
    readonly headers: IncomingHttpHeaders,
  ) {
    super();
    this.unread = new Tally(accountOf(socket), MemoryUse.Requests);
    // The handler learns from the end of the response that the client has gone.
    this.on("error", () => {}).once("close", () => this.unread.set(0));
    webSocket.on("message", (bytes: Buffer) => {
      if (this.destroyed || socket.writableEnded) return;
      if (!this.push(bytes)) webSocket.pause();
      this.unread.set(this.readableLength);
    });
  }

  override read(size?: number): Buffer | null {
    const bytes = super.read(size);
    if (!this.destroyed) this.unread.set(this.readableLength);
    return bytes;
  }

  override _read(): void {
    if (!this.isHeld) this.webSocket.resume();
  }

  /** Reports that `bytes` of an incomplete message have arrived. */
  incomplete(bytes: number): void {
    const held = this.holdMessage?.(bytes);
    if (held === undefined) return;
    this.isHeld = true;
    this.webSocket.pause();
    void held.then(() => {
      this.isHeld = false;
      if (this.readableLength < this.readableHighWaterMark) this.webSocket.resume();
    });
  }
}

/** There is no place for a status and headers. A message is a line, or what stands before the end of the response. */
class WebSocketResponse extends Writable implements HttpResponse {
  statusCode = 200;
  readonly headersSent = true;
  /** The last part of a message that is not complete. */
  private held: Buffer | undefined;

  constructor(
    private readonly webSocket: WebSocket,
    private readonly connection: Socket,
  ) {
    super();
  }

  setHeader(): void {}

  override _write(part: Buffer, _encoding: BufferEncoding, done: () => void): void {
    if (this.held !== undefined) this.send(this.held, false);
    const isLast = part.at(-1) === lineFeed;
    this.held = isLast ? undefined : part;
    if (isLast) this.send(part.subarray(0, -1), true);
    if (this.connection.writableNeedDrain) this.connection.once("drain", done);
    else done();
  }

  override _final(done: () => void): void {
    if (this.held !== undefined) this.send(this.held, true);
    this.webSocket.close(normalClosure);
    // ws would wait for the client's close frame.
    this.connection.end();
    done();
  }

  private send(part: Buffer, isLast: boolean): void {
    this.webSocket.send(part, { binary: false, fin: isLast });
  }
}
