/** Reads and watches that go on when a member is cut off or the history is compacted. */
import { pause } from "../../base/timers.js";
import {
  type BytesLike,
  type CallOptions,
  type GetOptions,
  GrpcCode,
  isClientError,
  type QuorateClient,
  type RangeResponse,
  type ResponseHeader,
  type WatchBatch,
  WatchCanceledError,
  type WatchEvent,
  type Watcher,
  type WatchOptions,
} from "../index.js";

/** Pause in ms between attempts that no caller waits for. */
const backgroundPauseMs = 1_000;

/** Attempts of one read. The third reaches a majority of five members, also if two are cut off from it. */
const readAttemptsMax = 3;

/**
 * Reads as `kv.get`. A member that is cut off from the others does not answer in time, and the client then goes on to another one,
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
      const isLate = isClientError(error, GrpcCode.DeadlineExceeded);
      if (!isLate || attempt === readAttemptsMax || options.timeoutMs !== undefined) throw error;
    }
  }
}

/**
 * Resolves with true when a key is deleted. Resolves with false if the history from `startRevision` on was compacted: the caller
 * must then read again.
 */
export async function isDeleted(
  client: QuorateClient,
  key: Uint8Array,
  startRevision: bigint,
  signal: AbortSignal,
): Promise<boolean> {
  const events = eventsFrom(client, key, { startRevision, without: "put", signal });
  const { done } = await events.next();
  await events.return();
  return done !== true;
}

/**
 * Yields the events of a watch one by one. Ends if the history that it needs next was compacted. Errors:
 * `QuorateClientError`.
 */
export async function* eventsFrom(
  client: QuorateClient,
  key: BytesLike,
  options: WatchOptions,
): AsyncGenerator<{ readonly event: WatchEvent; readonly header: ResponseHeader }, void, undefined> {
  for await (const { events, header } of untilCompacted(client.watch(key, options))) {
    for (const event of events) yield { event, header };
  }
}

/** Yields the batches of a watch. Ends if the history that it needs next was compacted. Errors: `QuorateClientError`. */
export async function* untilCompacted(watcher: Watcher): AsyncGenerator<WatchBatch, void, undefined> {
  try {
    yield* watcher;
  } catch (error) {
    if (!(error instanceof WatchCanceledError) || error.compactRevision === undefined) throw error;
  }
}

/** Repeats `work` in the background until it succeeds or `over` is aborted. Never rejects. */
export async function persistently(over: AbortSignal, work: () => Promise<unknown>): Promise<void> {
  while (!over.aborted) {
    try {
      await work();
      return;
    } catch {
      await pause(backgroundPauseMs, over, false);
    }
  }
}
