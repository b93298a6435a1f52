/**
 * Reads of long ranges: in slices at one revision, with other work in between. An answer that is too long for memory is read
 * twice (mvcc/range/long-answer.ts), and so is every long answer when congestion leaves no spare memory. The list of a sorted range
 * counts in the account of its connection until the answer is sent.
 */

import { assert } from "../../../base/assert.js";
import type { Steps } from "../../../base/async/steps.js";
import { partsBytes } from "../../../base/bytes.js";
import { sleepAt } from "../../../base/etcd/failpoint.js";
import { limits } from "../../../base/limits.js";
import { ProtoWriter, wireBytes } from "../../../base/protobuf/protowire.js";
import type { Caller } from "../../../core/auth/caller.js";
import { checkRange, hasRevisionFilters, isDefaultOrdering } from "../../../core/mvcc/checks.js";
import {
  decodeRangeRequest,
  encodeHeaderOnly,
  encodeLongDelete,
  encodeRangeEnd,
  encodeTxnResponse,
  encodeTxnResponses,
  pairFields,
  type ResponseHeader,
} from "../../../core/mvcc/codec.js";
import { LongAnswer, PairMeter } from "../../../core/mvcc/range/long-answer.js";
import type { RangeCursor } from "../../../core/mvcc/range/range-cursor.js";
import { RangeEncoder } from "../../../core/mvcc/range/range-encoder.js";
import { type AnswerPart, UnreadPairs } from "../../../core/mvcc/range/unread-pairs.js";
import { type RangeRequest, SortTarget } from "../../../core/mvcc/requests.js";
import type { DeleteRangeResult, TxnResult } from "../../../core/mvcc/results.js";
import { TxnReading } from "../../../core/mvcc/txn-reading.js";
import { type HandlerResponse, type ResponseSink, RpcStatus, StatusCode } from "../../../http2/rpc.js";
import type { Member } from "../../../member/contract.js";
import { MemoryUse, Tally } from "../../../memory/budget.js";
import type { BufferPool } from "../../../memory/port.js";
import { type CallRow, readsKeys } from "../call-row.js";
import { type LongCall, nextTurnOf, partsFor, resultFor, turnOf } from "../long-work.js";
import { keepBytes, type ReceivedRequest } from "../received.js";
import type { ServerStreamService } from "../service.js";
import type { ReadTimes } from "./read-times.js";

type EncodedResponse = readonly Uint8Array[];

export interface RangeCaller {
  readonly caller: Caller;
  readonly call: LongCall;
}

interface BegunTxn {
  readonly first: ReturnType<Steps<TxnResult | TxnReading>["next"]>;
  readonly steps: Steps<TxnResult | TxnReading>;
}

/** Most ranges are only one slice, and are answered without a promise. */
export function rangeInSlices(
  member: Member,
  request: RangeRequest,
  { caller, call }: RangeCaller,
): EncodedResponse | Promise<HandlerResponse<EncodedResponse>> {
  const cursor = member.keys.openRange(request, caller);
  const header = member.header(cursor.revision);
  const { isSaturated } = call.account;
  // The first step of a listing cannot be short, and one round of the quorum may confirm thousands of reads.
  if (isSaturated && cursor.isListed && cursor.count > 1) {
    cursor.hold();
    return longRange(cursor, undefined, {
      header,
      call,
      sliceBytes: limits.listingBytes,
      pool: member.memory.pool,
    });
  }
  const encoder = new RangeEncoder(header, pairFields.range, member.memory.pool);
  const isDone = cursor.nextInto(encoder, undefined, isSaturated ? limits.answerShortBytesMax : undefined);
  call.account.note(encoder.bytes);
  if (isDone && (!isSaturated || encoder.bytes <= limits.answerShortBytesMax)) return encoder.finish(cursor);
  cursor.hold();
  return longRange(cursor, isSaturated ? undefined : encoder, {
    header,
    call,
    sliceBytes: encoder.bytes,
    pool: member.memory.pool,
  });
}

interface BegunRange extends Pick<RangeCaller, "call"> {
  readonly pool: BufferPool;
  readonly header: ResponseHeader;
  /** The size of the first slice. A single value may be larger than the steps in which an answer is sent. */
  readonly sliceBytes: number;
}

