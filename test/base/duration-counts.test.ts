import { expect, test } from "vitest";
import {
  countOf,
  countsSince,
  DurationCounts,
  percentileMs,
} from "../../src/base/collections/duration-counts.js";

test("a percentile is at most an eighth from the true duration, from microseconds to minutes", () => {
  for (const durationMs of [0.007, 0.1, 0.9, 1.3, 17, 450, 9_999, 600_000]) {
    const durations = new DurationCounts();
    for (let count = 0; count < 100; count++) durations.add(durationMs);
    const median = percentileMs(durations.counts, 0.5)!;
    expect(Math.abs(median - durationMs) / durationMs).toBeLessThan(0.126);
  }
});

test("p99 shows the slow hundredth that p50 hides", () => {
  const durations = new DurationCounts();
  for (let count = 0; count < 980; count++) durations.add(1);
  for (let count = 0; count < 20; count++) durations.add(200);
  expect(percentileMs(durations.counts, 0.5)).toBeLessThan(1.2);
  expect(percentileMs(durations.counts, 0.99)).toBeGreaterThan(170);
});

test("a reader sees what came since its last look, and nothing if nothing came", () => {
  const durations = new DurationCounts();
  durations.add(500);
  const before = [...durations.counts];
  expect(percentileMs(countsSince(durations.counts, before), 0.99)).toBeUndefined();
  durations.add(0);
  durations.add(2_000);
  const since = countsSince(durations.counts, before);
  expect(countOf(since)).toBe(2);
  expect(percentileMs(since, 0.99)).toBeGreaterThan(1_700);
});
