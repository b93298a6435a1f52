/** Sends the events of a revision that is too large for memory or for one step (core/mvcc/watch/long-events.ts) to one watch. */

import { waitOver } from "../../../base/async/next-turn.js";
import type { Wait } from "../../../base/async/steps.js";
import { partsBytes } from "../../../base/bytes.js";
import { LongMessage } from "../../../base/protobuf/long-message.js";
import type { ResponseHeader } from "../../../core/mvcc/encode.js";
import { encodeWatchAnswer, encodeWatchEvents } from "../../../core/mvcc/watch/codec.js";
import type { EncodedEvents } from "../../../core/mvcc/watch/event-batch.js";
import { type LongEvents, overtakenError } from "../../../core/mvcc/watch/long-events.js";
import type { WatchId } from "../../../core/mvcc/watch/watch.js";
import type { CallContext, ResponseSink } from "../../../http2/rpc.js";
import type { Origin } from "../../../loop/client.js";
import { processLoop } from "../../../loop/process-loop.js";

export type WatchResponseBytes = Uint8Array | readonly Uint8Array[] | LongMessage;

export interface LongDelivery {
  readonly header: ResponseHeader;
  readonly watchId: WatchId;
  readonly sink: ResponseSink<WatchResponseBytes>;
  readonly call: Pick<CallContext, "cancelled"> & Origin;
}

/**
 * Sends one response, as etcd does: a client resumes after the last revision of which it has an event. A message begins with its length,
 * so the events are read twice. Returns their number.
 */
export async function sendWhole(
  events: LongEvents,
  { header, watchId, sink, call }: LongDelivery,
): Promise<number> {
  const head = encodeWatchAnswer(header, { watchId });
  let [count, bytes] = [0, head[0]!.length];
  for await (const part of partsOf(events, call)) {
    count += part.count;
    bytes += part.bytes;
  }
  if (count === 0 || call.cancelled) return 0;
  events.rewind();
  if (events.waitsFor !== undefined) await waitOver(events.waitsFor);
  sink.write(new LongResponse(head, events, bytes));
  await sink.drained();
  return count;
}

/** The same for a watch that accepts fragments of less than `bytesMax`. */
export async function sendFragments(
  events: LongEvents,
  { header, watchId, sink, call }: LongDelivery,
  bytesMax: number,
): Promise<number> {
  let count = 0;
  // Only the next fragment shows that this one is not the last.
  let held: EncodedEvents | undefined;
  for await (const part of partsOf(events, call)) {
    count += part.count;
    for (const fragment of part.split(bytesMax)) {
      if (held !== undefined && !sink.write(encodeWatchEvents(header, watchId, held, true)))
        await sink.drained();
      held = fragment;
    }
  }
  if (held !== undefined) sink.write(encodeWatchEvents(header, watchId, held, false));
  await sink.drained();
  return count;
}

async function* partsOf(events: LongEvents, call: LongDelivery["call"]): AsyncGenerator<EncodedEvents> {
  while (!events.isDone) {
    if (events.waitsFor !== undefined) await waitOver(events.waitsFor);
    await processLoop.nextStep(call);
    if (call.cancelled) return;
    yield events.next();
  }
}

class LongResponse extends LongMessage {
  private sentBytes = 0;

  constructor(
    private head: readonly Uint8Array[],
    private readonly events: LongEvents,
    readonly bytes: number,
  ) {
    super();
  }

  override get waitsFor(): Wait | undefined {
    return this.events.waitsFor;
  }

  next(): readonly Uint8Array[] {
    const parts = [...this.head, ...this.events.next().parts];
    this.head = [];
    this.sentBytes += partsBytes(parts);
    // The length was announced: the sender would wait for the rest for ever, or the client would misread it.
    if (this.events.isDone ? this.sentBytes !== this.bytes : this.sentBytes > this.bytes)
      throw overtakenError();
    return parts.filter(({ length }) => length > 0);
  }

  close(): void {}
}
