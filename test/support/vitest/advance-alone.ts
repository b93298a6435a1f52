import { vi } from "vitest";

const promisesSettled = (): Promise<void> => new Promise((resolve) => process.nextTick(resolve));

/**
 * As `vi.advanceTimersByTimeAsync`, for tests that count timers. The event loop does not turn meanwhile, so nothing that an earlier
 * file of this process has left behind can set one.
 */
export async function advanceAlone(ms: number): Promise<void> {
  for (let left = ms; left > 0; left--) {
    await promisesSettled();
    vi.advanceTimersByTime(1);
  }
  await promisesSettled();
}
