/**
 * A call that waits for other clients, such as one for a lock, has no deadline. If its member is cut off from the others
 * meanwhile, the answer never comes. So the client asks this member from time to time if it still serves reads.
 */
import { eitherSignal } from "../../base/async/on-abort.js";
import { setInterval } from "../../base/timers.js";
import { GrpcCode, QuorateClientError } from "../errors.js";
import { clientLimits } from "../limits.js";
import type { CallOptions } from "../options.js";

interface WaitingMember {
  readonly endpoint: string;
  readonly isServing: () => Promise<boolean>;
}

/** Errors: those of `call`; Unavailable after the member has failed two checks in a row. */
export async function whileServing<Response>(
  { endpoint, isServing }: WaitingMember,
  signal: CallOptions["signal"],
  call: (signal: AbortSignal) => Promise<Response>,
): Promise<Response> {
  const lost = new AbortController();
  let isChecking = false;
  const check = async (): Promise<void> => {
    if (isChecking) return;
    isChecking = true;
    if (!(await isServing()) && !(await isServing())) lost.abort();
    isChecking = false;
  };
  const timer = setInterval(() => void check(), clientLimits.clientWaitCheckMs);
  try {
    return await call(eitherSignal(lost.signal, signal));
  } catch (error) {
    if (!lost.signal.aborted || signal?.aborted === true) throw error;
    const text = "the member is cut off from the others, and cannot finish the call";
    throw new QuorateClientError(GrpcCode.Unavailable, text, true, endpoint, error);
  } finally {
    clearInterval(timer);
  }
}
