/**
 * Writes Raft messages to the stream of a call, and bounds what waits there. Messages that do not fit are dropped, because Raft repeats
 * them. So memory is bounded, and a slow peer delays nobody else.
 */
import { partsBytes } from "../../base/bytes.js";
import type { Counter } from "../../base/etcd/metrics.js";
import { limits } from "../../base/limits.js";
import type { MessageParts } from "../../core/raft/message-codec.js";
import type { BufferPool } from "../../memory/port.js";

export class Outlet {
  /** Written since the peer last kept up. */
  private waitingBytes = 0;

  constructor(
    /** Returns false if much is waiting; `drained` must be called then when there is room again. */
    private readonly write: (message: MessageParts) => boolean,
    private readonly sent: Counter,
    private readonly pool: BufferPool,
  ) {}

  /**
   * False if the peer does not keep up: the message is dropped. What counts is what waits already, so that a message above the limit can
   * leave.
   */
  send(message: MessageParts): boolean {
    if (this.waitingBytes > limits.peerQueueBytesMax) return false;
    const bytes = partsBytes(message);
    this.sent.add(bytes);
    const parts = bytes < limits.entryBufferBytesMin ? message : message.map((part) => lent(part, this.pool));
    if (!this.write(parts)) this.waitingBytes += bytes;
    return true;
  }

  drained(): void {
    this.waitingBytes = 0;
  }
}

/** The log may drop an entry before the transport has sent it. */
function lent(part: Uint8Array, pool: BufferPool): Uint8Array {
  if (part.length < limits.entryBufferBytesMin || !pool.owns(part)) return part;
  // Another object, because the log may send the same one to another peer.
  const view = part.subarray();
  pool.share(part);
  pool.lend(part, view);
  return view;
}
