/** Reads and background work that continue when a member is cut off. */
import { pause } from "../../base/timers.js";
import { isOverload } from "../errors.js";
import {
  type BytesLike,
  type CallOptions,
  type GetOptions,
  GrpcCode,
  isClientError,
  type QuorateClient,
  type RangeResponse,
} from "../index.js";

/** Pause in ms between attempts that no caller waits for. */
const backgroundPauseMs = 1_000;

/** Attempts of one read. The third reaches a majority of five members, also if two are cut off from it. */
const readAttemptsMax = 3;

/**
 * Reads as `kv.get`. A member that is cut off from the others does not answer in time, and the client then moves on to another one,
 * so the read is sent again.
 */
export async function readPatiently(
  client: QuorateClient,
  key: BytesLike,
  options: GetOptions & CallOptions,
): Promise<RangeResponse> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await client.kv.get(key, options);
    } catch (error) {
      const isLate = isClientError(error, GrpcCode.DeadlineExceeded) || isOverload(error);
      if (!isLate || attempt === readAttemptsMax || options.timeoutMs !== undefined) throw error;
    }
  }
}

/** Repeats `work` in the background until it succeeds or `over` is aborted. Never rejects. */
export async function retryInBackground(over: AbortSignal, work: () => Promise<unknown>): Promise<void> {
  while (!over.aborted) {
    try {
      await work();
      return;
    } catch {
      await pause(backgroundPauseMs, over, false);
    }
  }
}
