/** The keys that a transaction names, in all its branches. */
import { type KeySpan, oneKey } from "../../../base/collections/key-interval.js";
import type { TxnRequest } from "../../../core/mvcc/requests.js";
import type { NamedKeys } from "../call-row.js";

export function keysIn({ compares, success, failure }: TxnRequest): NamedKeys {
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
