/** An open loop for rates that the generator may not reach. */
import { setTimeout as delay } from "node:timers/promises";

/** A generator that is behind must still read its answers. */
const reservationMsMax = 5;

/** Starts calls on schedule until `over`, however long the earlier ones take. Returns the rate that it has reached. */
export async function atRate(
  perSecond: number,
  over: AbortSignal,
  start: (number: number) => void,
): Promise<number> {
  const beganMs = performance.now();
  let started = 0;
  const dueMs = (): number => beganMs + (1_000 * started) / perSecond;
  while (!over.aborted) {
    const nowMs = performance.now();
    while (dueMs() <= nowMs && performance.now() < nowMs + reservationMsMax) start(started++);
    await delay(Math.max(1, dueMs() - performance.now()));
  }
  return (1_000 * started) / (performance.now() - beganMs);
}
