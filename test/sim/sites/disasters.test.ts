/** Few seeds draw a given disaster, so each runs here by name. If this fails, two sites accept writes, or none does. */
import { expect, test } from "vitest";
import { disasters } from "./options.js";
import { runSitesSeeds } from "./run-seeds.js";

const range = { from: 1, to: 4, limitMs: Number.POSITIVE_INFINITY };

test.each(disasters)("the fence keeps its promises after %s", async (disaster) => {
  const overrides = { durationMs: 8_000, clients: 2, faults: [disaster] };
  const { runs, violations, breaches } = await runSitesSeeds(range, overrides, () => false);
  expect([...violations, ...breaches]).toEqual([]);
  expect(runs).toBe(range.to);
});
