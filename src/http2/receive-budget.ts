/**
 * Flow control for received data (RFC 9113, section 5.2). The connection's window opens again as soon as data
 * arrives, so that a stream whose handler does not read cannot block the others. A stream's window opens again when
 * its handler has consumed the data. The buffered data of all streams together is bounded: the stream that exceeds
 * the bound is reset. It is also charged to the memory budget.
 */
import { type MemoryAccount, MemoryUse } from "../base/memory-budget.js";
import type { FlowWindows } from "./flow-control.js";
import { http2Limits } from "./limits.js";
import { ConnectionError, ErrorCode, StreamError } from "./protocol.js";
import type { Stream } from "./stream.js";

export class ReceiveBudget {
  private bufferedBytes = 0;

  constructor(
    /** The windows of the connection. */
    private readonly windows: FlowWindows,
    private readonly announce: (streamId: number, increment: number) => void,
    private readonly account: MemoryAccount,
  ) {}

  receive(stream: Stream | undefined, bytes: number): void {
    if (!this.windows.noteReceived(bytes)) {
      throw new ConnectionError(ErrorCode.FlowControlError, "more data than the connection's window");
    }
    const increment = this.windows.noteConsumed(bytes);
    if (increment > 0) this.announce(0, increment);
    if (stream === undefined) return;
    stream.bufferedBytes += bytes;
    this.bufferedBytes += bytes;
    this.account.charge(MemoryUse.Requests, bytes);
    if (this.bufferedBytes > http2Limits.connectionReceiveBytesMax) {
      throw new StreamError(stream.id, ErrorCode.EnhanceYourCalm, "too much unread data on the connection");
    }
  }

  /** The handler has consumed `bytes`: they are no longer buffered, and the peer may send as many again. */
  consume(stream: Stream, bytes: number): void {
    // A stream that has ended was released as a whole.
    if (stream.bufferedBytes === 0) return;
    this.account.release(MemoryUse.Requests, bytes);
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

  /** Charges memory until the stream ends. */
  charge(stream: Stream, bytes: number): void {
    this.account.charge(MemoryUse.Requests, bytes);
    stream.chargedBytes += bytes;
  }

  /** The stream has ended. Its buffered data no longer counts. */
  release(stream: Stream): void {
    this.account.release(MemoryUse.Requests, stream.bufferedBytes + stream.chargedBytes);
    stream.chargedBytes = 0;
    this.bufferedBytes -= stream.bufferedBytes;
    stream.bufferedBytes = 0;
  }

  private grow(stream: Stream, bytes: number): void {
    if (stream.remoteClosed) return;
    const increment = stream.noteConsumed(bytes);
    if (increment > 0) this.announce(stream.id, increment);
  }
}
