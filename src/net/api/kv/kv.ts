/**
 * The KV service. A write is proposed as the bytes that the client sent; it is decoded here only to be checked.
 * Reads are answered from the local state. Before that, a quorum confirms the leader, unless the client asked for a
 * serializable read.
 */

import type { Later } from "../../../base/async/later.js";
import { waitOver } from "../../../base/async/next-turn.js";
import { copyBytes } from "../../../base/bytes.js";
import { type KeySpan, oneKey } from "../../../base/collections/key-interval.js";
import { StoreError } from "../../../base/etcd/errors.js";
import { limits } from "../../../base/limits.js";
import { RequestField } from "../../../core/apply/raft-request.js";
import type { RequestTimes } from "../../../core/apply/request-times.js";
import type { ResultOf } from "../../../core/apply/result.js";
import { keysOfTxn } from "../../../core/apply/txn-keys.js";
import type { Caller } from "../../../core/auth/caller.js";
import {
  checkDeleteRange,
  checkPut,
  checkRange,
  checkTxnShape,
  checkTxnWrites,
  isTxnAdding,
  isTxnReadOnly,
  isTxnSerializable,
} from "../../../core/mvcc/checks.js";
import {
  decodeDeleteRangeRequest,
  decodePutRequest,
  decodeRangeRequest,
  decodeTxnRequest,
  encodeDeleteRangeResponse,
  encodePutResponse,
  encodeRangeResponse,
  encodeTxnResponse,
} from "../../../core/mvcc/codec.js";
import type { RangeResult } from "../../../core/mvcc/range/range-result.js";
import type {
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  TxnRequest,
} from "../../../core/mvcc/requests.js";
import type { TxnResult } from "../../../core/mvcc/results.js";
import { isLongResult, TxnReading } from "../../../core/mvcc/txn-reading.js";
import type { HandlerResponse } from "../../../http2/rpc.js";
import type { Member } from "../../../member/contract.js";
import { changesKeys, type NamedKeys, readsKeys } from "../call-row.js";
import { afterReservation } from "../long-work.js";
import { keepBytes, type ReceivedRequest } from "../received.js";
import type { ServiceMethod, UnaryService } from "../service.js";
import { compactMethod } from "./compact.js";
import { deleteIfFits, deletesIn } from "./kv-delete.js";
import { lackOfSpace, refuseForSpace } from "./quota.js";
import {
  lateAnswer,
  lateDeleteAnswer,
  longTxn,
  type RangeCaller,
  rangeInSlices,
  rangeRow,
  rangeStreamMethod,
} from "./range.js";
import { ReadTimes, type ReadTimesDeps } from "./read-times.js";
import { checkTxnBytes, opsCounter, putBytes, txnBytes } from "./write-size.js";

export interface KvOptions {
  /** --max-txn-ops */
  readonly txnOpsMax: number;
}

type EncodedResponse = readonly Uint8Array[];

/** Returns a function that decodes a request again from a copy of its bytes. */
function copier<Message>(
  decode: (bytes: Uint8Array) => Message,
): (received: ReceivedRequest<Message>) => ReceivedRequest<Message> {
  const decodeKept = keepBytes(decode);
  return ({ body }) => decodeKept(copyBytes(body));
}

export interface KvDeps extends ReadTimesDeps {
  /** Receives how long the reading of ranges took, without the wait for the leader's confirmation. */
  readonly rangeTimes: RequestTimes;
}

export function kvMethods(member: Member, options: KvOptions, deps: KvDeps): readonly ServiceMethod[] {
  const times = new ReadTimes(deps);
  const rangeTimes = new ReadTimes({ clock: deps.clock, times: deps.rangeTimes });
  return [
    rangeMethod(member, times, rangeTimes),
    rangeStreamMethod(member, rangeTimes),
    putMethod(member),
    deleteRangeMethod(member),
    txnMethod(member, options, times),
    compactMethod(member),
  ];
}

/** The handlers return encoded responses, because most of each response is stored as bytes already. */
const passThrough = (parts: EncodedResponse): EncodedResponse => parts;

function rangeMethod(
  member: Member,
  times: ReadTimes,
  rangeTimes: ReadTimes,
): UnaryService<ReceivedRequest<RangeRequest>, EncodedResponse> {
  return {
    kind: "unary",
    path: "/etcdserverpb.KV/Range",
    json: ["kv/range"],
    ...rangeRow,
    recheck: "never",
    isShort: ({ message }) => isShort(message),
    decode: keepBytes(decodeRangeRequest),
    checkShape: ({ message }) => checkRange(message),
    encode: passThrough,
    handle: (received, caller, call, renew) => {
      const { message } = received;
      const renewed = (): Caller => renew(received, caller, call);
      const read = (): EncodedResponse | Promise<HandlerResponse<EncodedResponse>> =>
        answerRange(member, message, { caller: renewed(), call, renewed }, rangeTimes);
      const answer = isShort(message)
        ? read
        : () => member.keys.admitList(caller, read, () => member.keys.areLong([message]));
      const subject = { caller, key: message.key };
      if (message.serializable && isShort(message)) return times.atOnce("Range", answer);
      if (message.serializable) return times.local("Range", answer, subject);
      const confirmed = member.requests.linearize(caller);
      return confirmed.map(() => times.since(confirmed.startedMs, "Range", answer, subject));
    },
  };
}

