/** Decodes the frequent requests of the KV service. See base/protobuf/message-reader.ts. */
import { storeError } from "../../base/etcd/errors.js";
import { limits } from "../../base/limits.js";
import { field, messageReader } from "../../base/protobuf/message-reader.js";
import { ProtoReader, wireBytes } from "../../base/protobuf/protowire.js";
import type {
  CompactionRequest,
  Compare,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from "./requests.js";

const span = { key: field.bytes(1), rangeEnd: field.bytes(2) };

const readRange = messageReader<RangeRequest>({
  ...span,
  limit: field.int64(3),
  revision: field.int64(4),
  sortOrder: field.uint32(5),
  sortTarget: field.uint32(6),
  serializable: field.bool(7),
  keysOnly: field.bool(8),
  countOnly: field.bool(9),
  minModRevision: field.int64(10),
  maxModRevision: field.int64(11),
  minCreateRevision: field.int64(12),
  maxCreateRevision: field.int64(13),
});

const readPut = messageReader<PutRequest>({
  key: field.bytes(1),
  value: field.bytes(2),
  lease: field.int64Big(3),
  prevKv: field.bool(4),
  ignoreValue: field.bool(5),
  ignoreLease: field.bool(6),
});

const readDeleteRange = messageReader<DeleteRangeRequest>({ ...span, prevKv: field.bool(3) });

const readCompaction = messageReader<CompactionRequest>({
  revision: field.int64(1),
  physical: field.bool(2),
});

const readCompare = messageReader<Compare>({
  result: field.uint32(1),
  target: field.uint32(2),
  key: field.bytes(3),
  rangeEnd: field.bytes(64),
  operand: {
    absent: undefined,
    readers: {
      [4 * 8]: (reader) => ({ kind: "version", value: reader.int64() }),
      [5 * 8]: (reader) => ({ kind: "create", value: reader.int64() }),
      [6 * 8]: (reader) => ({ kind: "mod", value: reader.int64() }),
      [7 * 8 + wireBytes]: (reader) => ({ kind: "value", value: reader.slice() }),
      [8 * 8]: (reader) => ({ kind: "lease", value: reader.int64Big() }),
    },
  },
});

export function decodeRangeRequest(wire: Uint8Array): RangeRequest {
  return readRange(new ProtoReader(wire));
}

export function decodePutRequest(wire: Uint8Array): PutRequest {
  return readPut(new ProtoReader(wire));
}

export function decodeDeleteRangeRequest(wire: Uint8Array): DeleteRangeRequest {
  return readDeleteRange(new ProtoReader(wire));
}

/**
 * Errors: TooManyOps, if transactions are nested deeper than limits.txnDepthMax. etcd has a limit too,
 * because decoding and applying recurse. Also if a list of the outermost one has more than `opsMax` items: a request has room
 * for a hundred thousand, which nobody needs to decode before they are refused. `counted` is called before each compare and
 * operation at any depth, and may throw.
 */
export function decodeTxnRequest(
  wire: Uint8Array,
  opsMax = Number.POSITIVE_INFINITY,
  counted?: () => void,
): TxnRequest {
  return readTxn(new ProtoReader(wire), 1, counted, opsMax);
}

export function decodeCompactionRequest(wire: Uint8Array): CompactionRequest {
  return readCompaction(new ProtoReader(wire));
}

function readTxn(
  reader: ProtoReader,
  depth: number,
  counted: (() => void) | undefined,
  opsMax = Number.POSITIVE_INFINITY,
): TxnRequest {
  if (depth > limits.txnDepthMax) throw storeError("TooManyOps");
  const compares: Compare[] = [];
  const success: RequestOp[] = [];
  const failure: RequestOp[] = [];
  while (reader.more) {
    const tag = reader.tag();
    counted?.();
    if (tag === 1 * 8 + wireBytes) compares.push(readCompare(reader.message()));
    else if (tag === 2 * 8 + wireBytes) success.push(readOp(reader.message(), depth, counted));
    else if (tag === 3 * 8 + wireBytes) failure.push(readOp(reader.message(), depth, counted));
    else reader.skip(tag);
    if (compares.length > opsMax || success.length > opsMax || failure.length > opsMax)
      throw storeError("TooManyOps");
  }
  return { compares, success, failure };
}

function readOp(reader: ProtoReader, depth: number, counted: (() => void) | undefined): RequestOp {
  let op: RequestOp = { kind: "none" };
  while (reader.more) {
    const tag = reader.tag();
    if (tag === 1 * 8 + wireBytes) op = { kind: "range", request: readRange(reader.message()) };
    else if (tag === 2 * 8 + wireBytes) op = { kind: "put", request: readPut(reader.message()) };
    else if (tag === 3 * 8 + wireBytes)
      op = { kind: "deleteRange", request: readDeleteRange(reader.message()) };
    else if (tag === 4 * 8 + wireBytes)
      op = { kind: "txn", request: readTxn(reader.message(), depth + 1, counted) };
    else reader.skip(tag);
  }
  return op;
}
