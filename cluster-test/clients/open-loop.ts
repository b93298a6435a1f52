/** Load in an open loop: each call starts on schedule, however long the earlier ones take. A closed loop would hide an outage. */
import { setTimeout as delay } from "node:timers/promises";

/** A generator that is behind must still read its answers. */
const reservationMsMax = 5;

/** Starts calls until the signal `end` aborts, or until it has started `end` calls. Returns the rate that it has reached. */
export async function atRate(
  perSecond: number,
  end: AbortSignal | number,
  start: (number: number) => void,
): Promise<number> {
  const beganMs = performance.now();
  let started = 0;
  const dueMs = (): number => beganMs + (1_000 * started) / perSecond;
  const isOver = (): boolean => (typeof end === "number" ? started >= end : end.aborted);
  while (!isOver()) {
    const nowMs = performance.now();
    while (!isOver() && dueMs() <= nowMs && performance.now() < nowMs + reservationMsMax) start(started++);
    await delay(Math.max(1, dueMs() - performance.now()));
  }
  return (1_000 * started) / (performance.now() - beganMs);
}
