/** Runs a simulation with small limits, and catches what goes wrong in a promise that nobody waits for. */

import { Dice } from "../support/dice.js";
import { testMemory } from "../support/fakes/test-memory.js";
import { SimulatedCrash } from "./checks/violation.js";
import { makeLimitsSmall } from "./small-limits.js";

// What uses memory that it has given back then finds wrong bytes at once.
testMemory.pool.overwritesFree = true;

/** `violated` gets each error. */
export function supervised(seed: number, violated: (error: unknown) => void, act: () => void): void {
  const restoreLimits = makeLimitsSmall(Dice.of(seed, "steps"));
  try {
    catchingAll(violated, act);
  } finally {
    restoreLimits();
  }
}

/** The same with the real limits. */
export function catchingAll(violated: (error: unknown) => void, act: () => void): void {
  const onRejection = (error: unknown): void => {
    if (!(error instanceof SimulatedCrash)) violated(error);
  };
  process.on("unhandledRejection", onRejection);
  try {
    act();
  } catch (error) {
    violated(error);
  } finally {
    process.off("unhandledRejection", onRejection);
  }
}
