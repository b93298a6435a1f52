/**
 * Handles received data for a few milliseconds in each turn of the event loop. One packet can have a thousand small requests, and
 * Node.js reads up to 32 of them in a row from a connection that has more. Other connections would wait until all are begun.
 * A connection that stays behind gets more time (loop/slow-reads.ts).
 */

import type { Socket } from "node:net";
import { keptBytes } from "../../base/runtime/shared-reads.js";
import { hostOf } from "../../loop/client.js";
import { processLoop } from "../../loop/process-loop.js";
import { http2Limits } from "../limits.js";
import { formatRemoteAddress } from "../server/remote-address.js";

export class ReadTurns {
  /** Data for the next turns. A socket that is just opened may read although it is paused. */
  private readonly waiting: Buffer[] = [];
  private isStalled = false;
  private untimedBytes = 0;
  /** The time left in this turn; undefined for a connection that has received little. */
  private leftMs: number | undefined;
  /** Set while it has used up its time in each turn. A closed socket has no address. */
  private behind: { readonly host: string; readonly sinceMs: number } | undefined;

  constructor(
    private readonly socket: Socket,
    /** Handles received bytes. Returns those that are left after `readMsMax`. Returns nothing once the connection is closed. */
    private readonly handle: (bytes: Buffer) => Buffer | undefined,
    /** False: all data is handled as it arrives. It can become true at any time. */
    public isTimeLimited: boolean,
  ) {}

  take(bytes: Buffer): void {
    // TLS delivers each record by itself, so short chunks add up.
    this.untimedBytes += bytes.length;
    if (this.isTimeLimited && this.untimedBytes >= http2Limits.untimedReadBytesMax)
      this.leftMs ??= this.beginTurn();
    let rest: Buffer | undefined = bytes;
    while (rest !== undefined && !this.isTimeUp) {
      const startedMs = this.leftMs === undefined ? 0 : performance.now();
      rest = this.handle(rest);
      if (this.leftMs !== undefined) this.leftMs -= performance.now() - startedMs;
    }
    if (rest !== undefined) this.waiting.push(keptBytes(rest));
    if (this.isTimeUp) this.socket.pause();
  }

  /** While this is true, received data stays with the system. */
  stall(isStalled: boolean): void {
    if (isStalled === this.isStalled) return;
    this.isStalled = isStalled;
    if (isStalled) this.socket.pause();
    else if (!this.isTimeUp) this.socket.resume();
  }

  private get isTimeUp(): boolean {
    return this.leftMs !== undefined && this.leftMs <= 0;
  }

  /** Returns its time. */
  private beginTurn(): number {
    const { behind } = this;
    setImmediate(this.endTurn);
    const extraMs = behind ? processLoop.reads.extraMs(behind.host, performance.now() - behind.sinceMs) : 0;
    return http2Limits.readMsMax + extraMs;
  }

  private readonly endTurn = (): void => {
    const { isTimeUp, behind } = this;
    if (isTimeUp && behind === undefined) {
      this.behind = { host: hostOf({ peer: formatRemoteAddress(this.socket) }), sinceMs: performance.now() };
      processLoop.reads.count(this.behind.host, 1);
    } else if (!isTimeUp && behind !== undefined) {
      this.behind = undefined;
      processLoop.reads.count(behind.host, -1);
    }
    this.untimedBytes = 0;
    this.leftMs = isTimeUp ? this.beginTurn() : undefined;
    if (!isTimeUp) return;
    for (const bytes of this.waiting.splice(0)) this.take(bytes);
    if (!this.isTimeUp && !this.isStalled) this.socket.resume();
  };
}
