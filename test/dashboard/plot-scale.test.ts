/** If these fail, a chart shows values or times that were not measured. */

import { expect, test } from "vitest";
import { minutesBetween, pathOf, pointAt, ticksUpTo } from "../../dashboard/src/overview/plot-scale.js";
import { bytesText } from "../../src/base/text/quantities.js";

test.each([
  [3, 1_000, [0, 1, 2, 3]],
  [0.09, 1_000, [0, 0.025, 0.05, 0.075, 0.1]],
  [1_234, 1_000, [0, 500, 1_000, 1_500]],
  [5_000, 60, [0, 1_800, 3_600, 5_400]],
] as const)("the axis of values up to %d has round numbers", (highest, unit, ticks) => {
  expect(ticksUpTo(highest, unit).map((tick) => Number(tick.toPrecision(6)))).toEqual(ticks);
});

test("the axis of sizes has round kilobytes and megabytes", () => {
  expect(ticksUpTo(300_000, 1_000).map(bytesText)).toEqual(["0 B", "100 kB", "200 kB", "300 kB"]);
});

test("the axis of an hour has quarters of an hour", () => {
  const quarterMs = 900_000;
  expect(minutesBetween(10 * quarterMs + 1, 14 * quarterMs + 1)).toEqual(
    [11, 12, 13, 14].map((quarter) => quarter * quarterMs),
  );
});

test("a line has a gap where nothing was measured", () => {
  const points = [0, 10, 20, 90, 100].map((atSeconds) => ({
    atMs: 1_000 * atSeconds,
    value: atSeconds === 10 ? undefined : 1,
  }));
  const path = pathOf(
    points,
    (atMs) => atMs / 1_000,
    (value) => value,
  );
  expect(path).toBe("M0.0 1.0h0M20.0 1.0h0M90.0 1.0h0L100.0 1.0");
  expect(pointAt(points, 92_000)).toEqual({ atMs: 90_000, value: 1 });
  expect(pointAt(points, 55_000)).toBeUndefined();
});
