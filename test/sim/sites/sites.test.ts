/**
 * Two clusters, of which one follows the other, for each of some seeds. A failure means that somebody could lose a write on the day on
 * which a site is lost, or get wrong data without a word. `npm run sim -- --sites` repeats a single seed, or runs many more.
 */
import { expect, test } from "vitest";
import { describeSitesOptions, sitesOptionsOf } from "./options.js";
import { simulateSites } from "./simulate-sites.js";

/** Short, because they run on each change. */
const overrides = { durationMs: 10_000 };

test.each([1, 2, 3, 4])("seed %i keeps the promises of a second site", async (seed) => {
  const options = sitesOptionsOf(seed, overrides);
  const { violation, findings, answered } = await simulateSites(options);
  const broken = [...findings.map((finding) => finding.violation), ...(violation ? [violation] : [])];
  expect(
    broken.map(({ message }) => message),
    describeSitesOptions(options),
  ).toEqual([]);
  expect(answered).toBeGreaterThan(20);
});
