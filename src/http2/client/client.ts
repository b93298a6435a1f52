/**
 * The gRPC client: one connection to one server. It sends and receives raw bytes.
 * After the connection is lost, the caller has to connect again.
 */
import type { Socket } from "node:net";
import { eitherSignal, onAbort } from "../../base/async/on-abort.js";
import { dial, type LookUp } from "../../base/dial.js";
import type { BufferPool } from "../../memory/port.js";
import type { TlsSocketError } from "../../tls/tls-error.js";
import { Connection } from "../connection/connection.js";
import type { ConnectionOwner } from "../connection/connection-contract.js";
import type { OutageTolerance } from "../connection/keepalive.js";
import { fairInterval, fairTimeout } from "../fair-timer.js";
import { ErrorCode, streamIdMax } from "../frames/protocol.js";
import { formatTimeout } from "../grpc/grpc-status.js";
import { encodeHeaders, type HeaderPair } from "../hpack/hpack-encoder.js";
import { http2Limits } from "../limits.js";
import { RefusedStatus, RpcStatus, StatusCode } from "../rpc.js";
import type { SocketAddress } from "../server/server-contract.js";
import type { ClientTls } from "../tls/client-tls.js";
import { type CallEvents, ClientCall, LostStatus } from "./client-call.js";
import { openSocket, settingsMissing } from "./client-connect.js";

export type { CallEvents } from "./client-call.js";

export type GrpcChannelOptions = SocketAddress & GrpcChannelSettings;

export interface GrpcChannelSettings {
  /** Undefined: plain TCP. */
  readonly tls: ClientTls | undefined;
  /** The name of the server in each request. Default: host and port. */
  readonly authority?: string | undefined;
  readonly receiveBytesMax: number;
  /** Gets back the buffers that were lent with requests. */
  readonly pool?: BufferPool;
  /** The addresses of a host name. Default: the system's answer. */
  readonly lookup?: LookUp;
  /** Gives the source address of a connection to `address`. Default, and for undefined: the system chooses it. */
  readonly sourceFor?: (address: string) => Promise<string | undefined>;
  /** Time limit for connecting, until the server's SETTINGS have arrived, ms. */
  readonly connectTimeoutMs: number;
  /**
   * The part of it within which an address must take the TCP connection, ms. The kernel of a busy machine does that at once, while its
   * program may need longer for the rest. Default: the whole limit.
   */
  readonly reachTimeoutMs?: number;
  /** An address that has neither taken nor refused the TCP connection after this time is also dialed from another port, ms. Default: never. */
  readonly redialMs?: number;
  /**
   * A ping is sent after this much silence, ms. The connection is closed if nothing arrives within
   * `keepaliveTimeoutMs`.
   */
  readonly keepaliveIntervalMs: number;
  readonly keepaliveTimeoutMs: number;
  readonly acrossCuts?: OutageTolerance;
  /** Ping only while calls are running. Servers of etcd close a connection that pings without any. Default: false. */
  readonly pingsOnlyInCalls?: boolean;
  /** False: the connection keeps the process alive only while calls are running. Default: true. */
  readonly holdsProcess?: boolean;
  /** Gives up connecting. No effect afterwards. */
  readonly signal?: AbortSignal;
  /** Called when an address of the server has taken the TCP connection. */
  readonly onReached?: () => void;
}

/** Names are lower case. Values are ASCII, or base64 if the name ends in "-bin". */
export type CallMetadata = Readonly<Record<string, string>>;

export interface GrpcClientStream {
  /**
   * Returns false when the server does not keep up: wait for `onDrain`. The caller must not change the parts
   * afterwards.
   */
  write(message: Uint8Array | readonly Uint8Array[]): boolean;
  end(): void;
  /** Until `resume`, the server can only send what fits into the window of the stream. Messages still arrive. */
  pause(): void;
  resume(): void;
  cancel(): void;
}

interface UnaryOptions {
  /** Undefined: no deadline. */
  readonly timeoutMs: number | undefined;
  readonly metadata: CallMetadata;
  readonly signal?: AbortSignal | undefined;
  /** See `CallEvents`. */
  readonly onData?: (() => void) | undefined;
}

/**
 * Connects to the first address of the server that can take calls. Rejects with the socket's error if no address takes the connection,
 * with HandshakeError if one does and then fails, and with RpcStatus Unavailable after the time limit. If the host has several addresses,
 * an AggregateError has all reasons.
 */
