/** Helpers for the calls of export, import and undo, which outlast an election and keep their messages small. */
import { backoffMs } from "../../base/backoff.js";
import { pause } from "../../base/timers.js";
import type { RangeResponse } from "../../gen/etcdserver.js";
import type { KeyRange } from "../bytes.js";
import {
  GrpcCode,
  isClientError,
  isOverload,
  isTemporary,
  isTooLarge,
  QuorateClientError,
} from "../errors.js";
import { pagesOf } from "../services/pages.js";

/**
 * The members decide how large a request may be. Nobody knows the size of values before they arrive, so an answer is refused at its first
 * bytes if it would take much memory, and is asked for in smaller parts.
 */
export const messageBytes = { sendBytesMax: 2 ** 31 - 1, receiveBytesMax: 32 * 1024 * 1024 } as const;

/** The target size of an answer. */
export const answerBytes = 4 * 1024 * 1024;

/** etcd counts all remaining keys for each page, so smaller pages cost it more. It also loads a whole page that the client then refuses. */
const pageKeysMax = 5_000;
/** The values may be large. */
export const firstKeys = 16;

/** Their pauses add up to 8 s, which is several elections. */
const retriesMax = 5;
const backoff = { firstMs: 250, msMax: 4_000 } as const;

/** Retries a call after temporary errors. It must be safe to repeat. Errors: those of `call`. */
export async function callWithRetries<Answer>(
  call: () => Promise<Answer>,
  signal?: AbortSignal,
): Promise<Answer> {
  for (let retry = 0; ; retry++) {
    try {
      return await call();
    } catch (error) {
      const isLost = error instanceof QuorateClientError && error.mayHaveBeenApplied && !isTooLarge(error);
      const mayPass = isTemporary(error) || isOverload(error) || isLost;
      if (!mayPass || retry === retriesMax || signal?.aborted) throw error;
    }
    await pause(backoffMs(backoff, retry), signal);
  }
}

export function isCompacted(error: unknown): boolean {
  return isClientError(error, GrpcCode.OutOfRange) && error.message.endsWith("has been compacted");
}

/** The code says nothing: etcd has another one for a watch and for the status. */
export function isDenied(error: unknown): boolean {
  return error instanceof QuorateClientError && error.message.endsWith("permission denied");
}

/** Reads a range in pages. `get` chooses the revision. Errors: those of `get`. */
export function boundedPages(
  range: KeyRange,
  get: (key: Uint8Array, range: { rangeEnd: Uint8Array; limit: number }) => Promise<RangeResponse>,
): AsyncGenerator<RangeResponse, void, undefined> {
  const paging = { firstPageKeys: firstKeys, pageBytes: answerBytes, pageKeysMax };
  return pagesOf(range, paging, async (key, { rangeEnd, limit: wanted }) => {
    for (let limit = wanted; ; limit = fewerKeys(limit)) {
      try {
        return await get(key, { rangeEnd, limit });
      } catch (error) {
        if (limit === 1 || !isTooLarge(error)) throw error;
      }
    }
  });
}

/** How many keys to ask for after the answer for `keys` was too large. */
export function fewerKeys(keys: number): number {
  return Math.ceil((keys * answerBytes) / messageBytes.receiveBytesMax);
}

/** The most calls in flight. The members work while the command prepares the next call, and the writes of other clients wait behind only a few. */
const callsMax = 4;

/** Calls `call` for several items at once, and yields the results in order. It ends, also by an error, only when no call is left. */
export async function* mapConcurrently<Item, Result>(
  items: AsyncIterable<Item>,
  call: (item: Item) => Promise<Result>,
): AsyncGenerator<Result, void, undefined> {
  const running: Promise<Result>[] = [];
  try {
    for await (const item of items) {
      const result = call(item);
      // It is awaited in its turn.
      result.catch(() => {});
      running.push(result);
      if (running.length === callsMax) yield await running.shift()!;
    }
    while (running.length > 0) yield await running.shift()!;
  } finally {
    await Promise.allSettled(running);
  }
}
