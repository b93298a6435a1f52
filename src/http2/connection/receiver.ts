/**
 * The receive windows of one connection. The window of the connection is reopened as soon as data arrives, so that a stalled stream
 * blocks no other. That of a stream is reopened when its handler has consumed the data.
 *
 * A stream may send a megabyte unasked, and a connection may have thousands. So during congestion a SETTINGS frame narrows the windows
 * of all its streams (RFC 9113, section 6.9.2), and a long request gets more only with its reservation. Small calls, such as
 * keep-alives, pass as before. Data is still checked against the wide window, because it may have been sent before the frame arrived.
 *
 * HAProxy stops reading its client when one stream has no window, so the request that has its reservation never arrives, and no keep-alive
 * either. Such a connection gets its wide windows back until the congestion has ended.
 */

import { limits } from "../../base/limits.js";
import { type MemoryAccount, MemoryUse } from "../../memory/budget.js";
import { fairTimeout } from "../fair-timer.js";
import type { FlowWindows } from "../frames/flow-control.js";
import { ConnectionError, ErrorCode, SettingId, StreamError } from "../frames/protocol.js";
import type { Setting } from "../frames/settings.js";
import { http2Limits } from "../limits.js";
import type { Stream } from "./stream.js";

interface ReceiverDeps {
  readonly windows: FlowWindows;
  readonly streams: ReadonlyMap<number, Stream>;
  readonly account: MemoryAccount;
  readonly reads: { stall(isStalled: boolean): void };
  writeWindowUpdate(streamId: number, increment: number): void;
  /** Calls `probeAnswered` after a round trip. */
  probe(): void;
  writeSettings(settings: readonly Setting[], flags: number): void;
}

export class Receiver {
  private bufferedBytes = 0;
  /** The `performance.now()` at which the windows became narrow; undefined while they are wide. */
  private narrowSinceMs: number | undefined;
  /** True if narrow windows have stopped all streams of the peer. */
  private needsWideWindows = false;
  /** The request after whose window a ping was sent. */
  private probed: Stream | undefined;
  private probedMs = 0;
  private receivedFrames = 0;
  /** The request that was last let in. */
  private admitted: Stream | undefined;
  private readonly urgent = new Set<Stream>();

  constructor(private readonly connection: ReceiverDeps) {}

  receive(stream: Stream | undefined, bytes: number): void {
    const { windows, account } = this.connection;
    if (!windows.noteReceived(bytes)) {
      throw new ConnectionError(ErrorCode.FlowControlError, "more data than the connection's window");
    }
    this.receivedFrames++;
    if (stream !== undefined) {
      stream.bufferedBytes += bytes;
      this.bufferedBytes += bytes;
      account.count(MemoryUse.Requests, bytes);
      if (this.bufferedBytes > http2Limits.narrowWindowBytes && account.isCongested) this.narrow();
    }
    const increment = windows.noteConsumed(bytes);
    if (increment > 0) this.connection.writeWindowUpdate(0, increment);
    if (stream !== undefined && this.bufferedBytes > http2Limits.connectionReceiveBytesMax) {
      throw new StreamError(stream.id, ErrorCode.EnhanceYourCalm, "too much unread data on the connection");
    }
  }

  /** The handler has consumed `bytes`: they are no longer buffered, and the peer may send as many again. */
  consume(stream: Stream, bytes: number): void {
    // A stream that has ended was released as a whole.
    if (stream.bufferedBytes === 0) return;
    this.connection.account.count(MemoryUse.Requests, -bytes);
    this.bufferedBytes -= bytes;
    stream.bufferedBytes -= bytes;
    const early = Math.min(bytes, stream.grantedEarlyBytes);
    stream.grantedEarlyBytes -= early;
    this.grow(stream, bytes - early);
  }

  /**
   * Lets the peer send `bytes` more before the handler has consumed them: they belong to an incomplete message, which
   * may be larger than the stream's window.
   */
  grantEarly(stream: Stream, bytes: number): void {
    stream.grantedEarlyBytes += bytes;
    this.grow(stream, bytes);
  }

