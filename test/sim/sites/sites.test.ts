/**
 * Two clusters, of which one follows the other, for each of some seeds. A failure means that somebody could lose a write on the day on
 * which a site is lost, or get wrong data without a word. `npm run sim -- --sites` repeats a single seed, or runs many more.
 */
import { expect, test } from "vitest";
import { cases, runs } from "../../support/vitest/runs.js";
import { runnerOfFile } from "../runner/in-tests.js";
import { disasters, sitesSimulator } from "./options.js";

const { passing } = runnerOfFile(sitesSimulator);

test.each(cases([1, 2], [3, 4]))("seed %i keeps the promises of a second site", async (seed) => {
  // Short, because they run on each change.
  const { answered } = await passing(seed, { durationMs: 10_000 });
  expect(answered.requests).toBeGreaterThan(20);
});

// Few seeds draw a given disaster, so each runs here by name. If this fails, two sites accept writes, or none does.
test.each(disasters)("the fence keeps its promises after %s", async (disaster) => {
  for (let seed = 1; seed <= runs(4); seed++)
    await passing(seed, { durationMs: 8_000, clients: 2, faults: [disaster] });
});
