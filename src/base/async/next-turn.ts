import { limits } from "../limits.js";
import type { NextStep, Steps, Wait } from "./steps.js";

/**
 * Resolves in the next turn of the event loop. Long work awaits `LoopPort.nextStep` instead. `setImmediate` is looked up at each call,
 * because the simulator replaces it.
 */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Turns of the event loop that read a socket to its end, and tell its owner. */
const readTurns = 4;

/** Resolves when the owners of sockets know which ones the other end has closed by now. */
export async function socketsRead(): Promise<void> {
  for (let turn = 0; turn < readTurns; turn++) await nextTurn();
}

export function waitOver(wait: Wait): Promise<void> {
  return new Promise((resolve) => wait.whenOver(resolve));
}

export async function inSteps<Result>(steps: Steps<Result>, nextStep: NextStep): Promise<Result> {
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) await nextStep();
  return step.value;
}

/** The items of a long list in parts of limits.sliceKeysMax, each of which is a step. */
export async function* inParts<Part>(
  items: {
    readonly length: number;
    slice(from: number, to: number): Part;
  },
  nextStep: NextStep,
): AsyncGenerator<Part> {
  for (let from = 0; from < items.length; from += limits.sliceKeysMax) {
    if (from > 0) await nextStep();
    yield items.slice(from, from + limits.sliceKeysMax);
  }
}
