/** The keys of a transaction: those that it names, those that it changed, and about how many it touches. */
import { intervalOf, isSingleKey, type KeySpan, oneKey } from "../../base/collections/key-interval.js";
import { limits } from "../../base/limits.js";
import type { RequestOp, TxnRequest } from "../mvcc/requests.js";
import type { TxnResult } from "../mvcc/results.js";
import type { MvccStore } from "../mvcc/store.js";

/** The first one of each range, also of what the transaction compares. */
export function keysOfTxn({ compares, success, failure }: TxnRequest): readonly Uint8Array[] {
  return [...compares.map(({ key }) => key), ...[...success, ...failure].flatMap(keysOfOp)];
}

function keysOfOp(op: RequestOp): readonly Uint8Array[] {
  if (op.kind === "none") return [];
  return op.kind === "txn" ? keysOfTxn(op.request) : [op.request.key];
}

/** The keys that the executed branch has changed. */
export function changedByTxn(request: TxnRequest, { succeeded, responses }: TxnResult): readonly KeySpan[] {
  const ran: readonly RequestOp[] = succeeded ? request.success : request.failure;
  return ran.flatMap((op, at) => {
    const response = responses[at]!;
    if (op.kind === "put") return [oneKey(op.request.key)];
    if (op.kind === "deleteRange" && response.kind === "deleteRange")
      return response.result.deleted > 0 ? [op.request] : [];
    return op.kind === "txn" && response.kind === "txn" ? changedByTxn(op.request, response.result) : [];
  });
}

/** Counts the keys of both branches, until there are enough for several steps. */
export function countInTxn({ compares, success, failure }: TxnRequest, store: MvccStore): number {
  let keys = 0;
  for (const part of [...compares, ...success, ...failure]) {
    if (keys > limits.applyStepKeys) break;
    if (!("kind" in part)) keys += countInSpan(part, store);
    else if (part.kind === "txn") keys += countInTxn(part.request, store);
    else if (part.kind === "put") keys++;
    else if (part.kind !== "none") keys += countInSpan(part.request, store);
  }
  return keys;
}

export function countInSpan(span: KeySpan, store: MvccStore): number {
  return isSingleKey(span) ? 1 : store.index.count(intervalOf(span), store.revision);
}
