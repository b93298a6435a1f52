/** Tells a cut, which silences a peer, from a fault of this member's own connections alone, such as a firewall's rule or a failed proxy. */
import { limits } from "../../base/limits.js";

export class PeerSilence {
  private heardMs = Number.NEGATIVE_INFINITY;
  /** When the last silence ended. */
  private endedMs = Number.NEGATIVE_INFINITY;

  heard(nowMs: number): void {
    if (this.isSilent(nowMs)) this.endedMs = nowMs;
    this.heardMs = nowMs;
  }

  /** True if the peer is silent, or was so lately that a connection can time out for the same reason. */
  wasRecent(nowMs: number): boolean {
    return this.isSilent(nowMs) || nowMs - this.endedMs < limits.peerSilentMsMax;
  }

  private isSilent(nowMs: number): boolean {
    return nowMs - this.heardMs > limits.peerPingMs;
  }
}
