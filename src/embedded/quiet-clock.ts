/** The time of the machine, with timers that do not keep the process alive. */
import { setInterval, setTimeout } from "../base/timers.js";
import type { Clock } from "../core/ports/clock.js";

export const quietClock: Clock = {
  nowMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  every(intervalMs, fire) {
    const timer = setInterval(fire, intervalMs).unref();
    return () => clearInterval(timer);
  },
  after(delayMs, fire) {
    const timer = setTimeout(fire, delayMs).unref();
    return () => clearTimeout(timer);
  },
};

/** Keeps the process alive until `work` is over. Otherwise it could end while it waits for a member that does not hold it. */
export async function keepProcessAlive<Result>(work: Promise<Result>): Promise<Result> {
  const timer = setInterval(() => {}, Infinity);
  try {
    return await work;
  } finally {
    clearInterval(timer);
  }
}
