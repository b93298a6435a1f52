import { limits } from "../limits.js";
import type { Steps, Wait } from "./steps.js";

/**
 * Resolves in the next turn of the event loop. Long work awaits this between its slices, so that other events are
 * handled. The pure layers must not use it, as they have no promises. `setImmediate` is looked up at each call, because
 * the simulator replaces it.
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

/** Runs work in steps, with `pause` between them. Work for a client pauses with `LoopPort.nextStep`. */
export async function inSteps<Result>(steps: Steps<Result>, pause = nextTurn): Promise<Result> {
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) await pause();
  return step.value;
}

/** The items of a long list in parts of limits.sliceKeysMax, with `pause` between them. */
export async function* inParts<Part>(
  items: {
    readonly length: number;
    slice(from: number, to: number): Part;
  },
  pause = nextTurn,
): AsyncGenerator<Part> {
  for (let from = 0; from < items.length; from += limits.sliceKeysMax) {
    if (from > 0) await pause();
    yield items.slice(from, from + limits.sliceKeysMax);
  }
}
