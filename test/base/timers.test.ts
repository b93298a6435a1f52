/** If these fail, a call with a deadline of a month ends at once, and a task for once a month runs all the time. */
import "../support/vitest/own-modules.js";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { pause, setInterval, setTimeout } from "../../src/base/timers.js";

const dayMs = 86_400_000;
const calls: string[] = [];
beforeEach(() => {
  vi.useFakeTimers();
  calls.length = 0;
});
afterEach(() => void vi.useRealTimers());

test("a timer fires once after any time, also after one that Node.js does not know", () => {
  const ended = setTimeout(() => calls.push("ended"), 60 * dayMs);
  for (const days of [1, 24.9, 60, 365]) setTimeout(() => calls.push(`${days}`), days * dayMs);
  setTimeout(() => calls.push("never"), Infinity);
  clearTimeout(ended);
  vi.advanceTimersByTime(60 * dayMs - 1);
  expect(calls).toEqual(["1", "24.9"]);
  vi.advanceTimersByTime(1);
  expect(calls).toEqual(["1", "24.9", "60"]);
  vi.advanceTimersByTime(1_000 * dayMs);
  expect(calls).toEqual(["1", "24.9", "60", "365"]);
});

test("a task repeats after any time", () => {
  const timer = setInterval(() => calls.push("again"), 1_000 * 3_600_000);
  vi.advanceTimersByTime(100 * dayMs);
  expect(calls).toEqual(["again", "again"]);
  clearInterval(timer);
  vi.advanceTimersByTime(100 * dayMs);
  expect(calls).toHaveLength(2);
});

test("a pause ends with its signal, and leaves no timer", async () => {
  const over = new AbortController();
  const paused = pause(Infinity, over.signal);
  over.abort();
  await paused;
  await pause(1_000, over.signal);
  expect(vi.getTimerCount()).toBe(0);
});
