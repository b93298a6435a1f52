/** A flood in virtual time. If the collapse does not show, the model of the CPU is too kind to judge a remedy. */
import { expect, test } from "vitest";
import { missesOf, simulateOverload } from "./simulate-overload.js";

test("a cluster meets all targets at half its capacity", async () => {
  const result = await simulateOverload({ times: 0.5, floodSeconds: 3, afterSeconds: 1 });
  expect(missesOf(result)).toEqual([]);
  expect(result.wasted).toBe(0);
});

test("a flood takes down a cluster that admits every write, for longer than it lasts", async () => {
  const result = await simulateOverload({ times: 4, floodSeconds: 6, afterSeconds: 8 });
  expect(missesOf(result)).toEqual(expect.arrayContaining(["goodputPercent", "bystanderFailed"]));
  expect(result.outageMs).toBeGreaterThan(6_000);
  expect(result.wasted).toBeGreaterThan(6 * result.capacity);
  expect(result.patientFailed).toBe(0);
});