export async function connectGrpc(options: GrpcChannelOptions): Promise<GrpcChannel> {
  const { connectTimeoutMs, reachTimeoutMs = connectTimeoutMs, holdsProcess } = options;
  const late = new AbortController();
  const limit = (ms: number): (() => void) => {
    const status = new RpcStatus(StatusCode.Unavailable, `no connection within ${ms} ms`);
    return fairTimeout(ms, () => late.abort(status), holdsProcess);
  };
  const [cancelTimeout, cancelReach] = [limit(connectTimeoutMs), limit(reachTimeoutMs)];
  const onReached = (): void => {
    cancelReach();
    options.onReached?.();
  };
  try {
    return await dial("path" in options ? undefined : options.host, {
      open: async (address, signal) => {
        const channel = new GrpcChannel(
          options,
          await openSocket(options, { ...options, onReached }, { address, signal }),
        );
        await channel.whenGreeted(signal);
        return channel;
      },
      lookup: options.lookup,
      signal: eitherSignal(late.signal, options.signal),
    });
  } finally {
    cancelTimeout();
    cancelReach();
  }
}

export class GrpcChannel implements ConnectionOwner {
  private readonly connection: Connection;
  private readonly stopSweeps: () => void;
  private closeReason: string | undefined;
  private tlsError: TlsSocketError | undefined;
  /** Settles `whenGreeted`. */
  private onGreeted: () => void = () => {};
  private onLost: (reason: string) => void = () => {};
  /** Calls whose streams are open. */
  private running = 0;
  /** Starts each call that waits until the server allows another stream. */
  private readonly queue = new Map<ClientCall, () => void>();

  constructor(
    private readonly options: GrpcChannelOptions,
    private readonly socket: Socket,
  ) {
    const { keepaliveIntervalMs, keepaliveTimeoutMs } = options;
    // Before the listener of `Connection`, which closes the channel.
    socket.once("error", (error) => {
      this.tlsError = error;
    });
    this.connection = new Connection(
      {
        role: "client",
        concurrentStreamsMax: 0,
        keepalive: {
          intervalMs: keepaliveIntervalMs,
          timeoutMs: keepaliveTimeoutMs,
          acrossCuts: options.acrossCuts,
          peerPingMinMs: undefined,
        },
      },
      { socket, owner: this, pool: options.pool },
    );
    const sweepMs = Math.max(10, Math.min(1000, keepaliveIntervalMs / 4, keepaliveTimeoutMs / 4));
    this.stopSweeps = fairInterval(sweepMs, (nowMs) => {
      if (options.pingsOnlyInCalls !== true || this.connection.streams.size > 0) this.connection.sweep(nowMs);
    });
  }

