/**
 * One HTTP/2 connection (RFC 9113) of a server or a client: its streams, its flow-control windows and its shutdown.
 * Received frames are handled by inbound.ts; sender.ts sends.
 */

import type { Socket } from "node:net";
import { assert } from "../../base/assert.js";
import { processLoop } from "../../loop/process-loop.js";
import type { MemoryAccount } from "../../memory/budget.js";
import type { BufferPool } from "../../memory/port.js";
import { lingerThenDestroy } from "../fair-timer.js";
import { FlowWindows } from "../frames/flow-control.js";
import { Output } from "../frames/output.js";
import {
  ConnectionError,
  clientPreface,
  defaultWindowBytes,
  ErrorCode,
  Flag,
  FrameType,
  SettingId,
  streamIdMax,
} from "../frames/protocol.js";
import type { Setting } from "../frames/settings.js";
import { flushAtEndOfTurn } from "../frames/turn-flush.js";
import { http2Limits } from "../limits.js";
import { accountOf } from "../server/open-connections.js";
import type { ConnectionOptions, ConnectionOwner, ReceivingEnd } from "./connection-contract.js";
import { FloodGuard } from "./flood-guard.js";
import { Inbound } from "./inbound.js";
import { Keepalive } from "./keepalive.js";
import { ReadTurns } from "./read-turns.js";
import { Receiver } from "./receiver.js";
import { Sender } from "./sender.js";
import { Stream, type StreamHandler } from "./stream.js";
import { WindowPing, windowPingHigh, windowPingLow } from "./window-ping.js";
import { WriteTurns } from "./write-turns.js";

type Phase = "open" | "draining" | "lastStreamsNamed" | "closed";

export class Connection implements ReceivingEnd {
  readonly socket: Socket;
  readonly owner: ConnectionOwner;
  readonly streams = new Map<number, Stream>();
  readonly windows = new FlowWindows(defaultWindowBytes, http2Limits.connectionWindowBytes);
  readonly sender: Sender;
  readonly floods = new FloodGuard();
  readonly keepalive: Keepalive;
  private readonly output: Output;
  private readonly inbound: Inbound;
  readonly account: MemoryAccount;
  readonly receiving: Receiver;
  readonly reads: ReadTurns;
  private readonly writes: WriteTurns;
  private readonly resetByUs = new Set<number>();
  /** Any stream up to this id may have been reset too. A peer that lags answers thousands that have timed out here. */
  private forgottenResetId = 0;
  private phase: Phase = "open";
  private readonly windowPing = new WindowPing();
  private readonly openedMs = performance.now();

  constructor(
    readonly options: ConnectionOptions,
    {
      socket,
      owner,
      pool,
    }: { readonly socket: Socket; readonly owner: ConnectionOwner; readonly pool: BufferPool | undefined },
  ) {
    this.socket = socket;
    this.owner = owner;
    this.account = accountOf(socket);
    this.receiving = new Receiver(this);
    this.output = new Output(socket, pool);
    this.keepalive = new Keepalive(options.keepalive, performance.now());
    this.sender = new Sender({
      output: this.output,
      account: this.account,
      windows: this.windows,
      requestFlush: () => {
        this.keepalive.noteSent();
        this.requestFlush();
      },
      noteSent: () => this.keepalive.noteSent(),
      localEnd: (stream) => this.localEnd(stream),
    });
    this.writes = new WriteTurns(socket, () => this.send());
    this.inbound = new Inbound(this);
    socket.setNoDelay(true);
    this.reads = new ReadTurns(socket, (bytes) => this.received(bytes), options.isTimeLimited === true);
    socket.on("data", (chunk: Buffer) => this.reads.take(chunk));
    socket.on("drain", () => this.flush());
    socket.on("end", () => this.destroy("the peer closed the connection"));
    socket.on("error", (error) => this.destroy(error.message));
    socket.on("close", () => this.destroy("the connection was closed"));
    this.sendPreface();
  }

  get closed(): boolean {
    return this.phase === "closed";
  }

  /** Client only: all stream ids are used, so no more streams can be opened. */
  get exhausted(): boolean {
    return this.inbound.streamIds.exhausted;
  }

  /** Client only: opens the next stream. The first id is 1. */
  openStream(handler: StreamHandler): Stream {
    assert(this.options.role === "client", "only a client opens streams");
    const stream = this.addStream(this.inbound.streamIds.next());
    stream.handler = handler;
    return stream;
  }

  addStream(id: number): Stream {
    const stream = new Stream(id, this.sender.initialWindowBytes, http2Limits.streamWindowBytes);
    this.streams.set(stream.id, stream);
    return stream;
  }

