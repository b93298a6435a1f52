/**
 * Long work in short steps: the generator yields after each step, and its owner decides when to continue.
 * Short work ends in its first step.
 *
 * A transaction yields "complete" before its last step, which makes its writes visible and takes no time. A step that
 * yields a `Wait` says that the next one needs the disk.
 */
export type Steps<Result> = Generator<undefined | "complete" | Wait, Result, undefined>;

/** Reads in the thread pool that the next step needs. An owner that does not wait gets the same result, but the step blocks on the disk. */
export interface Wait {
  readonly isOver: boolean;
  /** Starts the reads if they have not started. Calls `listener` when they have ended, at once if they have. */
  whenOver(listener: () => void): void;
}

/** `LoopPort.nextStep`, with the client of the work if it has one. */
export type NextStep = () => Promise<unknown>;

/** What a step has yielded, if it is a wait. */
export function waitIn(yielded: undefined | "complete" | Wait): Wait | undefined {
  return yielded === "complete" ? undefined : yielded;
}

/** Runs all steps at once. */
export function finish<Result>(steps: Steps<Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
