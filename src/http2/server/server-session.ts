/** The server's side of one HTTP/2 connection: each request becomes a gRPC call or an HTTP exchange. */
import type { Socket } from "node:net";
import { MemoryUse } from "../../memory/budget.js";
import type { BufferPool } from "../../memory/port.js";
import { Connection } from "../connection/connection.js";
import type { ConnectionOptions, ConnectionOwner } from "../connection/connection-contract.js";
import type { RequestHead } from "../connection/request-head.js";
import type { Stream, StreamHandler } from "../connection/stream.js";
import { ErrorCode } from "../frames/protocol.js";
import { acceptedEncodings } from "../grpc/compression.js";
import { type CallSession, GrpcCall } from "../grpc/grpc-call.js";
import type { GrpcService } from "../grpc/grpc-service.js";
import { deadlineExceeded, isOverdue, parseTimeoutMs, trailersOnly } from "../grpc/grpc-status.js";
import { BidiCall } from "../grpc/grpc-stream-call.js";
import { SingleRequestCall } from "../grpc/grpc-unary-call.js";
import { encodeHeaders } from "../hpack/hpack-encoder.js";
import { HttpExchange } from "../http/http-exchange.js";
import { http2Limits } from "../limits.js";
import { RpcStatus, StatusCode } from "../rpc.js";
import { connectionIdentity } from "../tls/connection-identity.js";
import { clientConnectionOf } from "./client-connections.js";
import { formatRemoteAddress } from "./remote-address.js";
import type { HttpHandler } from "./server-contract.js";

interface ServerSessionDeps {
  readonly pool: BufferPool;
  readonly socket: Socket;
  readonly service: GrpcService;
  readonly http: HttpHandler;
  readonly holdBack: CallSession["holdBack"];
  /** Gets an unexpected exception from reading the connection, and closes the socket. */
  readonly failed: (error: unknown) => void;
  readonly closed: (session: ServerSession) => void;
}

export class ServerSession implements ConnectionOwner {
  readonly connection: Connection;
  private readonly session: CallSession;

  constructor(
    options: ConnectionOptions,
    private readonly deps: ServerSessionDeps,
  ) {
    const { socket, service, holdBack, pool } = deps;
    const peer = formatRemoteAddress(socket);
    const identity = connectionIdentity(socket);
    const client = clientConnectionOf(socket);
    this.connection = new Connection(options, { socket, owner: this, pool });
    this.session = { service, connection: this.connection, peer, identity, client, holdBack, pool };
  }

  get requestCount(): number {
    return this.session.client?.calls ?? 0;
  }

  request(stream: Stream, head: RequestHead, endStream: boolean): StreamHandler | undefined {
    const { client } = this.session;
    if (client !== undefined) client.calls++;
    stream.countedBytes = http2Limits.streamBytes + head.sizeBytes;
    this.connection.account.count(MemoryUse.Streams, stream.countedBytes);
    if (isGrpc(head.contentType)) return this.call(stream, head, endStream);
    if (client?.protocol === "grpc") client.protocol = "http";
    const exchange = new HttpExchange(head, { connection: this.connection, stream });
    exchange.start(this.deps.http, endStream, this.deps.failed);
    return exchange;
  }

  failedConnection(error: unknown): void {
    this.deps.failed(error);
  }

  closedConnection(): void {
    this.deps.closed(this);
  }

  /**
   * Begins a graceful shutdown. Streams of requests have no end, so they are ended now, and the client opens them again
   * at another server. The connection closes when all other calls have ended.
   */
  drain(): void {
    this.connection.drain();
    for (const { handler } of [...this.connection.streams.values()]) {
      if (handler instanceof BidiCall) handler.abort(closing());
    }
  }

  /**
   * Ends the calls that are left, and closes the connection. A call whose request is incomplete is refused: the client
   * may send it to another server, because this one has not begun it.
   */
  end(): void {
    for (const { handler } of [...this.connection.streams.values()]) {
      if (handler instanceof SingleRequestCall && !handler.begun) handler.refuse();
      else if (handler instanceof GrpcCall) handler.abort(closing());
    }
    this.connection.end();
  }

  private call(stream: Stream, head: RequestHead, endStream: boolean): StreamHandler | undefined {
    const { service } = this.deps;
    if (head.timeoutMs !== undefined)
      stream.timesOutFromMs = this.connection.floods.noteDeadline(head.timeoutMs);
    const refusal = refuse(head);
    if (refusal !== undefined) return this.refused(stream, refusal);
    const served = service.find(head.path);
    if (served === undefined) return this.refused(stream, trailersOnly(service.unknownMethod(head.path)));
    const { method, meter } = served;
    // A new stream would only be ended again. The client sends a refused one to another server.
    if (method.kind === "bidi" && this.connection.isDraining) {
      this.connection.resetStream(stream, ErrorCode.RefusedStream);
      return undefined;
    }
    if (method.kind === "bidi" && method.essential) this.connection.receiving.keepReading(stream);
    if (method.isForwarded) this.connection.reads.isTimeLimited = true;
    meter.started.add();
    const deps = { session: this.session, stream, meter };
    const call =
      method.kind === "bidi" ? new BidiCall(method, head, deps) : new SingleRequestCall(method, head, deps);
    if (this.connection.account.isRefused && !method.essential) call.refuseForMemory();
    else if (call instanceof BidiCall) call.start(endStream);
    else if (endStream) call.requestsEnded();
    return call.cancelled ? undefined : call;
  }

  private refused(stream: Stream, block: Buffer): undefined {
    this.connection.sender.end(stream, block);
  }
}

function closing(): RpcStatus {
  return new RpcStatus(StatusCode.Unavailable, "transport is closing");
}

/** True for "application/grpc", alone or followed by a codec ("+proto") or by parameters. */
function isGrpc(contentType: string): boolean {
  if (contentType === "application/grpc") return true;
  return contentType.startsWith("application/grpc+") || contentType.startsWith("application/grpc;");
}

/**
 * The response to a request that is invalid for every method, with grpc-go's texts; undefined for a valid request.
 */
function refuse(head: RequestHead): Buffer | undefined {
  if (head.method !== "POST") {
    const text = `Received a HEADERS frame with :method "${head.method}" which should be POST`;
    return trailersOnly(new RpcStatus(StatusCode.Internal, text), 405);
  }
  for (const { name, value } of head.fields) {
    if (name === "grpc-timeout" && parseTimeoutMs(value) === undefined) {
      const text = `malformed grpc-timeout: transport: timeout unit is not recognized: "${value}"`;
      return trailersOnly(new RpcStatus(StatusCode.Internal, text), 400);
    }
    if (name === "grpc-encoding" && !["", "gzip", "identity"].includes(value)) {
      const text = `grpc: Decompressor is not installed for grpc-encoding "${value}"`;
      const status = new RpcStatus(StatusCode.Unimplemented, text);
      return Buffer.concat([
        trailersOnly(status),
        encodeHeaders([["grpc-accept-encoding", acceptedEncodings]]),
      ]);
    }
  }
  return isOverdue(head.timeoutMs) ? trailersOnly(deadlineExceeded) : undefined;
}
