/** Writes one of the two streams that a member has opened to this one. */

import { concatBytes, partsBytes } from "../../base/bytes.js";
import type { Counter } from "../../base/etcd/metrics.js";
import { limits } from "../../base/limits.js";
import type { Clock } from "../../core/ports/clock.js";
import type { MessageParts } from "../../core/raft/message-codec.js";
import type { HttpResponse } from "../../http2/server/server-contract.js";
import type { BufferPool } from "../../memory/port.js";
import { aliveFrames, encodeFrame, type StreamKind } from "./frames.js";

/** Up to this size, one write of a copy is faster than a write of the parts. */
const copiedBytesMax = 16 * 1024;

export interface PeerStream {
  readonly kind: StreamKind;
  readonly response: HttpResponse;
}

export class StreamWriter {
  private readonly cancelAlive: () => void;

  /** `response` is still without a head. `ended` is called once, when the stream is over. */
  constructor(
    private readonly kind: StreamKind,
    private readonly response: HttpResponse,
    private readonly deps: {
      readonly clock: Pick<Clock, "every">;
      readonly sent: Counter;
      readonly pool: BufferPool;
      readonly ended: () => void;
    },
  ) {
    // The stream ends with its connection. Chunks would take three writes for each message, and more work at the peer.
    response.removeHeader?.("Transfer-Encoding");
    // The first write also sends the head, for which the peer waits.
    this.sayAlive();
    this.cancelAlive = deps.clock.every(limits.peerAliveMs, () => this.sayAlive());
    response.on("error", () => {});
    response.once("close", () => {
      this.cancelAlive();
      deps.ended();
    });
  }

  /** Sends the message now, before this member writes its own log. False if the peer does not keep up: the message is dropped. */
  write(message: MessageParts): boolean {
    if (this.response.writableLength > limits.peerQueueBytesMax) return false;
    const { pool } = this.deps;
    const parts = encodeFrame(this.kind, message);
    // node:http corks a socket that is not corked, and sends at the end of the turn.
    const { socket } = this.response;
    socket?.cork();
    if (partsBytes(parts) <= copiedBytesMax) this.send(concatBytes(parts));
    else
      for (const part of parts) {
        pool.share(part);
        this.send(part, () => pool.giveBack(part));
      }
    socket?.uncork();
    return true;
  }

  end(): void {
    this.response.end();
  }

  /** Drops what waits for the peer. */
  destroy(): void {
    this.response.destroy();
  }

  private sayAlive(): void {
    this.send(aliveFrames[this.kind]);
  }

  /** `sent` is called when the system has the bytes, and perhaps never if the stream breaks. */
  private send(bytes: Uint8Array, sent?: () => void): void {
    this.deps.sent.add(bytes.length);
    this.response.write(bytes, sent);
  }
}
