/**
 * After a freeze of this process, peers may have closed its connections, and clients may have cancelled their writes. Both show only behind
 * the input that has piled up, so proposals wait until that is read.
 */
import { socketsRead } from "../../base/async/next-turn.js";
import { freezeMs } from "../../base/async/shared-interval.js";

export class PiledInput {
  isUnread = false;
  private awakeMs = Number.POSITIVE_INFINITY;

  constructor(private readonly wasRead: () => void) {}

  /** Call it at each tick, and before `isUnread` is used. */
  noteAwake(nowMs: number): void {
    if (nowMs - this.awakeMs > freezeMs) void this.read();
    this.awakeMs = nowMs;
  }

  private async read(): Promise<void> {
    this.isUnread = true;
    await socketsRead();
    this.isUnread = false;
    this.wasRead();
  }
}