  /** The only request of the stream needs no reservation, or has it: lets the peer send the rest at full speed. */
  admit(stream: Stream): void {
    this.admitted = stream;
    this.connection.reads.stall(false);
    this.grantEarly(stream, stream.bufferedBytes - stream.grantedEarlyBytes);
    if (stream.isWidened || this.narrowSinceMs === undefined) return;
    stream.isWidened = true;
    const { streamWindowBytes, narrowWindowBytes } = http2Limits;
    this.announce(stream, stream.takeDue(streamWindowBytes - narrowWindowBytes));
    if (this.probed !== undefined) return;
    this.probed = stream;
    this.probedMs = performance.now();
    this.connection.probe();
  }

  /** The peer has got the window of the request that was let in, however far away it is. If it sends nothing now, it is blocked. */
  probeAnswered(): void {
    const { receivedFrames, probed } = this;
    if (probed === undefined) return;
    const check = (): void => {
      this.probed = undefined;
      if (this.receivedFrames !== receivedFrames || probed.remoteClosed || probed.bufferedBytes === 0) return;
      this.needsWideWindows = true;
      this.widen();
    };
    // A distant peer also pauses for a round trip whenever it has used up the window of the connection.
    fairTimeout(http2Limits.blockedPeerMs + 2 * (performance.now() - this.probedMs), check, false);
  }

  /** The connection is not stalled while this stream is open: a lease would expire behind the other calls of its client. */
  keepReading(stream: Stream): void {
    this.urgent.add(stream);
  }

  /** Stops reading until `turn` resolves, or another request is let in: the peer has sent much before its windows were narrow. */
  stall(stream: Stream, reserved: Promise<void>): void {
    // It was let in before the congestion began.
    if (this.admitted === stream) this.admitted = undefined;
    if (this.admitted?.remoteClosed === false || this.urgent.size > 0) return;
    const { reads } = this.connection;
    reads.stall(true);
    void reserved.then(() => reads.stall(false));
  }

  /** The stream has ended. Its buffered data no longer counts. */
  release(stream: Stream): void {
    const { account } = this.connection;
    account.count(MemoryUse.Requests, -stream.bufferedBytes);
    account.count(MemoryUse.Streams, -stream.countedBytes);
    stream.countedBytes = 0;
    this.bufferedBytes -= stream.bufferedBytes;
    stream.bufferedBytes = 0;
    if (this.urgent.size > 0) this.urgent.delete(stream);
  }

  /** Widens the windows again after a congestion. */
  sweep(nowMs: number): void {
    if (this.connection.account.isCongested) return;
    this.needsWideWindows = false;
    if (nowMs - (this.narrowSinceMs ?? nowMs) >= http2Limits.narrowMsMin) this.widen();
  }

  private widen(): void {
    if (this.narrowSinceMs === undefined) return;
    this.narrowSinceMs = undefined;
    this.connection.writeSettings([[SettingId.InitialWindowSize, http2Limits.streamWindowBytes]], 0);
  }

  private narrow(): void {
    if (this.narrowSinceMs !== undefined || this.needsWideWindows) return;
    const { account, streams } = this.connection;
    if (!account.isFlooded && this.bufferedBytes <= limits.backedUpBytes) return;
    this.narrowSinceMs = performance.now();
    this.connection.writeSettings([[SettingId.InitialWindowSize, http2Limits.narrowWindowBytes]], 0);
    // What is consumed and not yet announced may be more than the whole new window.
    for (const stream of streams.values()) this.announce(stream, stream.takeDue(0));
  }

  private grow(stream: Stream, bytes: number): void {
    if (stream.remoteClosed) return;
    this.announce(
      stream,
      this.narrowSinceMs === undefined ? stream.noteConsumed(bytes) : stream.takeDue(bytes),
    );
  }

  private announce(stream: Stream, increment: number): void {
    if (increment > 0 && !stream.remoteClosed) this.connection.writeWindowUpdate(stream.id, increment);
  }
}
