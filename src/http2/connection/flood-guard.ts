/**
 * Limits frames that cost a peer almost nothing but cost us work: streams that are opened and reset at once
 * (CVE-2023-44487), streams that the peer makes us reset (CVE-2025-8671), SETTINGS, PING, PRIORITY, empty DATA. Each
 * kind has a token bucket. A peer that empties one gets ENHANCE_YOUR_CALM, and the connection ends.
 */

import { ConnectionError, ErrorCode } from "../frames/protocol.js";
import { http2Limits } from "../limits.js";

export class FloodGuard {
  /** Streams that were reset before they were answered, by the peer or because of an error of the peer. */
  readonly resets = new TokenBucket(
    "stream resets",
    http2Limits.streamResetsBurst,
    http2Limits.streamResetsPerSecond,
  );
  readonly settings = new TokenBucket(
    "SETTINGS frames",
    http2Limits.settingsBurst,
    http2Limits.settingsPerSecond,
  );
  /** PING, PRIORITY, empty DATA, and frames of unknown type or for streams that have ended. */
  readonly idleFrames = new TokenBucket(
    "frames without effect",
    http2Limits.idleFramesBurst,
    http2Limits.idleFramesPerSecond,
  );
  private deadlines = 0;

  /** Under overload, all calls of an ordinary client can time out. Returns the time from which a reset of this call counts as that. */
  noteDeadline(timeoutMs: number): number {
    this.deadlines++;
    // It may have spent most of its time in the socket.
    return performance.now() + timeoutMs / 8;
  }

  /** Counts a RST_STREAM for a stream that has ended. Each call with a deadline explains one. */
  takeLateReset(): void {
    if (this.deadlines > 0) this.deadlines--;
    else this.idleFrames.take();
  }
}

class TokenBucket {
  private tokens: number;
  private filledAtMs = performance.now();

  constructor(
    private readonly what: string,
    private readonly burst: number,
    private readonly perSecond: number,
  ) {
    this.tokens = burst;
  }

  /** Counts one. Throws ConnectionError if they are too many. */
  take(): void {
    if (this.tokens < 1) this.refill();
    if (this.tokens < 1) throw new ConnectionError(ErrorCode.EnhanceYourCalm, `too many ${this.what}`);
    this.tokens--;
  }

  private refill(): void {
    const nowMs = performance.now();
    this.tokens = Math.min(this.burst, this.tokens + ((nowMs - this.filledAtMs) / 1000) * this.perSecond);
    this.filledAtMs = nowMs;
  }
}
