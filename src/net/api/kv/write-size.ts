/**
 * Short requests that take much memory once they are in the log, where nothing waits for a measurement: a put that returns or keeps a
 * large value, and a transaction with thousands of operations. They reserve memory before they are proposed.
 */
import { bytesToLatin1 } from "../../../base/bytes.js";
import { StoreError } from "../../../base/etcd/errors.js";
import { limits } from "../../../base/limits.js";
import type { PutRequest, RequestOp, TxnRequest } from "../../../core/mvcc/requests.js";
import type { Member } from "../../../member/contract.js";
import type { MemoryLimits } from "../../../memory/port.js";

/** Size of the pair that a put returns (`prev_kv`) or writes again (`ignore_value`), as it is now. */
export function putBytes(member: Member, { key, prevKv, ignoreValue }: PutRequest): number {
  return prevKv || ignoreValue ? member.keys.sizeOf(bytesToLatin1(key)) : 0;
}

export function txnBytes(member: Member, { compares, success, failure }: TxnRequest): number {
  return compares.length * limits.txnOpBytes + opsBytes(member, success) + opsBytes(member, failure);
}

function opsBytes(member: Member, ops: readonly RequestOp[]): number {
  let bytes = ops.length * limits.txnOpBytes;
  for (const op of ops) {
    if (op.kind === "txn") bytes += txnBytes(member, op.request);
    else if (op.kind === "put" && op.request.ignoreValue) bytes += putBytes(member, op.request);
  }
  return bytes;
}

/** Throws ResourceExhausted if a transaction would not fit even alone. */
export function checkTxnBytes(bytes: number, memory: MemoryLimits): void {
  if (bytes <= Math.min(memory.heapLimitBytes, memory.containerBytes) / 2) return;
  const text = "etcdserver: the transaction is too large for the memory of this member";
  throw new StoreError({ code: "Other", status: "ResourceExhausted", text });
}

/** Returns a callback for `decodeTxnRequest` that stops the decoding of a transaction that is too large for the memory. */
export function opsCounter(memory: MemoryLimits): () => void {
  let ops = 0;
  return () => checkTxnBytes(++ops * limits.txnOpBytes, memory);
}