  /** Ends a stream at once, with RST_STREAM. Its handler is not notified. */
  resetStream(stream: Stream, code: ErrorCode): void {
    if (this.streams.get(stream.id) !== stream) return;
    // The server knows no stream whose HEADERS still wait here, and would close the connection (section 6.4).
    const isIdle = this.options.role === "client" && stream.outbox?.head !== undefined;
    if (!isIdle) this.writeReset(stream.id, code);
    this.removeStream(stream);
  }

  /** Sends RST_STREAM, also for a stream that does not exist here. Later frames for it are ignored. */
  writeReset(streamId: number, code: ErrorCode): void {
    this.output.frameHeader(4, FrameType.ResetStream, 0, streamId);
    this.output.uint32(code);
    this.resetByUs.add(streamId);
    if (this.resetByUs.size > http2Limits.resetStreamsRemembered) {
      for (const oldest of this.resetByUs) {
        this.resetByUs.delete(oldest);
        this.forgottenResetId = Math.max(this.forgottenResetId, oldest);
        break;
      }
    }
    this.requestFlush();
  }

  wasResetByUs(streamId: number): boolean {
    return streamId <= this.forgottenResetId || this.resetByUs.has(streamId);
  }

  removeStream(stream: Stream): void {
    this.sender.forget(stream);
    this.receiving.release(stream);
    this.streams.delete(stream.id);
    stream.handler = undefined;
    stream.localClosed = true;
    stream.remoteClosed = true;
    if (this.streams.size === 0 && this.phase === "lastStreamsNamed") this.endSocket();
  }

  /** Answers a ping (section 6.7). */
  answerPing(payloadHigh: number, payloadLow: number): void {
    if (!this.windowPing.hold(payloadHigh, payloadLow)) this.writePing(payloadHigh, payloadLow, Flag.Ack);
  }

  private writePing(payloadHigh: number, payloadLow: number, flags: number): void {
    this.output.frameHeader(8, FrameType.Ping, flags, 0);
    this.output.uint32(payloadHigh);
    this.output.uint32(payloadLow);
    this.requestFlush();
  }

  writeSettings(settings: readonly Setting[], flags: number): void {
    this.output.frameHeader(settings.length * 6, FrameType.Settings, flags, 0);
    for (const [id, value] of settings) {
      this.output.uint16(id);
      this.output.uint32(value);
    }
    this.requestFlush();
  }

  writeWindowUpdate(streamId: number, increment: number): void {
    this.output.frameHeader(4, FrameType.WindowUpdate, 0, streamId);
    this.output.uint32(increment);
    this.requestFlush();
  }

  /**
   * Starts a graceful shutdown (section 6.8). The first GOAWAY names no last stream, so that requests that are
   * already on their way are still served. A ping follows it. When the peer has answered the ping, `nameLastStream`
   * sends the final GOAWAY.
   */
  drain(): void {
    if (this.phase !== "open") return;
    this.phase = "draining";
    this.writeGoAway(streamIdMax, ErrorCode.NoError, "");
    this.writePing(drainPing, drainPing, 0);
  }

  get ageMs(): number {
    return performance.now() - this.openedMs;
  }

  pingAnswered(payloadHigh: number): void {
    this.keepalive.notePingAnswered();
    if (payloadHigh === drainPing) this.nameLastStream();
    else if (payloadHigh === probePing) this.receiving.probeAnswered();
  }

  /** Sends a ping for the receiver: the answer shows that the peer has read everything before it. */
  probe(): void {
    this.writePing(probePing, probePing, 0);
  }

  nameLastStream(): void {
    if (this.phase !== "draining") return;
    this.phase = "lastStreamsNamed";
    this.writeGoAway(this.inbound.streamIds.lastPeer, ErrorCode.NoError, "");
    if (this.streams.size === 0) this.endSocket();
  }

  /** Closes the connection after everything that waits. Streams that are still open break. */
  end(): void {
    this.drain();
    this.nameLastStream();
    if (!this.closed) this.endSocket();
  }

  get isDraining(): boolean {
    return this.phase !== "open";
  }

  get refusesStreams(): boolean {
    return this.phase === "lastStreamsNamed" || this.phase === "closed";
  }

  sweep(nowMs: number): void {
    // The connection may still wait in the server's accept queue. Only the client's connect timeout limits that.
    if (this.options.role === "client" && !this.inbound.settingsSeen) return;
    const headerDueMs = nowMs - http2Limits.handshakeTimeoutMs;
    const openSinceMs = this.inbound.incompleteSinceMs;
    if (openSinceMs !== undefined && openSinceMs < headerDueMs) {
      this.fail(
        new ConnectionError(
          ErrorCode.EnhanceYourCalm,
          "the preface or a header block was not completed in time",
        ),
      );
      return;
    }
    this.receiving.sweep(nowMs);
    this.sender.sweep();
    const action = this.keepalive.sweep(nowMs);
    if (action === "ping") this.writePing(0, 0, 0);
    else if (action === "close") this.timeOut();
  }

