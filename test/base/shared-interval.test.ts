/** Calls that share a timer. If these fail, an idle member wakes up for each of them, or a stopped call goes on. */
import "../support/vitest/own-modules.js";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { sharedInterval } from "../../src/base/async/shared-interval.js";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test("calls with different intervals share one timer, which ends with the last of them", () => {
  const calls: string[] = [];
  const stops = [
    sharedInterval(500, () => calls.push("half a second")),
    sharedInterval(1_000, () => calls.push("second")),
    sharedInterval(5_000, () => calls.push("five seconds")),
  ];
  expect(vi.getTimerCount()).toBe(1);
  vi.advanceTimersByTime(5_000);
  const count = (name: string): number => calls.filter((call) => call === name).length;
  expect([count("half a second"), count("second"), count("five seconds")]).toEqual([10, 5, 1]);
  for (const stop of stops) stop();
  expect(vi.getTimerCount()).toBe(0);
});

test.for([100, 750])("an interval of %i ms does not fit the shared timer and has its own", (intervalMs) => {
  let calls = 0;
  const stop = sharedInterval(intervalMs, () => calls++);
  vi.advanceTimersByTime(2.5 * intervalMs);
  stop();
  vi.advanceTimersByTime(2.5 * intervalMs);
  expect(calls).toBe(2);
});
