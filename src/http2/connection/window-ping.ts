/**
 * Delays the answer to the ping with which grpc-go measures a connection.
 *
 * When such a peer reads data, it sends this ping and counts the bytes that arrive until the answer. If they nearly fill its window of 64 KiB
 * or more, it makes the window larger. It has one such ping on its way at a time, and no time limit for it.
 *
 * With prompt answers, each small response or event is followed by a ping, and wakes both ends once more. So the answer waits until the
 * count can matter, which takes hours on a connection with only keep-alives. Large transfers get their answers at once.
 * The peer counts the wait as round-trip time, so after a long one its window may grow a few pings later.
 */
import { http2Limits } from "../limits.js";

/** The payload of that ping. Pings that check whether the connection is alive have others. */
export const windowPingHigh = 0x02_04_10_10;
export const windowPingLow = 0x09_0e_07_07;

export class WindowPing {
  private isHeld = false;
  /** Sent since the last answer: about what the peer has counted. */
  private sentBytes = 0;

  /** A ping has arrived. Returns true if its answer waits. */
  hold(payloadHigh: number, payloadLow: number): boolean {
    if (payloadHigh !== windowPingHigh || payloadLow !== windowPingLow || this.isHeld) return false;
    this.isHeld = this.sentBytes < http2Limits.windowPingBytes;
    if (!this.isHeld) this.sentBytes = 0;
    return this.isHeld;
  }

  /** Counts bytes that are about to leave. Returns true if the caller must send the waiting answer after them. */
  isDueAfter(bytes: number): boolean {
    this.sentBytes += bytes;
    if (!this.isHeld || this.sentBytes < http2Limits.windowPingBytes) return false;
    this.isHeld = false;
    this.sentBytes = 0;
    return true;
  }
}
