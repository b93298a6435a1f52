/**
 * Encodes the store's results for the wire. An answer is a list of parts. Large stored pairs are parts
 * themselves and are not copied. Small ones are copied together, so a small answer is a single part.
 */

import { assert } from "../../base/assert.js";
import type { ClusterId, MemberId, Revision, Term } from "../../base/brand.js";
import { PartWriter } from "../../base/protobuf/part-writer.js";
import { ProtoWriter, wireBytes } from "../../base/protobuf/protowire.js";
import type { RangeResult } from "./range/range-result.js";
import type { AnswerPart, UnreadPairs } from "./range/unread-pairs.js";
import type {
  DeleteRangeResult,
  LateRange,
  MeasuredRange,
  PutResult,
  ResponseOp,
  TxnResult,
} from "./results.js";

/** Fields of etcdserverpb.ResponseHeader. */
export interface ResponseHeader {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly revision: Revision;
  readonly raftTerm: Term;
}

/** Field numbers in etcdserverpb.ResponseOp. */
const responseField = { range: 1, put: 2, deleteRange: 3, txn: 4 } as const;

const headerField = 1;

/** Numbers of the lists of pairs in the answers to a range, a put and a delete. */
export const pairFields = { range: 2, put: 2, deleteRange: 3 } as const;

type AnswerWriter = PartWriter<UnreadPairs>;

export function encodeRangeResponse(header: ResponseHeader, result: RangeResult): readonly Uint8Array[] {
  return encodeAnswer<never>(header, (parts) => writeRange(parts, result));
}

/** Encodes the end of a range answer, after the pairs. */
export function encodeRangeEnd({ more, count }: Pick<RangeResult, "more" | "count">): Uint8Array {
  return new ProtoWriter(16).boolField(3, more).int64Field(4, count).finish();
}

export function encodePutResponse(header: ResponseHeader, result: PutResult): readonly Uint8Array[] {
  return encodeAnswer<never>(header, (parts) => writePut(parts, result));
}

export function encodeDeleteRangeResponse(
  header: ResponseHeader,
  result: DeleteRangeResult,
): readonly Uint8Array[] {
  return encodeAnswer<never>(header, (parts) => writeDeleteRange(parts, result));
}

/** As in etcd, the headers of the inner answers have only a revision, and those of nested transactions are empty. */
export function encodeTxnResponse(header: ResponseHeader, result: TxnResult): readonly Uint8Array[] {
  return encodeAnswer<never>(header, (parts) => writeTxn(parts, result));
}

/** A part of the answers in a transaction, which may have unread pairs. They follow an answer to a transaction without any. */
export function encodeTxnResponses(responses: readonly ResponseOp[]): readonly AnswerPart[] {
  const parts: AnswerWriter = new PartWriter();
  writeOps(parts, responses);
  return parts.finish();
}

export function encodeLongDelete(header: ResponseHeader, result: DeleteRangeResult): readonly AnswerPart[] {
  return encodeAnswer<UnreadPairs>(header, (parts) => writeDeleteRange(parts, result));
}

/** An answer with nothing but a header. Also the beginning of any other answer. */
export function encodeHeaderOnly(header: ResponseHeader): readonly Uint8Array[] {
  return [headerBytes(header)];
}

function encodeAnswer<Inserted extends UnreadPairs>(
  header: ResponseHeader,
  write: (parts: AnswerWriter) => void,
): readonly (Uint8Array | Inserted)[] {
  const parts = new PartWriter<Inserted>();
  parts.small.raw(headerBytes(header));
  write(parts);
  return parts.finish();
}

/** Tag and length of the header, then two ids, revision and term, each of up to 11 bytes. */
export const headerBytesMax = 46;

/** All answers that leave in one turn of a member have the same header: events of watches, keep-alives. */
let last: ResponseHeader & { readonly bytes: Uint8Array } = {
  ...{ clusterId: 0n, memberId: 0n, revision: 0, raftTerm: 0 },
  bytes: Uint8Array.of(headerField * 8 + wireBytes, 0),
};

/** Field 1 of a response. Shared: the same header has the same bytes. */
export function headerBytes(header: ResponseHeader): Uint8Array {
  const { clusterId, memberId, revision, raftTerm } = header;
  const isLast =
    last.revision === revision &&
    last.raftTerm === raftTerm &&
    last.memberId === memberId &&
    last.clusterId === clusterId;
  if (isLast) return last.bytes;
  const writer = new ProtoWriter(headerBytesMax).messageField(headerField, (fields) => {
    fields.bigField(1, clusterId).bigField(2, memberId).int64Field(3, revision).int64Field(4, raftTerm);
  });
  last = { clusterId, memberId, revision, raftTerm, bytes: writer.finish() };
  return last.bytes;
}

function writePairs(
  parts: AnswerWriter,
  field: number,
  read: readonly Uint8Array[] | undefined,
  unread: UnreadPairs | undefined,
): void {
  for (const pair of read ?? []) parts.bytesField(field, pair);
  if (read !== undefined) return;
  assert(unread !== undefined, "pairs are read or measured before they are encoded");
  parts.insert(unread);
}

function writeRange(parts: AnswerWriter, result: RangeResult | LateRange | MeasuredRange): void {
  writePairs(parts, pairFields.range, result.kvs, result.unread);
  parts.small.boolField(3, result.more).int64Field(4, result.count);
}

function writePut(parts: AnswerWriter, result: PutResult): void {
  if (result.prevKv !== undefined) parts.bytesField(pairFields.put, result.prevKv);
  else if (result.unread !== undefined) parts.insert(result.unread);
}

function writeDeleteRange(parts: AnswerWriter, result: DeleteRangeResult): void {
  parts.small.int64Field(2, result.deleted);
  writePairs(parts, pairFields.deleteRange, result.prevKvs, result.unread);
}

function writeTxn(parts: AnswerWriter, result: TxnResult): void {
  parts.small.boolField(2, result.succeeded);
  writeOps(parts, result.responses);
}

function writeOps(parts: AnswerWriter, responses: readonly ResponseOp[]): void {
  for (const op of responses) parts.messageField(3, () => writeOp(parts, op));
}

function writeOp(parts: AnswerWriter, op: ResponseOp): void {
  if (op.kind === "none") return;
  parts.messageField(responseField[op.kind], () => {
    const revision = op.kind === "txn" ? 0 : op.result.revision;
    parts.small.messageField(headerField, (header) => header.int64Field(3, revision));
    if (op.kind === "range") writeRange(parts, op.result);
    else if (op.kind === "put") writePut(parts, op.result);
    else if (op.kind === "deleteRange") writeDeleteRange(parts, op.result);
    else writeTxn(parts, op.result);
  });
}
