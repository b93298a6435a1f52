/** Flow-control windows (RFC 9113, sections 5.2 and 6.9). */
import { windowBytesMax } from "./protocol.js";

/**
 * The send and the receive window of a connection or of a stream. `Stream` extends this class, so that a stream and
 * its windows are one object. With a thousand open streams, little of one stream is in the CPU cache, and
 * separate objects cost two more cache misses for each message.
 *
 * Consumed bytes are returned to the peer in one WINDOW_UPDATE when they are half of the window. So updates are rare,
 * and arrive before the peer has to wait.
 *
 * Example, a receive window of 100: received 60 → 40 left; consumed 30 → 30 due, no update; consumed 30 more → 60
 * due, an update of 60, 100 left.
 */
export class FlowWindows {
  private receiveLeftBytes: number;
  private receiveDueBytes = 0;

  constructor(
    /** Bytes that we may still send. Negative if the peer has reduced its initial window (section 6.9.2). */
    public sendBytes: number,
    private readonly receiveFullBytes: number,
  ) {
    this.receiveLeftBytes = receiveFullBytes;
  }

  /** Returns false if the window exceeds 2^31−1 bytes: FLOW_CONTROL_ERROR. */
  growSend(increment: number): boolean {
    this.sendBytes += increment;
    return this.sendBytes <= windowBytesMax;
  }

  /** Returns false if the peer has sent more than allowed: FLOW_CONTROL_ERROR. */
  noteReceived(bytes: number): boolean {
    this.receiveLeftBytes -= bytes;
    return this.receiveLeftBytes >= 0;
  }

  /** Counts bytes as consumed. Returns the increment to announce now, or 0. */
  noteConsumed(bytes: number): number {
    this.receiveDueBytes += bytes;
    return this.receiveDueBytes * 2 < this.receiveFullBytes ? 0 : this.takeDue(0);
  }

  /** Returns the increment for all that is consumed, and for `extraBytes` by which the window grows. */
  takeDue(extraBytes: number): number {
    this.receiveDueBytes += extraBytes;
    const increment = this.receiveDueBytes;
    this.receiveDueBytes = 0;
    this.receiveLeftBytes += increment;
    return increment;
  }
}
