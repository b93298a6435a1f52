/**
 * Long work in steps of some milliseconds: the generator yields after each step, and its owner decides when to continue.
 * Short work ends in its first step.
 *
 * A transaction yields "complete" before its last step, which makes its writes visible and takes no time.
 */
export type Steps<Result> = Generator<undefined | "complete", Result, undefined>;

/** Runs all steps at once. */
export function finish<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
