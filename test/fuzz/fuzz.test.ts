/** A short run of each fuzz target, with seeded mutations and without a native addon. `npm run fuzz` searches further. */
import { expect, test } from "vitest";
import { runs } from "../support/vitest/runs.js";
import { mutatedSeeds } from "./mutated-seeds.js";
import { accepts } from "./target.js";
import { loadTarget, targetNames } from "./target-list.js";

test.each(targetNames)("%s: mutated input gives a result or a typed error", async (name) => {
  const target = await loadTarget(name);
  const inputs = mutatedSeeds(target);
  let acceptedCount = 0;
  for (let run = 0; run < runs(3_000); run++) {
    const input = inputs.next().value;
    const isAccepted = await accepts(target, input).catch((cause: unknown) => {
      throw new Error(`${name} fails in run ${run} on ${input.toString("base64", 0, 3_000)}`, { cause });
    });
    if (isAccepted) acceptedCount++;
  }
  // Otherwise the seeds or the repair no longer fit the format, and the fuzzer would test only the first check.
  expect(acceptedCount).toBeGreaterThan(10);
});
