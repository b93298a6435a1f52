/**
 * The time in which a turn reads a client's socket. A connection that stays behind gets more, because its calls must reach a queue of the
 * server: in a socket, their deadlines pass unseen.
 */
import { loopFigures } from "./figures.js";

export class SlowReads {
  /** The number of connections that have used up their time in their last turn, by host. */
  private readonly behind = new Map<string, number>();

  /** A connection has fallen behind (1), or has caught up (-1). */
  count(host: string, change: 1 | -1): void {
    const count = (this.behind.get(host) ?? 0) + change;
    if (count === 0) this.behind.delete(host);
    else this.behind.set(host, count);
  }

  /** The additional time in this turn for a connection that has been behind for `behindMs`. */
  extraMs(host: string, behindMs: number): number {
    const shareMs = loopFigures.catchUpReadMsMax / (this.behind.size * this.behind.get(host)!);
    return Math.min(loopFigures.catchUpReadPart * behindMs, shareMs);
  }
}