/** True for a read of one key, and for a count. */
function isShort({ rangeEnd, countOnly }: RangeRequest): boolean {
  return rangeEnd.length === 0 || countOnly;
}

function answerRange(
  member: Member,
  request: RangeRequest,
  by: RangeCaller & { readonly renewed: () => Caller },
  times: ReadTimes,
): EncodedResponse | Promise<HandlerResponse<EncodedResponse>> {
  if (request.countOnly || (isShort(request) && !by.call.account.isCongested)) {
    return times.atOnce("Range", () => {
      const result = member.keys.rangeOrWait(request, by.caller);
      if (!("isOver" in result)) return encodeRange(member, result);
      return waitOver(result).then(() =>
        by.call.account.isCongested
          ? rangeInSlices(member, request, { caller: by.renewed(), call: by.call })
          : encodeRange(member, member.keys.range(request, by.renewed())),
      );
    });
  }
  return times.local("Range", () => rangeInSlices(member, request, by));
}

function encodeRange(member: Member, result: RangeResult): EncodedResponse {
  return encodeRangeResponse(member.header(result.revision), result);
}

function putMethod(member: Member): UnaryService<ReceivedRequest<PutRequest>, EncodedResponse> {
  const encode = ({ put }: ResultOf<typeof RequestField.Put>): EncodedResponse =>
    encodePutResponse(member.header(put.revision), put);
  const keep = copier(decodePutRequest);
  return {
    kind: "unary",
    path: "/etcdserverpb.KV/Put",
    json: ["kv/put"],
    needs: {
      voter: true,
      caller: ({ message }, identity, { keys }) => keys.checkPut(identity, message),
    },
    keys: ({ message }) => changesKeys(oneKey(message.key)),
    effect: "write",
    recheck: "never",
    logged: "changes of keys",
    // The log keeps a copy of the bytes.
    keep,
    decode: keepBytes(decodePutRequest),
    checkShape: ({ message }) => checkPut(message),
    encode: passThrough,
    handle: (received, caller, call) => {
      const lack = lackOfSpace(member, received.body);
      if (lack !== undefined) return refuseForSpace(member, lack, caller, call);
      const bytes = putBytes(member, received.message);
      const reserved = bytes > limits.answerShortBytesMax ? call.reserve(bytes) : undefined;
      if (reserved === undefined)
        return member.requests.propose(RequestField.Put, received.body, caller).map(encode);
      const { body } = keep(received);
      return afterReservation(reserved, call, () =>
        member.requests.propose(RequestField.Put, body, caller).map(encode),
      );
    },
  };
}

function deleteRangeMethod(
  member: Member,
): UnaryService<ReceivedRequest<DeleteRangeRequest>, EncodedResponse> {
  return {
    kind: "unary",
    path: "/etcdserverpb.KV/DeleteRange",
    json: ["kv/deleterange"],
    essential: true,
    needs: {
      voter: true,
      caller: ({ message }, identity, { keys }) => keys.checkDeleteRange(identity, message),
    },
    keys: ({ message }) => changesKeys(message),
    effect: "write",
    recheck: "never",
    logged: "changes of keys",
    // The log keeps a copy of the bytes.
    keep: copier(decodeDeleteRangeRequest),
    decode: keepBytes(decodeDeleteRangeRequest),
    checkShape: ({ message }) => checkDeleteRange(message),
    encode: passThrough,
    handle: ({ message, body }, caller, call) =>
      deleteIfFits(member, [message], () =>
        member.requests.propose(RequestField.DeleteRange, body, caller).map(({ deleteRange }) => {
          const header = member.header(deleteRange.revision);
          return deleteRange.late === undefined
            ? encodeDeleteRangeResponse(header, deleteRange)
            : lateDeleteAnswer(deleteRange, header, call, member.memory.pool);
        }),
      ),
  };
}

/**
 * Returns the error for a transaction that is nested too deeply or has too many operations, by the flag or for memory. If it were thrown here, the client
 * would get the status for malformed bytes and not etcd's.
 */
function decodeTxn(bytes: Uint8Array, { txnOpsMax }: KvOptions, { memory }: Member): TxnRequest | StoreError {
  try {
    return decodeTxnRequest(
      bytes,
      txnOpsMax,
      bytes.length > limits.answerShortBytesMax ? opsCounter(memory.limits) : undefined,
    );
  } catch (error) {
    if (error instanceof StoreError) return error;
    throw error;
  }
}

function decodedTxn(message: TxnRequest | StoreError): TxnRequest {
  if (message instanceof StoreError) throw message;
  return message;
}

