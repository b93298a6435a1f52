/**
 * Simulates a cluster for each of some seeds. A failure means that a real cluster could lose an acknowledged write,
 * return old data, or stop for good. `npm run sim` repeats a single seed, or runs many more.
 */
import { describe, expect, test } from "vitest";
import { clusterSimulator } from "./options.js";
import { runSeeds } from "./runner/run-seeds.js";

/** Few, because they run on each change. Seed 100 runs twice, to compare the traces (`twiceEvery`). */
const from = 93;
const to = 100;
const seeds = to - from + 1;

describe("a cluster under faults", () => {
  test(`keeps its promises in ${seeds} runs of 30 simulated seconds`, async () => {
    const sum = { writes: 0, reads: 0 };
    await runSeeds(clusterSimulator, { from, to }, {}, ({ violations, answered }, options) => {
      expect.soft(violations, clusterSimulator.describe(options)).toEqual([]);
      sum.writes += answered.writes!;
      sum.reads += answered["linearizable reads"]!;
    });
    // Make sure that the clients really did something.
    expect(sum.writes).toBeGreaterThan(seeds * 100);
    expect(sum.reads).toBeGreaterThan(seeds * 20);
  });
});
