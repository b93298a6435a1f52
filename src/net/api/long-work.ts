/** Work for a client that takes many steps. Other requests continue between them, and the work ends when the client has gone. */
import { nextShare } from "../../base/next-turn.js";
import type { Steps } from "../../base/steps.js";
import { type CallContext, RpcStatus, StatusCode } from "../../http2/rpc.js";

type Wanted = Pick<CallContext, "cancelled">;

/** Lets other work run. Throws RpcStatus Canceled if the call is over, because nobody needs the rest of the answer. */
export async function nextTurnOf(call: Wanted): Promise<void> {
  await nextShare();
  if (call.cancelled) throw new RpcStatus(StatusCode.Canceled, "context canceled");
}

/** Runs all steps. `first`: the result of the first one, if it has run. Errors: as of `nextTurnOf`, and those of the steps. */
export async function resultFor<Result>(
  call: Wanted,
  steps: Steps<Result>,
  first = steps.next(),
): Promise<Result> {
  try {
    let step = first;
    for (; step.done !== true; step = steps.next()) await nextTurnOf(call);
    return step.value;
  } catch (error) {
    // Lets go of what they hold.
    steps.return(undefined as never);
    throw error;
  }
}
