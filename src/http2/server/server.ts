/** The server: one port for gRPC, HTTP/2 and HTTP/1.1, with or without TLS. See README.md. */

import { createServer as createHttpServer, type Server as HttpServer, type ServerResponse } from "node:http";
import { createServer as createNetServer, type Server, type Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { AssertionError } from "../../base/assert.js";
import type { Logger } from "../../base/logger.js";
import { respectHalfOpen } from "../../base/runtime/http1-steps.js";
import { startHeaderTimeouts } from "../../base/runtime/http1-timeouts.js";
import { withSharedReads } from "../../base/runtime/shared-reads.js";
import { setTimeout } from "../../base/timers.js";
import { processLoop } from "../../loop/process-loop.js";
import type { Memory } from "../../memory/memory.js";
import { fairInterval, fairTimeout } from "../fair-timer.js";
import { ConnectionError, ErrorCode } from "../frames/protocol.js";
import { paceRequests, serveInOrder } from "../http/http1-requests.js";
import { offerWebSockets, upgradeOnlyToWebSockets } from "../http/web-socket.js";
import { http2Limits } from "../limits.js";
import { ServerTls } from "../tls/server-tls.js";
import { type ClientConnection, ClientConnections, clientConnectionOf } from "./client-connections.js";
import { HeldBackAddresses } from "./held-back.js";
import {
  countConnection,
  makeRoom,
  noteSpeaking,
  openAccount,
  watchIdleConnections,
} from "./open-connections.js";
import { type DetectedProtocol, detectProtocol } from "./protocol-detection.js";
import { formatRemoteAddress } from "./remote-address.js";
import type { GrpcServerOptions, SocketAddress } from "./server-contract.js";
import { ServerSession } from "./server-session.js";

const caller = "transport/http2";

/**
 * HTTP/1.1 has no pings. Without TCP keep-alive, a JSON watch would stay open after the client's machine has failed.
 */
const tcpKeepalive = { keepAlive: true, keepAliveInitialDelay: http2Limits.tcpKeepaliveMs } as const;

export class GrpcServer {
  private readonly sessions = new Set<ServerSession>();
  private readonly heldBack = new HeldBackAddresses();
  /** All open sockets, including those of HTTP/1.1 and those whose protocol is not known yet. */
  private readonly sockets = new Set<Socket>();
  private readonly http1: HttpServer;
  /** The answers of HTTP/1.1 that are not complete. */
  private readonly http1Answers = new Set<ServerResponse>();
  private readonly listener: Server;
  /** Gets the TLS connections of `listener`. */
  private readonly tls: ServerTls | undefined;
  private readonly clients: ClientConnections;
  private stopSweeps: (() => void) | undefined;
  private stopSamples: (() => void) | undefined;
  private draining = false;
  private paused = false;
  private listenerClosed = Promise.resolve();
  private whenEmpty: (() => void) | undefined;

  constructor(
    private readonly options: GrpcServerOptions,
    private readonly deps: { readonly log: Logger; readonly memory: Pick<Memory, "budget" | "pool"> },
  ) {
    this.clients = options.connections ?? new ClientConnections();
    const headersTimeout = http2Limits.handshakeTimeoutMs;
    this.http1 = createHttpServer(
      // There is no time limit for a body, which can be a stream of requests (/v3/watch), nor for the next request.
      {
        headersTimeout,
        maxHeaderSize: http2Limits.http1HeadBytesMax,
        requestTimeout: 0,
        keepAliveTimeout: 0,
        connectionsCheckingInterval: headersTimeout / 2,
        ...upgradeOnlyToWebSockets,
      },
      (request, response) =>
        serveInOrder(request, response, () =>
          this.guarded(request.socket, () => options.http(request, response)),
        ),
    );
    // Before the handler, which may answer at once.
    this.http1.prependListener("request", (_request, response) => this.noteAnswer(response));
    this.http1.on("connection", paceRequests);
    respectHalfOpen(this.http1);
    watchIdleConnections(this.http1);
    offerWebSockets(this.http1, (error, socket) => this.closeAfter(error, socket));
    const refusal = `rejected connection on ${options.endpoint} endpoint`;
    this.tls = options.tls && new ServerTls(options.tls, (fields) => deps.log.warn(caller, refusal, fields));
    this.listener = createNetServer({ noDelay: true, ...tcpKeepalive }, (socket) =>
      this.guarded(socket, () => this.accept(socket)),
    );
    if (!options.holdsProcess) this.listener.unref();
  }

  get connectionCount(): number {
    return this.sockets.size;
  }

  /**
   * Rejects with the socket's error (EADDRINUSE…). Port 0 lets the system choose one. For a unix socket the port is 0.
   */
  async listen(address: SocketAddress): Promise<{ readonly port: number }> {
    const { listener } = this;
    await new Promise<void>((resolve, reject) => {
      listener.once("error", reject);
      listener.listen({ ...address, backlog: http2Limits.connectionsWaitingMax }, () => {
        listener.removeListener("error", reject);
        resolve();
      });
    });
    listener.on("error", (error) => this.deps.log.warn(caller, "listener failed", { error: error.message }));
    startHeaderTimeouts(this.http1);
    const { keepaliveIntervalMs, keepaliveTimeoutMs } = this.options;
    const shortestMs = Math.min(keepaliveIntervalMs, keepaliveTimeoutMs, http2Limits.handshakeTimeoutMs);
    this.stopSweeps = fairInterval(Math.max(10, Math.min(1000, shortestMs / 4)), (nowMs) => {
      for (const { connection } of this.sessions) connection.sweep(nowMs);
    });
    // Its handlers ask whether the process was frozen.
    this.stopSamples = processLoop.samples.watch();
    const bound = listener.address();
    return { port: typeof bound === "object" && bound !== null ? bound.port : 0 };
  }

  /** Reads nothing from any client until `resume`, as if the process were suspended. */
  pause(): void {
    this.paused = true;
    for (const socket of this.sockets) socket.pause();
  }

  resume(): void {
    this.paused = false;
    for (const socket of this.sockets) socket.resume();
  }

  /**
   * Sends the clients away, to another server: accepts no new connections, sends GOAWAY on the open ones, and ends
   * streams of requests. Calls that are running or on their way are still served. Resolves when all clients are gone,
   * at the latest after `graceMs`.
   */
  async drain(options: { readonly graceMs: number }): Promise<void> {
    if (!this.draining) {
      this.draining = true;
      this.listenerClosed = new Promise<void>((resolve) => {
        this.listener.close(() => resolve());
      });
      this.http1.closeIdleConnections();
      for (const response of this.http1Answers) endWith(response);
      // The time may not suffice for all. Busy clients go first, because they would lose calls.
      this.drainSessions([...this.sessions].sort((a, b) => b.requestCount - a.requestCount));
    }
    await this.emptied(options.graceMs);
  }

  /** Drains, then ends the calls that are left and closes all connections. */
  async close(options: { readonly graceMs: number }): Promise<void> {
    await this.drain(options);
    this.stopSweeps?.();
    this.stopSamples?.();
    for (const session of [...this.sessions]) session.end();
    await this.emptied(Math.min(options.graceMs, http2Limits.farewellMs));
    for (const socket of [...this.sockets]) socket.destroy();
    // This server was never listening, so its callback gets an error that means nothing.
    this.http1.close(() => {});
    await this.listenerClosed;
  }

  /** Works in steps, because open calls and a leadership transfer must not wait for thousands of connections. */
  private drainSessions(sessions: ServerSession[]): void {
    for (const session of sessions.splice(0, http2Limits.connectionsDrainedAtOnce)) session.drain();
    if (sessions.length > 0) void processLoop.nextStep().then(() => this.drainSessions(sessions));
  }

  private noteAnswer(response: ServerResponse): void {
    const client = clientConnectionOf(response.req.socket);
    if (client !== undefined) client.calls++;
    if (this.draining) endWith(response);
    this.http1Answers.add(response);
    response.once("close", () => this.http1Answers.delete(response));
  }

  private guarded(socket: Socket, step: () => void): void {
    try {
      step();
    } catch (error) {
      this.closeAfter(error, socket);
    }
  }

  /** An exception while one connection is set up or parsed closes that connection only. A failed assertion still stops the process. */
  private closeAfter(error: unknown, socket: Socket): void {
    if (error instanceof AssertionError) throw error;
    this.deps.log.error(caller, "closed a connection after an internal error", {
      "remote-addr": formatRemoteAddress(socket),
      error,
      stacktrace: error instanceof Error ? error.stack : undefined,
    });
    socket.destroy();
  }

  private acceptSecure(socket: TLSSocket): void {
    if (socket.destroyed) return;
    if (socket.alpnProtocol === "h2") this.openSession(socket);
    else this.detect(socket);
  }

  private accept(socket: Socket): void {
    if (!makeRoom(this.options.endpoint)) {
      socket.destroy();
      this.deps.log.warn(caller, "dropped a connection: too many are open");
      return;
    }
    this.track(socket);
    this.heldBack.pass(socket, () => {
      if (this.options.tls === undefined || this.options.tls.alsoPlain) this.detect(socket);
      else this.startTls(socket);
    });
  }

  private track(socket: Socket): void {
    countConnection(socket);
    this.sockets.add(socket);
    if (!this.options.holdsProcess) socket.unref();
    if (this.paused) socket.pause();
    socket.once("close", () => {
      this.sockets.delete(socket);
      if (this.sockets.size === 0) this.whenEmpty?.();
    });
  }

  private detect(socket: Socket): void {
    // A client may reset the connection before it sends anything. That is no error of the server.
    const ignoreError = (): void => {};
    socket.on("error", ignoreError);
    const cancelTimeout = fairTimeout(http2Limits.handshakeTimeoutMs, () => socket.destroy());
    socket.once("close", cancelTimeout);
    detectProtocol(socket, (protocol) => {
      cancelTimeout();
      this.guarded(socket, () => this.serve(socket, protocol));
    });
  }

  private serve(socket: Socket, protocol: DetectedProtocol): void {
    if (protocol === "http1") this.openHttp1(socket);
    else if (protocol === "http2") {
      const reader = this.shareReads(socket);
      this.guarded(reader, () => this.openSession(reader));
    } else if (protocol === "tls" && !(socket instanceof TLSSocket)) this.startTls(socket);
    else socket.destroy();
  }

  private startTls(socket: Socket): void {
    if (this.tls === undefined) {
      socket.destroy();
      return;
    }
    this.tls
      .accept(socket, this.options.endpoint)
      .then((secure) => secure && this.acceptSecure(secure))
      .catch((error: unknown) => this.closeAfter(error, socket));
  }

  private shareReads(accepted: Socket): Socket {
    // Node.js passes the bytes of a TLS connection to OpenSSL, not through `onread`.
    if (accepted instanceof TLSSocket) return accepted;
    const socket = withSharedReads(accepted);
    if (socket !== accepted) this.track(socket);
    return socket;
  }

  private openHttp1(socket: Socket): void {
    this.admit(socket, "http", () => socket.destroy());
    this.http1.emit("connection", socket);
  }

  /** Lists the connection of a client, and opens its memory account. */
  private admit(
    socket: Socket,
    protocol: ClientConnection["protocol"],
    close: (error: ConnectionError) => void,
  ): void {
    if (this.options.endpoint === "peer") return;
    this.clients.add(socket, protocol, () =>
      close(new ConnectionError(ErrorCode.NoError, "closed by an administrator")),
    );
    openAccount(socket, this.deps.memory.budget, (reason) => {
      const fields = { "remote-addr": formatRemoteAddress(socket), reason };
      this.deps.log.warn(caller, "closed a connection because memory is nearly exhausted", fields);
      close(new ConnectionError(ErrorCode.EnhanceYourCalm, reason));
    });
  }

  private openSession(socket: Socket): void {
    this.admit(socket, "grpc", (error) => session.connection.fail(error));
    noteSpeaking(socket);
    const { options } = this;
    const { remoteAddress } = socket;
    const limitsPings = options.limitsPingsOverTls || !(socket instanceof TLSSocket);
    const session = new ServerSession(
      {
        role: "server",
        isTimeLimited: options.endpoint !== "peer",
        concurrentStreamsMax: Math.min(options.concurrentStreamsMax, http2Limits.connectionStreamsMax),
        keepalive: {
          intervalMs: options.keepaliveIntervalMs,
          timeoutMs: options.keepaliveTimeoutMs,
          peerPingMinMs: limitsPings ? options.keepaliveMinTimeMs : undefined,
        },
      },
      {
        socket,
        pool: this.deps.memory.pool,
        service: options.service,
        http: options.http,
        holdBack: (ms) => this.heldBack.add(remoteAddress, ms),
        failed: (error) => this.closeAfter(error, socket),
        closed: (closed) => this.sessions.delete(closed),
      },
    );
    this.sessions.add(session);
    if (this.draining) session.drain();
  }

  private emptied(graceMs: number): Promise<void> {
    if (this.sockets.size === 0) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, graceMs);
      this.whenEmpty = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }
}

/** Ends the connection after this answer. HTTP/1.1 has no GOAWAY, and the client would send its next request here. */
function endWith(response: ServerResponse): void {
  if (!response.headersSent) response.setHeader("Connection", "close");
}