  /** Resolves after the server's SETTINGS. Errors: HandshakeError if the connection ends before, or `signal` is aborted. */
  whenGreeted(signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      const stopListening = onAbort(signal, () => this.close());
      this.onGreeted = () => {
        stopListening();
        resolve();
      };
      this.onLost = (reason) => reject(settingsMissing(this.socket, reason, this.tlsError));
    });
  }

  greeted(): void {
    this.onGreeted();
  }

  /** The server's address; undefined for a unix socket, and after the connection has ended. */
  get remoteAddress(): string | undefined {
    return this.socket.remoteAddress;
  }

  /** Already true when the calls of a broken connection end, so that they are not repeated there. */
  get closed(): boolean {
    return this.connection.closed || this.closeReason !== undefined;
  }

  /** True if the server's answer to a ping is late, so that the connection may be about to time out. */
  get isOverdue(): boolean {
    return this.connection.keepalive.isOverdue;
  }

  /**
   * Starts a call with any number of messages in both directions. `onEnd` is called once, and never before this
   * returns. While the server allows no more streams, the call waits. `timeoutMs` undefined: no deadline.
   */
  openStream(path: string, metadata: CallMetadata, events: CallEvents, timeoutMs?: number): GrpcClientStream {
    const call = new ClientCall(this.options.receiveBytesMax, {
      connection: this.connection,
      events,
      ended: () => this.callEnded(call),
    });
    const refusal = this.refusal();
    if (refusal !== undefined) {
      queueMicrotask(() => call.cancel(refusal));
      return call;
    }
    if (timeoutMs !== undefined) call.limit(timeoutMs);
    const start = (): void => {
      this.running++;
      if (this.running === 1 && this.options.holdsProcess === false) this.socket.ref();
      call.start(this.headBlock(path, metadata, events.onData === undefined ? timeoutMs : undefined));
    };
    if (this.hasRoom) start();
    else this.queue.set(call, start);
    return call;
  }

  /** Makes a call with one request and one response. Rejects with RpcStatus. */
  unary(
    path: string,
    message: Uint8Array | readonly Uint8Array[],
    { timeoutMs, metadata, signal, onData }: UnaryOptions,
  ): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      let response: Uint8Array | undefined;
      const stopListening = onAbort(signal, () => call.cancel());
      const events: CallEvents = {
        onMessage: (bytes) => {
          response = bytes;
        },
        onData,
        onDrain: () => {},
        onEnd: (status) => {
          stopListening();
          if (status.code !== StatusCode.Ok) reject(status);
          else if (response === undefined) reject(new LostStatus(StatusCode.Internal, "no response message"));
          else resolve(response);
        },
      };
      const call = this.openStream(path, metadata, events, timeoutMs);
      call.write(message);
      call.end();
    });
  }

  /** Reads nothing from the server until `resume`, as if the process were suspended. */
  pause(): void {
    this.socket.pause();
  }

  resume(): void {
    this.socket.resume();
  }

  /** Starts no new calls, and closes the connection when the running ones have ended. */
  drain(): void {
    this.notifyClosed("the channel is no longer used");
    this.connection.drain();
    // A server opens no streams, so there are none on their way.
    this.connection.nameLastStream();
  }

  /** Closes the connection. All calls end with Unavailable. */
  close(): void {
    this.connection.destroy("the channel was closed");
  }

  /**
   * Allows no new calls. The server has not processed the streams above `lastStreamId`; the others may still succeed
   * (RFC 9113, section 6.8).
   */
  goAway(lastStreamId: number, code: number, text: string): void {
    this.notifyClosed(`the server goes away, error code ${code}${text === "" ? "" : `: ${text}`}`);
    for (const stream of [...this.connection.streams.values()]) {
      if (stream.id <= lastStreamId) continue;
      const { handler } = stream;
      this.connection.removeStream(stream);
      handler?.closed(ErrorCode.RefusedStream);
    }
  }

  closedConnection(reason: string): void {
    this.stopSweeps();
    this.notifyClosed(reason);
  }

  private callEnded(call: ClientCall): void {
    this.queue.delete(call);
    if (!call.hasStarted) return;
    this.running--;
    const [next] = this.queue;
    if (next !== undefined && this.refusal() === undefined && this.hasRoom) {
      this.queue.delete(next[0]);
      next[1]();
    }
    if (this.running === 0 && this.options.holdsProcess === false) this.socket.unref();
  }

  private get hasRoom(): boolean {
    return this.running < Math.min(this.connection.sender.peerStreamsMax, http2Limits.connectionStreamsMax);
  }

  private refusal(): RpcStatus | undefined {
    if (this.connection.exhausted) this.goAway(streamIdMax, ErrorCode.NoError, "no stream ids are left");
    if (!this.closed) return undefined;
    return new RefusedStatus(StatusCode.Unavailable, this.closeReason ?? "the connection is closed");
  }

  private headBlock(path: string, metadata: CallMetadata, timeoutMs: number | undefined): Buffer {
    const pairs: HeaderPair[] = [
      [":method", "POST"],
      [":scheme", this.options.tls === undefined ? "http" : "https"],
      [":path", path],
      [":authority", this.options.authority ?? authorityOf(this.options)],
      ["content-type", "application/grpc"],
      ["te", "trailers"],
    ];
    if (timeoutMs !== undefined) pairs.push(["grpc-timeout", formatTimeout(timeoutMs)]);
    pairs.push(...Object.entries(metadata));
    return encodeHeaders(pairs);
  }

  private notifyClosed(reason: string): void {
    if (this.closeReason !== undefined) return;
    this.closeReason = reason;
    for (const call of [...this.queue.keys()]) call.cancel(new RefusedStatus(StatusCode.Unavailable, reason));
    this.onLost(reason);
  }
}

/** The `:authority` of all requests. For a unix socket it is "localhost", as in gRPC's own libraries. */
function authorityOf(address: SocketAddress): string {
  if ("path" in address) return "localhost";
  const { host, port } = address;
  return `${host.includes(":") ? `[${host}]` : host}:${port}`;
}