/** Reads the rest of a range. `encoder` has the first slice, if the answer may be kept. */
async function longRange(
  cursor: RangeCursor,
  encoder: RangeEncoder | undefined,
  begun: BegunRange,
): Promise<HandlerResponse<EncodedResponse>> {
  const { call } = begun;
  const list = new Tally(call.account, MemoryUse.Reads);
  const closed = (): void => {
    list.set(0);
    cursor.release();
  };
  try {
    list.set(cursor.listBytes);
    const isCold = cursor.waitsFor !== undefined && !cursor.isListed;
    const kept = encoder && (await keptParts(cursor, encoder, { call, list }));
    // It has only waited for the disk.
    if (isCold && kept && partsBytes(kept) <= limits.answerStepBytes && !call.account.isCongested) {
      closed();
      return kept;
    }
    const parts = kept ?? (await unreadParts(cursor.again(), { ...begun, list }));
    return new LongAnswer([...parts], closed, begun.pool);
  } catch (error) {
    closed();
    throw error;
  }
}

interface ReadContext extends Pick<RangeCaller, "call"> {
  readonly list: Tally;
}

/** Returns undefined if the answer is too long for the memory that is free. */
async function keptParts(
  cursor: RangeCursor,
  encoder: RangeEncoder,
  { call, list }: ReadContext,
): Promise<EncodedResponse | undefined> {
  for (let done = false; !done;) {
    // By its first pairs, because what is read in vain is garbage, for which V8 marks the whole heap.
    if (encoder.bytes > cursor.readPart * limits.answerKeptBytesMax || call.account.isCongested) {
      encoder.takeParts();
      return undefined;
    }
    list.set(cursor.listBytes + encoder.bytes);
    await nextTurnOf(call, cursor.waitsFor, cursor.listBytes + encoder.bytes);
    done = cursor.nextInto(encoder);
  }
  list.set(cursor.listBytes + encoder.bytes);
  return encoder.finish(cursor);
}

async function unreadParts(
  cursor: RangeCursor,
  { header, call, list, sliceBytes }: ReadContext & BegunRange,
): Promise<readonly AnswerPart[]> {
  const meter = new PairMeter();
  for (let done = false; !done;) {
    await nextTurnOf(call, cursor.waitsFor, cursor.listBytes + sliceBytes);
    done = cursor.nextInto(meter, limits.sliceKeysMax, Number.POSITIVE_INFINITY);
    list.set(cursor.listBytes);
  }
  const pairs = new UnreadPairs(cursor.again(), meter.bytes, pairFields.range);
  return [...encodeHeaderOnly(header), pairs, encodeRangeEnd(cursor)];
}

/** Answers a transaction that only reads and takes more than one step. `first` is the result of the first. */
export async function longTxn(
  member: Pick<Member, "header" | "memory">,
  { first, steps }: BegunTxn,
  call: RangeCaller["call"],
): Promise<HandlerResponse<EncodedResponse>> {
  const reading = await resultFor(call, steps, first);
  const header = member.header(reading.revision);
  return reading instanceof TxnReading
    ? lateAnswer(reading, header, call, member.memory.pool)
    : encodeTxnResponse(header, reading);
}

/** Answers a transaction with a long result. Call it in the step in which the transaction ended. */
export function lateAnswer(
  reading: TxnReading,
  header: ResponseHeader,
  call: RangeCaller["call"],
  pool: BufferPool,
): Promise<LongAnswer> {
  return answerLater(reading, call, pool, async (txn) => {
    const parts: AnswerPart[] = [...encodeTxnResponse(header, { ...txn, responses: [] })];
    for await (const responses of partsFor(call, txn.responses)) parts.push(...encodeTxnResponses(responses));
    return parts;
  });
}

/** The same for a delete. */
export function lateDeleteAnswer(
  result: DeleteRangeResult,
  header: ResponseHeader,
  call: RangeCaller["call"],
  pool: BufferPool,
): Promise<LongAnswer> {
  const { revision } = result;
  const reading = new TxnReading({
    succeeded: true,
    responses: [{ kind: "deleteRange", result }],
    revision,
  });
  return answerLater(reading, call, pool, async ({ responses: [measured] }) => {
    assert(measured?.kind === "deleteRange", "a measured result has the same operations");
    return encodeLongDelete(header, measured.result);
  });
}

async function answerLater(
  reading: TxnReading,
  call: RangeCaller["call"],
  pool: BufferPool,
  encode: (result: TxnResult) => Promise<readonly AnswerPart[]>,
): Promise<LongAnswer> {
  const list = new Tally(call.account, MemoryUse.Reads);
  const closed = (): void => {
    list.set(0);
    reading.release();
  };
  try {
    for (let done = false; !done;) {
      await nextTurnOf(call, reading.waitsFor, reading.listBytes);
      done = reading.measure();
      list.set(reading.listBytes);
    }
    return new LongAnswer([...(await encode(reading.result()))], closed, pool);
  } catch (error) {
    closed();
    throw error;
  }
}

