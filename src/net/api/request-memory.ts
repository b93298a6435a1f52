/** What requests need of the memory budget beside their own bytes. Writes reserve it before they enter the log, where nothing can be refused. */
import { bytesToLatin1, partsBytes } from "../../base/bytes.js";
import { StoreError } from "../../base/etcd/errors.js";
import { limits } from "../../base/limits.js";
import { clientMemory } from "../../base/memory-budget.js";
import type { RequestOp, TxnRequest } from "../../core/mvcc/requests.js";
import type { Member } from "../../member/contract.js";

/** Size of a pair that a put returns (`prev_kv`) or writes again (`ignore_value`), as it is now. */
export function storedBytes(member: Member, key: Uint8Array): number {
  return member.keys.sizeOf(bytesToLatin1(key));
}

/**
 * A read of several steps keeps up to two copies of the keys of its request in V8's heap. Half of what requests are charged counts as heap
 * (`MemoryBudget.heapBytes`), so they need four times their length, and the request itself is charged once.
 */
export function heapCopiesBytes(...keys: readonly Uint8Array[]): number {
  return 3 * partsBytes(keys);
}

export function txnMemoryBytes(member: Member, { compares, success, failure }: TxnRequest): number {
  return compares.length * limits.txnOpBytes + opsBytes(member, success) + opsBytes(member, failure);
}

function opsBytes(member: Member, ops: readonly RequestOp[]): number {
  let bytes = ops.length * limits.txnOpBytes;
  for (const op of ops) {
    if (op.kind === "txn") bytes += txnMemoryBytes(member, op.request);
    else if (op.kind === "range") bytes += heapCopiesBytes(op.request.key, op.request.rangeEnd);
    else if (op.kind === "put" && op.request.ignoreValue) bytes += storedBytes(member, op.request.key);
  }
  return bytes;
}

/** For `decodeTxnRequest`: stops the decoding of a transaction that even an unused budget would refuse. */
export function opsCounter(): () => void {
  let bytes = 0;
  return () => {
    bytes += limits.txnOpBytes;
    if (bytes > clientMemory.limitBytes)
      throw clientMemory.refusal("the transaction has too many operations");
  };
}

/** ResourceExhausted usually means that a request had no effect. This one had. */
export function sayApplied(error: unknown): never {
  if (!(error instanceof StoreError) || error.shown[0] !== "ResourceExhausted") throw error;
  const text = `${error.shown[1]}; the transaction was applied`;
  throw new StoreError({ code: "Other", status: "ResourceExhausted", text });
}
