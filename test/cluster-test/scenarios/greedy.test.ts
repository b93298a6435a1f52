/** The short form of `npm run cluster-test -- greedy`. If it fails, legal requests can end a member, or starve its other clients. */
import { expect, test } from "vitest";
import { runGreedy, smallHeap } from "../../../cluster-test/scenarios/greedy/scenario.js";
import { requireOurBinary } from "../../support/processes/server-binary.js";
import { isLongRun } from "../../support/vitest/runs.js";

test("a member with a small heap survives every method at its limits, and serves a modest client meanwhile", async () => {
  const data = { containers: [smallHeap(64)], smallKeys: 5_000, largeKeys: 8 };
  const load = {
    bursts: 1,
    keyBursts: isLongRun ? 3 : 1,
    callsMax: 400,
    burstBytes: 24 * 2 ** 20,
    burstMs: 100,
  };
  const report = await runGreedy(requireOurBinary(), { ...data, ...load, seed: 1, log: () => {} });
  expect(report.served).toBeGreaterThan(0);
});
