/** The timing of single parts: an operation that fails must not give a figure. */
import { describe, expect, test } from "vitest";
import { microLine } from "../../bench/harness/micro.js";
import { time, timeAsync } from "../../bench/harness/timing.js";

const broken = new Error("the operation failed");

describe("a timed operation", () => {
  test("is counted by what it does, with the margin of error of its mean", async () => {
    const once = await timeAsync("sleep", () => new Promise((resolve) => setTimeout(resolve, 5)), 10);
    expect(once.perSecond).toBeGreaterThan(1);
    expect(once.perSecond).toBeLessThan(2_100);
    expect(once.marginPercent).toBeGreaterThanOrEqual(0);
  });

  test("that fails gives its error and no figure", async () => {
    expect(() =>
      time("throws", () => {
        throw broken;
      }),
    ).toThrow(broken);
    await expect(timeAsync("rejects", () => Promise.reject(broken))).rejects.toBe(broken);
  });
});

test("a line has operations a second, the margin of error, and µs for each", () => {
  expect(microLine({ name: "get", perSecond: 1_250_000, marginPercent: 1.234 })).toBe(
    "get: 1,250,000 /s ±1.2 %, 0.8 µs each",
  );
  expect(microLine({ name: "memory of a watch", value: 528.3, unit: "bytes" })).toBe(
    "memory of a watch: 528 bytes",
  );
});
