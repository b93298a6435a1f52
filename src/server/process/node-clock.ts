/** Implements the Clock port with the clocks and timers of Node.js. */
import { sharedInterval, sharedIntervalMs } from "../../base/async/shared-interval.js";
import { setInterval, setTimeout } from "../../base/timers.js";
import type { Clock } from "../../core/ports/clock.js";

export const nodeClock: Clock = {
  nowMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  every(intervalMs, fire) {
    if (intervalMs % sharedIntervalMs === 0) return sharedInterval(intervalMs, fire);
    const timer = setInterval(fire, intervalMs);
    return () => clearInterval(timer);
  },
  after(delayMs, fire) {
    const timer = setTimeout(fire, delayMs);
    return () => clearTimeout(timer);
  },
};
