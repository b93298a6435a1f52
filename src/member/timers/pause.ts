import type { Clock } from "../../core/ports/clock.js";

/** Resolves after `delayMs` on the member's clock. */
export function pause(clock: Pick<Clock, "after">, delayMs: number): Promise<void> {
  return new Promise((resolve) => {
    clock.after(delayMs, resolve);
  });
}
