/** An HTTP/2 stream that is not gRPC, as the request and the response that HTTP handlers expect (server-contract.ts). */
import type { IncomingHttpHeaders } from "node:http";
import { Readable, Writable } from "node:stream";
import { assert } from "../../base/assert.js";
import { limits } from "../../base/limits.js";
import type { MemoryAccount } from "../../memory/budget.js";
import type { Connection } from "../connection/connection.js";
import { connectionFields, type RequestHead } from "../connection/request-head.js";
import type { Sender } from "../connection/sender.js";
import type { Stream, StreamHandler } from "../connection/stream.js";
import { keepableSlice } from "../grpc/grpc-framing.js";
import { encodeHeaders, type HeaderPair } from "../hpack/hpack-encoder.js";
import { http2Limits } from "../limits.js";
import type { HttpHandler, HttpRequest, HttpResponse } from "../server/server-contract.js";

export class HttpExchange implements StreamHandler {
  private readonly request: Http2Request;
  private readonly response: Http2Response;
  private readonly account: MemoryAccount;

  constructor(head: RequestHead, deps: { readonly connection: Connection; readonly stream: Stream }) {
    const { connection, stream } = deps;
    this.account = connection.account;
    this.request = new Http2Request(head, connection.socket, (bytes) => {
      if (bytes <= stream.bufferedBytes) connection.receiving.consume(stream, bytes);
    });
    this.response = new Http2Response(connection.sender, stream, head.method === "HEAD");
    // A reset stream destroys both with an error. Without these listeners the error would end the process.
    this.request.on("error", () => {});
    this.response.on("error", () => {});
  }

  start(handler: HttpHandler, endStream: boolean, failed: (error: unknown) => void): void {
    if (endStream) this.request.push(null);
    const { request, response, account } = this;
    account.note(http2Limits.httpAnswerBytes);
    // HTTP/1.1 has one request at a time. A few streams, such as that of a probe, do not wait either.
    const reserved =
      account.isCongested && account.heldBytes > limits.smallAccountBytes ? this.reserve() : undefined;
    if (reserved === undefined) handler(request, response);
    else reserved.then(() => response.destroyed || handler(request, response)).catch(failed);
  }

  private reserve(): Promise<void> | undefined {
    this.response.once("close", () => this.account.endReservation(this));
    return this.account.reserve(this, http2Limits.httpAnswerBytes);
  }

  headers(_fields: unknown, endStream: boolean): void {
    if (endStream) this.request.push(null);
  }

  data(bytes: Buffer, start: number, end: number, endStream: boolean): void {
    this.request.receive(keepableSlice(bytes, start, end), endStream);
  }

  drain(): void {
    this.response.drain();
  }

  closed(): void {
    const aborted = new Error("aborted");
    if (!this.request.readableEnded) this.request.destroy(aborted);
    this.response.destroy(aborted);
  }
}

class Http2Request extends Readable implements HttpRequest {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  private heldBytes = 0;

  constructor(
    head: RequestHead,
    readonly socket: HttpRequest["socket"],
    /** The handler has read `bytes` of the body. */
    private readonly consumed: (bytes: number) => void,
  ) {
    super();
    this.method = head.method;
    this.url = head.path;
    this.headers = joinHeaders(head);
  }

  /** Takes a part of the body. The client may send more only when the handler has read. */
  receive(bytes: Buffer, endStream: boolean): void {
    if (this.destroyed) {
      this.consumed(bytes.length);
      return;
    }
    if (bytes.length > 0) {
      if (this.push(bytes)) this.consumed(bytes.length);
      else this.heldBytes += bytes.length;
    }
    if (endStream) this.push(null);
  }

  override _read(): void {
    const bytes = this.heldBytes;
    this.heldBytes = 0;
    if (bytes > 0) this.consumed(bytes);
  }
}

/**
 * Joins fields with the same name into one list (RFC 9110, section 5.2), and cookies as in RFC 9113, section 8.2.3.
 */
function joinHeaders({ authority, fields }: RequestHead): IncomingHttpHeaders {
  const headers: Record<string, string> = Object.create(null) as Record<string, string>;
  if (authority !== "") headers.host = authority;
  for (const { name, value } of fields) {
    if (name === "host" && authority !== "") continue;
    const before = headers[name];
    headers[name] = before === undefined ? value : `${before}${name === "cookie" ? "; " : ", "}${value}`;
  }
  return headers;
}

const noBytes = Buffer.alloc(0);

class Http2Response extends Writable implements HttpResponse {
  statusCode = 200;
  headersSent = false;
  private readonly fields = new Map<string, string>();
  private writeDone: (() => void) | undefined;

  constructor(
    private readonly sender: Sender,
    private readonly stream: Stream,
    private readonly isBodyless: boolean,
  ) {
    super();
  }

  setHeader(name: string, value: number | string): void {
    assert(!this.headersSent, "headers are set before they are sent");
    this.fields.set(name.toLowerCase(), String(value));
  }

  drain(): void {
    const { writeDone } = this;
    this.writeDone = undefined;
    writeDone?.();
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    const { sender, stream } = this;
    if (stream.localClosed || this.isBodyless || chunk.length === 0) {
      done();
      return;
    }
    if (!this.headersSent) sender.head(stream, this.headBlock());
    if (sender.data(stream, noBytes, chunk, chunk.length)) done();
    else this.writeDone = done;
  }

  override _final(done: () => void): void {
    const { sender, stream } = this;
    if (!stream.localClosed) sender.end(stream, this.headersSent ? "data" : this.headBlock());
    done();
  }

  private headBlock(): Buffer {
    this.headersSent = true;
    const pairs: HeaderPair[] = [[":status", String(this.statusCode)]];
    for (const [name, value] of this.fields) if (!connectionFields.has(name)) pairs.push([name, value]);
    return encodeHeaders(pairs);
  }
}
