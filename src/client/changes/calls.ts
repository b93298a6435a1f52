/** Helpers for the calls of export, import and undo, which outlast an election and keep their messages small. */
import { backoffMs } from "../../base/backoff.js";
import { pause } from "../../base/timers.js";
import { GrpcCode, isClientError, isRetryable } from "../errors.js";

/**
 * The members decide how large a request may be. Nobody knows the size of values before they arrive, so an answer is refused at its first
 * bytes if it would take much memory, and is asked for in smaller parts.
 */
export const messageBytes = { sendBytesMax: 2 ** 31 - 1, receiveBytesMax: 32 * 1024 * 1024 } as const;

/** Their pauses add up to 8 s, which is several elections. */
const retriesMax = 5;
const backoff = { firstMs: 250, msMax: 4_000 } as const;

/** Retries a call after temporary errors. It must be safe to repeat. Errors: those of `call`. */
export async function callWithRetries<Answer>(
  call: (retry: number) => Promise<Answer>,
  signal?: AbortSignal,
): Promise<Answer> {
  for (let retry = 0; ; retry++) {
    try {
      return await call(retry);
    } catch (error) {
      if (!isRetryable(error) || retry === retriesMax || signal?.aborted) throw error;
    }
    await pause(backoffMs(backoff, retry), signal);
  }
}

export function isCompacted(error: unknown): boolean {
  return isClientError(error, GrpcCode.OutOfRange) && error.message.endsWith("has been compacted");
}