function txnMethod(
  member: Member,
  options: KvOptions,
  times: ReadTimes,
): UnaryService<ReceivedRequest<TxnRequest | StoreError>, EncodedResponse> {
  const decode = (bytes: Uint8Array): TxnRequest | StoreError => decodeTxn(bytes, options, member);
  const keep = copier(decode);
  const run: UnaryService<ReceivedRequest<TxnRequest | StoreError>, EncodedResponse>["handle"] = (
    received,
    caller,
    call,
    renew,
  ) => {
    const { body } = received;
    const message = decodedTxn(received.message);
    if (isTxnReadOnly(message)) {
      // It may be read after this call.
      const kept = keep(received);
      const renewed = (): Caller => renew(kept, caller, call);
      return readOnlyTxn(member, decodedTxn(kept.message), { caller, call, renewed }, times);
    }
    const lack = lackOfSpace(member, body);
    if (lack !== undefined && isTxnAdding(message)) return refuseForSpace(member, lack, caller, call);
    return deleteIfFits(member, deletesIn(message), () =>
      member.requests
        .propose(RequestField.Txn, body, caller)
        .map(({ txn }) =>
          isLongResult(txn)
            ? lateAnswer(new TxnReading(txn), member.header(txn.revision), call, member.memory.pool)
            : encodeTxn(member, txn),
        ),
    );
  };
  return {
    kind: "unary",
    path: "/etcdserverpb.KV/Txn",
    json: ["kv/txn"],
    needs: {
      voter: true,
      caller: ({ message }, identity, { keys }) => {
        if ("compares" in message) keys.checkTxn(identity, message);
      },
      permissions: ({ message }) =>
        "compares" in message && isTxnSerializable(message) ? "stored" : "current",
    },
    keys: ({ message }) => ("compares" in message ? keysIn(message) : readsKeys()),
    effect: ({ message }) => (message instanceof StoreError || !isTxnReadOnly(message) ? "write" : "read"),
    recheck: "never",
    logged: "changes of keys",
    // The log keeps a copy of the bytes.
    keep,
    decode: keepBytes(decode),
    checkShape: ({ message }) => checkTxnShape(decodedTxn(message), options.txnOpsMax),
    check: ({ message }) => checkTxnWrites(decodedTxn(message)),
    encode: passThrough,
    handle: (received, caller, call, renew) => {
      const bytes = txnBytes(member, decodedTxn(received.message));
      checkTxnBytes(bytes, member.memory.limits);
      call.account.note(bytes);
      const isLarge =
        bytes > (call.account.isCongested ? limits.answerShortBytesMax : limits.listingBytes / 4);
      const reserved = isLarge ? call.reserve(bytes) : undefined;
      if (reserved === undefined) return run(received, caller, call, renew);
      // Only the bytes wait, which take far less than the decoded operations.
      const body = copyBytes(received.body);
      return afterReservation(reserved, call, () =>
        run({ body, message: decode(body) }, caller, call, renew),
      );
    },
  };
}

function encodeTxn(member: Member, txn: TxnResult): EncodedResponse {
  return encodeTxnResponse(member.header(txn.revision), txn);
}

function readOnlyTxn(
  member: Member,
  request: TxnRequest,
  { caller, call, renewed }: RangeCaller & { readonly renewed: () => Caller },
  times: ReadTimes,
):
  | EncodedResponse
  | Promise<HandlerResponse<EncodedResponse>>
  | Later<EncodedResponse | Promise<HandlerResponse<EncodedResponse>>> {
  const read = (): EncodedResponse | Promise<HandlerResponse<EncodedResponse>> => {
    const steps = member.keys.readTxn(request, renewed());
    const first = steps.next();
    return first.done === true && !(first.value instanceof TxnReading)
      ? encodeTxn(member, first.value)
      : longTxn(member, { first, steps }, call);
  };
  const answer = () => member.keys.admitList(caller, read, () => member.keys.areLong(keysIn(request).read));
  const subject = {
    caller,
    // Only slow requests are asked for it, and there can be thousands of operations.
    get key() {
      return keysOfTxn(request)[0];
    },
  };
  if (isTxnSerializable(request)) return times.local("ReadonlyTxn", answer, subject);
  const confirmed = member.requests.linearize(caller);
  return confirmed.map(() => times.since(confirmed.startedMs, "ReadonlyTxn", answer, subject));
}

/** The keys that a transaction names, in all its branches. */
function keysIn({ compares, success, failure }: TxnRequest): NamedKeys {
  const [changed, read]: [KeySpan[], KeySpan[]] = [[], [...compares]];
  for (const op of [...success, ...failure]) {
    if (op.kind === "put") changed.push(oneKey(op.request.key));
    else if (op.kind === "deleteRange") changed.push(op.request);
    else if (op.kind === "range") read.push(op.request);
    else if (op.kind === "txn") {
      const inner = keysIn(op.request);
      changed.push(...inner.changed);
      read.push(...inner.read);
    }
  }
  return { changed, read };
}
