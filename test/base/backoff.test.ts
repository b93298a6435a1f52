import { expect, test } from "vitest";
import { backoffMs } from "../../src/base/backoff.js";

test("the pause grows by its factor up to the maximum, and stays there after any number of retries", () => {
  const pauses = (factor: number) =>
    [0, 1, 2, 3, 5_000].map((retry) => backoffMs({ firstMs: 100, msMax: 500, factor }, retry));
  expect(pauses(2)).toEqual([100, 200, 400, 500, 500]);
  expect(pauses(1.5)).toEqual([100, 150, 225, 337.5, 500]);
});
