/**
 * Simulates a cluster for each of some seeds. A failure means that a real cluster could lose an acknowledged write,
 * return old data, or stop for good. `npm run sim` repeats a single seed, or runs many more.
 */
import { describe, expect, test } from "vitest";
import { describeOptions, optionsOf } from "./options.js";
import { runSeeds } from "./workers/run-seeds.js";

/** Few, because they run on each change. Seed 100 runs twice, to compare the traces (run-seeds.ts). */
const from = 93;
const to = 100;
const seeds = to - from + 1;

describe("a cluster under faults", () => {
  test(`keeps its promises in ${seeds} runs of 30 simulated seconds`, async () => {
    const summary = await runSeeds({
      from,
      to,
      overrides: {},
      limitMs: Number.POSITIVE_INFINITY,
      stopAtFailure: true,
    });
    const failures = summary.failures.map(
      ({ seed, failure }) =>
        `npm run sim -- --seed ${seed}: ${failure?.text}\n${describeOptions(optionsOf(seed))}`,
    );
    expect(failures).toEqual([]);
    // Make sure that the clients really did something.
    expect(summary.answeredWrites).toBeGreaterThan(seeds * 100);
    expect(summary.linearizableReads).toBeGreaterThan(seeds * 20);
  });
});
