/** If this fails, a member that wakes from a freeze applies the writes of clients that have left. */
import "../support/vitest/own-modules.js";
import { expect, onTestFinished, test, vi } from "vitest";
import { freezeMs, sharedIntervalMs } from "../../src/base/async/shared-interval.js";
import { testLoop } from "../support/fakes/test-loop.js";

test("a freeze shows before the next sample, and afterwards for as long as it lasted", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let nowMs = 0;
  const { samples } = testLoop({ nowMs: () => nowMs });
  const stop = samples.watch();
  const sampleAfter = (ms: number): boolean => {
    nowMs += ms;
    vi.advanceTimersByTime(sharedIntervalMs);
    return samples.wasFrozen;
  };
  expect(sampleAfter(freezeMs)).toBe(false);
  nowMs += 2 * freezeMs;
  expect(samples.wasFrozen).toBe(true);
  expect([0, freezeMs, freezeMs].map(sampleAfter)).toEqual([true, true, false]);
  stop();
  nowMs += 2 * freezeMs;
  expect(samples.wasFrozen).toBe(false);
});
