/**
 * Handles received data for a few milliseconds in each turn of the event loop. One packet can have a thousand small requests, and
 * Node.js reads up to 32 of them in a row from a connection that has more. Other connections would wait until all are begun.
 */
import type { Socket } from "node:net";
import { keptBytes } from "../base/runtime/shared-reads.js";
import { http2Limits } from "./limits.js";

export class ReadTurns {
  /** Data for the next turns. Not empty while the socket is paused; a socket that is just opened may read nevertheless. */
  private waiting: Buffer[] = [];
  private isStalled = false;

  constructor(
    private readonly socket: Socket,
    /** Handles received bytes. Returns those that are left when its time is up. Returns nothing once the connection is closed. */
    private readonly handle: (bytes: Buffer) => Buffer | undefined,
  ) {}

  take(bytes: Buffer): void {
    if (this.waiting.length > 0) {
      this.waiting.push(keptBytes(bytes));
      this.socket.pause();
      return;
    }
    const isLong = bytes.length >= http2Limits.longReadBytesMin;
    const startedMs = isLong ? performance.now() : 0;
    const rest = this.handle(bytes);
    if (rest !== undefined) this.waiting.push(keptBytes(rest));
    else if (isLong && performance.now() - startedMs >= http2Limits.readMsMax) this.waiting.push(nothing);
    else return;
    this.socket.pause();
    setImmediate(this.continue);
  }

  /** While this is true, received data stays with the system. */
  stall(isStalled: boolean): void {
    if (isStalled === this.isStalled) return;
    this.isStalled = isStalled;
    if (isStalled) this.socket.pause();
    else if (this.waiting.length === 0) this.socket.resume();
  }

  private readonly continue = (): void => {
    const [next, ...others] = this.waiting;
    const rest = this.handle(next!);
    this.waiting = rest === undefined ? others : [rest, ...others];
    if (this.waiting.length > 0) setImmediate(this.continue);
    else if (!this.isStalled) this.socket.resume();
  };
}

const nothing = Buffer.alloc(0);
