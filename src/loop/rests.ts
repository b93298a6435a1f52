/**
 * Lets long work leave the CPU for a write. A thread that sleeps is woken at once, and one that always runs waits for the kernel's time
 * slices beside the disk's threads, V8's and other programs.
 *
 * A token bucket limits the rests, because a write is always in flight on a saturated or distant cluster, or on a slow disk.
 */

import { loopFigures } from "./figures.js";
import type { LoopSource } from "./port.js";

export class Rests {
  /** The bucket is empty until then. */
  private nextMs = Number.NEGATIVE_INFINITY;
  private wake: (() => void) | undefined;

  constructor(private readonly source: LoopSource) {}

  /** Resolves after a rest, or in the next turn if none is left. */
  take(): Promise<void> {
    const { restGapMs, restsSavedMax } = loopFigures;
    const { source } = this;
    const nowMs = source.nowMs();
    if (nowMs < this.nextMs) return source.nextTurn();
    this.nextMs = Math.max(this.nextMs, nowMs - (restsSavedMax - 1) * restGapMs) + restGapMs;
    return new Promise<void>((wake) => {
      this.wake = wake;
      void source.rest().then(wake);
    }).then(() => (this.wake = undefined));
  }

  /** Ends a rest that is under way, in the next turn. */
  end(): void {
    if (this.wake !== undefined) void this.source.nextTurn().then(this.wake);
  }
}