  private timeOut(): void {
    const lingerMs = this.options.keepalive.acrossCuts?.lingerMs;
    if (lingerMs !== undefined) this.socket.unref();
    this.fail(new ConnectionError(ErrorCode.NoError, "keepalive ping failed"), lingerMs);
  }

  /** Sends GOAWAY with the code of `error` and closes the connection. */
  fail(error: ConnectionError, lingerMs?: number): void {
    if (this.closed) return;
    this.writeGoAway(this.inbound.streamIds.lastPeer, error.code, error.message);
    this.output.flush();
    this.socket.end();
    this.destroy(error.message, lingerMs);
  }

  /** Closes the connection now, without GOAWAY. */
  destroy(reason: string, lingerMs?: number): void {
    if (this.closed) return;
    this.phase = "closed";
    this.inbound.stop();
    this.reads.stall(false);
    this.output.discard();
    this.cancelStreams([...this.streams.values()]);
    lingerThenDestroy(this.socket, lingerMs);
    this.owner.closedConnection(reason);
  }

  /** Works in steps, because there may be tens of thousands of watch streams. */
  private cancelStreams(streams: readonly Stream[], from = 0): void {
    const to = from + http2Limits.streamsCancelledAtOnce;
    for (const stream of streams.slice(from, to)) {
      const { handler } = stream;
      this.removeStream(stream);
      handler?.closed(undefined);
    }
    if (to < streams.length) void processLoop.nextStep().then(() => this.cancelStreams(streams, to));
  }

  requestFlush(): void {
    const { output } = this;
    if (output.flushRequested || this.closed) return;
    output.flushRequested = true;
    flushAtEndOfTurn(this);
  }

  flush(): void {
    this.writes.take();
  }

  private send(): void {
    const { output } = this;
    output.flushRequested = false;
    if (this.closed) return;
    if (output.congested) {
      // While the peer does not read, we write only control frames. If many are waiting, the peer is flooding us.
      if (output.queuedBytes > http2Limits.controlBytesMax) this.destroy("the peer does not read");
      return;
    }
    const more = this.sender.pump();
    if (this.windowPing.isDueAfter(output.queuedBytes))
      this.writePing(windowPingHigh, windowPingLow, Flag.Ack);
    output.flush();
    this.writes.hasBacklog =
      this.sender.waitingBytes > http2Limits.outputFlushBytes && this.reads.isTimeLimited;
    if (more && !output.congested) {
      output.flushRequested = true;
      setImmediate(flushConnection, this);
    }
  }

  private received(chunk: Buffer): Buffer | undefined {
    if (this.closed) return undefined;
    this.keepalive.noteHeard();
    try {
      return this.inbound.push(chunk);
    } catch (error) {
      if (error instanceof ConnectionError) this.fail(error);
      else if (this.owner.failedConnection === undefined) throw error;
      else {
        this.owner.failedConnection(error);
        this.destroy("internal error");
      }
      return undefined;
    }
  }

  /**
   * Called when we have ended our side of a stream. After its response a server needs no more of the request (section
   * 8.1).
   */
  private localEnd(stream: Stream): void {
    if (stream.remoteClosed) this.removeStream(stream);
    else if (this.options.role === "server") this.resetStream(stream, ErrorCode.NoError);
  }

  private sendPreface(): void {
    const { role, concurrentStreamsMax } = this.options;
    const settings: Setting[] = [
      [SettingId.InitialWindowSize, http2Limits.streamWindowBytes],
      [SettingId.MaxHeaderListSize, http2Limits.headerListBytesMax],
    ];
    if (role === "server") settings.push([SettingId.MaxConcurrentStreams, concurrentStreamsMax]);
    else {
      settings.push([SettingId.EnablePush, 0]);
      this.output.part(clientPreface);
    }
    this.writeSettings(settings, 0);
    this.writeWindowUpdate(0, http2Limits.connectionWindowBytes - defaultWindowBytes);
  }

  private writeGoAway(lastStreamId: number, code: ErrorCode, text: string): void {
    const bytes = Buffer.from(text, "latin1");
    this.output.frameHeader(8 + bytes.length, FrameType.GoAway, 0, 0);
    this.output.uint32(lastStreamId);
    this.output.uint32(code);
    this.output.part(bytes);
    this.requestFlush();
  }

  private endSocket(): void {
    this.send();
    if (this.closed) return;
    this.socket.end();
    this.destroy("drained");
  }
}

/** Payload of the ping that follows the first GOAWAY. Only we interpret it, so any fixed number is right. */
const drainPing = 0x6472_6169;
const probePing = 0x7072_6f62;

function flushConnection(connection: Connection): void {
  connection.flush();
}
