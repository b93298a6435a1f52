/** Work for a client that takes many steps. Other requests continue between them, and the work ends when the client has gone. */

import { inParts, waitOver } from "../../base/async/next-turn.js";
import { type Steps, type Wait, waitIn } from "../../base/async/steps.js";
import { limits } from "../../base/limits.js";
import type { CallContext } from "../../http2/rpc.js";
import { cancelledStatus } from "../../http2/served-call.js";
import type { Origin } from "../../loop/client.js";
import { processLoop } from "../../loop/process-loop.js";

export type LongCall = Pick<CallContext, "cancelled" | "account" | "reserve"> & Origin;

/**
 * Lets other work run, at least until `wait` is over, and during congestion waits for the call's turn. `heldBytes`: what the work keeps
 * between its steps. Throws RpcStatus Canceled if the call is over, because nobody needs the rest of the answer.
 */
export async function nextTurnOf(call: LongCall, wait: Wait | undefined, heldBytes = 0): Promise<void> {
  if (wait !== undefined) await waitOver(wait);
  await processLoop.nextStep(call);
  call.account.note(limits.answerStepBytes);
  await turnOf(call, call.account.isCongested ? heldBytes + limits.answerStepBytes : 0);
}

/** Waits until there is room for `bytes` beside the other large work, or none runs. Errors: as of `nextTurnOf`. */
export async function turnOf(call: LongCall, bytes: number): Promise<void> {
  const reserved = bytes > 0 ? call.reserve(bytes) : undefined;
  if (reserved !== undefined) await reserved;
  if (call.cancelled) throw cancelledStatus();
}

/** `reserved`: the result of `call.reserve`. */
export async function afterReservation<Result>(
  reserved: Promise<void>,
  call: LongCall,
  work: () => Result,
): Promise<Awaited<Result>> {
  await reserved;
  if (call.cancelled) throw cancelledStatus();
  return await work();
}

/** The items of a long list in parts, each in a step of its own. */
export function partsFor<Part>(
  call: Origin,
  items: Parameters<typeof inParts<Part>>[0],
): AsyncGenerator<Part> {
  return inParts(items, () => processLoop.nextStep(call));
}

/** Runs all steps. `first`: the result of the first one, if it has run. Errors: as of `nextTurnOf`, and those of the steps. */
export async function resultFor<Result>(
  call: LongCall,
  steps: Steps<Result>,
  first = steps.next(),
): Promise<Result> {
  try {
    let step = first;
    for (; step.done !== true; step = steps.next()) await nextTurnOf(call, waitIn(step.value));
    return step.value;
  } catch (error) {
    // Lets go of what they hold.
    steps.return(undefined as never);
    throw error;
  }
}