/** The shared row of both calls that read a range. */
export const rangeRow: Pick<
  CallRow<ReceivedRequest<RangeRequest>>,
  "needs" | "keys" | "effect" | "logged"
> = {
  needs: {
    voter: ({ message }) => !message.serializable,
    caller: "its keys",
    permissions: ({ message }) => (message.serializable ? "stored" : "current"),
  },
  keys: ({ message }) => readsKeys(message),
  effect: "read",
  logged: "refusals",
};

/**
 * RangeStream sends the same answer in chunks. The first is small, so that the client has its first pairs at once; the next
 * are twice as large each, up to a whole slice. etcd does the same. Only the last one has the header, the count and `more`.
 */
export function rangeStreamMethod(
  member: Member,
  times: ReadTimes,
): ServerStreamService<ReceivedRequest<RangeRequest>, EncodedResponse> {
  return {
    kind: "serverStream",
    path: "/etcdserverpb.KV/RangeStream",
    json: [],
    ...rangeRow,
    recheck: "request",
    decode: keepBytes(decodeRangeRequest),
    encode: (parts) => parts,
    checkShape: ({ message }) => {
      checkRange(message);
      if (!isDefaultOrdering(message)) {
        throw new RpcStatus(StatusCode.Unimplemented, "RangeStream does not support custom sort orders");
      }
      if (hasRevisionFilters(message)) {
        throw new RpcStatus(StatusCode.Unimplemented, "RangeStream does not support revision filters");
      }
    },
    handle: async (received, caller, call, sink, renew) => {
      const { message } = received;
      if (!message.serializable) await member.requests.linearize(caller);
      await sleepAt("beforeRangeStreamChunk");
      const chunks = streamRange(member, message, { call, sink, times }, () => renew(received, caller, call));
      const { keys } = member;
      const read = () => chunks.next();
      try {
        let step = await keys.admitList(caller, read, () => keys.areLong([message]));
        for (; step.done !== true; step = await keys.admitList(caller, read)) await sink.drained();
      } finally {
        await chunks.return();
      }
    },
  };
}

/** Yields when the client is behind. */
async function* streamRange(
  member: Member,
  request: RangeRequest,
  {
    call,
    sink,
    times,
  }: { readonly call: LongCall; readonly sink: ResponseSink<EncodedResponse>; readonly times: ReadTimes },
  renewed: () => Caller,
): AsyncGenerator<void, void> {
  const isListed = request.sortTarget !== SortTarget.Key;
  if (call.account.isSaturated) await turnOf(call, isListed ? limits.listingBytes : limits.answerStepBytes);
  const encoder = new RangeEncoder(undefined, pairFields.range, member.memory.pool);
  let keysMax: number = limits.streamFirstChunkKeys;
  const readChunk = (from: RangeCursor): boolean =>
    from.nextInto(encoder, keysMax, call.account.isCongested ? limits.answerStepBytes : undefined);
  const first = times.local("Range", () => {
    const cursor = member.keys.openRange(request, renewed());
    // The first step of a listing is not short, and one round of the quorum may confirm thousands of calls.
    return { cursor, done: !isListed && readChunk(cursor) };
  });
  const { cursor } = first;
  // A variable of the async function would keep the chunk until the next turn of the call, long after it was sent.
  const sendChunk = (): boolean => {
    const parts = encoder.takeParts();
    if (parts.length > 0 || cursor.waitsFor === undefined)
      keysMax = Math.min(2 * keysMax, limits.sliceKeysMax);
    // A slice that found only deleted keys has no pairs.
    return parts.length === 0 || sink.write(wrap(parts));
  };
  // A sort target without an order is accepted, as in etcd, and sorts.
  const list = new Tally(call.account, MemoryUse.Reads);
  cursor.hold();
  try {
    for (let { done } = first; !done; done = times.local("Range", () => readChunk(cursor))) {
      list.set(cursor.listBytes);
      if (!sendChunk()) yield;
      await nextTurnOf(call, cursor.waitsFor, cursor.listBytes);
      await sleepAt("beforeRangeStreamChunk");
    }
  } finally {
    list.set(0);
    cursor.release();
  }
  const header = { ...member.header(), revision: cursor.revision };
  sink.write(wrap([...encodeHeaderOnly(header), ...encoder.finish(cursor)]));
}

const rangeResponseField = 1;

/** Makes a RangeStreamResponse of an encoded RangeResponse without copying it: puts its tag and length before it. */
function wrap(response: EncodedResponse): EncodedResponse {
  const head = new ProtoWriter(8).varint(rangeResponseField * 8 + wireBytes).varint(partsBytes(response));
  return [head.finish(), ...response];
}
