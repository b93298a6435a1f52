/** Runs many seeds with the client library. */
import { forEachSeed, type SeedRange } from "../workers/each-seed.js";
import type { LibraryOverrides } from "./options.js";
import type { LibraryJob, LibraryOutcome } from "./worker.js";

export interface LibrarySummary {
  runs: number;
  /** The broken promise, by seed. */
  readonly violations: Map<number, string>;
}

/** One seed in this many runs twice. Both runs must have the same trace. */
const twiceEvery = 50;

/** `isOver` is asked after each run. */
export async function runLibrarySeeds(
  range: SeedRange,
  overrides: LibraryOverrides,
  isOver: (summary: LibrarySummary) => boolean,
): Promise<LibrarySummary> {
  const summary: LibrarySummary = { runs: 0, violations: new Map() };
  await forEachSeed<LibraryJob, LibraryOutcome>(range, {
    program: "library/worker.ts",
    jobOf: (seed) => ({ seed, overrides, twice: seed % twiceEvery === 0 }),
    done: ({ seed, violation }) => {
      summary.runs++;
      if (violation !== undefined) summary.violations.set(seed, violation);
    },
    isOver: () => isOver(summary),
  });
  return summary;
}
