/** Repeats work after errors that pass by themselves, such as those of an outage. */
import { pause } from "../../base/timers.js";
import { GrpcCode, isStreamRetryable, QuorateClientError, TlsError, WatchCanceledError } from "../errors.js";
import { jitteredBackoffMs } from "../jitter.js";
import { RecipeError } from "./recipe-error.js";

/** The members take about a second to elect a leader. An attempt that lasts longer than the longest pause starts the backoff again. */
const backoff = { firstMs: 100, msMax: 2_000 };

/** True if the same work can succeed later, without a change of the program, its settings or its rights. */
function mayStartOver(error: unknown): error is Error {
  if (error instanceof RecipeError) return error.reason === "session-lost";
  if (error instanceof TlsError) return !error.isFinal;
  if (error instanceof WatchCanceledError && error.compactRevision !== undefined) return true;
  if (!(error instanceof QuorateClientError)) return false;
  if (error.refusal !== undefined) return error.refusal !== "usage-limit";
  // etcd gives some of its timeouts the code Unknown.
  return error.code === GrpcCode.Unknown || isStreamRetryable(error);
}

/**
 * Repeats `work` until it succeeds, and returns its result. Returns undefined if `over` is aborted before that. `onRetry` gets each
 * error before the pause. Errors: those of `work` that do not pass.
 */
export async function untilDone<Result>(
  over: AbortSignal,
  work: () => Promise<Result>,
  onRetry: (error: Error) => void = () => {},
): Promise<Result | undefined> {
  for (let retry = 0; !over.aborted; retry++) {
    const startedMs = performance.now();
    try {
      return await work();
    } catch (error) {
      if (!mayStartOver(error)) throw error;
      if (over.aborted) break;
      onRetry(error);
    }
    if (performance.now() - startedMs > backoff.msMax) retry = 0;
    // The pause is random, so that the programs of a cluster do not all return at once.
    await pause(jitteredBackoffMs(backoff, retry), over);
  }
  return undefined;
}
