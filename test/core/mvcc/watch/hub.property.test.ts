/** If this test fails, caches that clients build from watches differ from the store forever. */
import * as fc from "fast-check";
import { test } from "vitest";
import { runs } from "../../../support/vitest/runs.js";
import { watchesStayCorrect } from "./random-runs.js";

// Known bug (watches): Events repeated, out of order or from the past.
test("watches get every event once and in order, whatever is written, compacted, replaced and not read", async () => {
  await fc.assert(watchesStayCorrect, { numRuns: runs(600) });
});
