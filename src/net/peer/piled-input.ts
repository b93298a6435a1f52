/**
 * After a freeze of this process, the peers have closed its connections. That shows only behind the input that has piled up, and what is
 * written before then is lost.
 */
import { limits } from "../../base/limits.js";
import { socketsRead } from "../../base/next-turn.js";

export class PiledInput {
  isUnread = false;
  private awakeMs = Number.POSITIVE_INFINITY;

  constructor(private readonly wasRead: () => void) {}

  /** To be called at each tick, and before `isUnread` is used. */
  noteAwake(nowMs: number): void {
    if (nowMs - this.awakeMs > limits.peerSilentMsMax) void this.read();
    this.awakeMs = nowMs;
  }

  private async read(): Promise<void> {
    this.isUnread = true;
    await socketsRead();
    this.isUnread = false;
    this.wasRead();
  }
}
