/**
 * Like hub.property.test.ts, with limits so small that every batch is cut and every step ends before its work
 * is done.
 */
import "../../../support/vitest/own-modules.js";
import * as fc from "fast-check";
import { test, vi } from "vitest";
import { runs } from "../../../support/vitest/runs.js";
import { watchesStayCorrect } from "./random-runs.js";

vi.mock("../../../../src/base/limits.js", async (original) => {
  const real = await original<typeof import("../../../../src/base/limits.js")>();
  const small = {
    sliceKeysMax: 3,
    watchSliceBytes: 25,
    watchSendsPerStep: 2,
    watchNearRevisions: 3,
    watchStepWritesMax: 2,
  };
  return { ...real, limits: { ...real.limits, ...small } };
});

test("watches get every event once and in order if slices have three revisions and steps send two answers", async () => {
  await fc.assert(watchesStayCorrect, { numRuns: runs(600) });
});
