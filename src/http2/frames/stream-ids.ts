/**
 * The stream ids that a connection has used (RFC 9113, section 5.1.1). Ids only increase, and those of a client are
 * odd.
 */
import { ConnectionError, ErrorCode, streamIdMax } from "./protocol.js";

export class StreamIds {
  lastPeer = 0;
  private lastLocal = -1;

  constructor(private readonly role: "server" | "client") {}

  next(): number {
    this.lastLocal += 2;
    return this.lastLocal;
  }

  /** True if all ids are used: the client needs a new connection. */
  get exhausted(): boolean {
    return this.lastLocal + 2 > streamIdMax;
  }

  /** True if a HEADERS frame with this id opens a new stream of a client. */
  opensStream(streamId: number): boolean {
    return this.role === "server" && streamId % 2 === 1 && streamId > this.lastPeer;
  }

  /** Throws if the stream was never opened: only HEADERS and PRIORITY are allowed there (section 5.1). */
  checkNotIdle(streamId: number, what: string): void {
    const client = this.role === "client";
    const local = client ? streamId % 2 === 1 : streamId % 2 === 0;
    const last = local ? this.lastLocal : this.lastPeer;
    if (streamId > last)
      throw new ConnectionError(ErrorCode.ProtocolError, `${what} on idle stream ${streamId}`);
  }
}
