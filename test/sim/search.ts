/** The search for planted bugs, which all simulators share. */
import { cases } from "../support/vitest/runs.js";

/**
 * The bugs that this run searches for: `always`, and in a long run all. Each checker has one in `always` that is cheap, and that most
 * seeds find. So it is still found after a change of the product has given each seed another course.
 */
export function searchedBugs<Bug>(all: readonly Bug[], always: readonly NoInfer<Bug>[]): readonly Bug[] {
  return cases(
    always,
    all.filter((bug) => !always.includes(bug)),
  );
}

/** Runs the seeds from 1 to `seeds`, beginning with `first`. Returns the first outcome that `isFound` accepts, or rejects. */
export async function search<Outcome>(
  { seeds, first = 1 }: { readonly seeds: number; readonly first?: number },
  run: (seed: number) => Promise<Outcome>,
  isFound: (outcome: Outcome) => boolean,
): Promise<Outcome> {
  for (let tried = 0; tried < seeds; tried++) {
    const outcome = await run(((first - 1 + tried) % seeds) + 1);
    if (isFound(outcome)) return outcome;
  }
  throw new Error(`not found within ${seeds} seeds`);
}
