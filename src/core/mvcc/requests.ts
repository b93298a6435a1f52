/**
 * The requests of the KV service as the store gets them. Keys, range ends and values are the bytes that the
 * client sent (they may share memory with its message). Revisions and limits are safe integers, lease ids are
 * bigints. Unknown enum numbers are kept; checks.ts refuses those that etcd refuses.
 */

import type { LeaseId, Revision } from "../../base/brand.js";
import type { KeySpan } from "../../base/collections/key-interval.js";

/** etcdserverpb.RangeRequest.SortOrder */
export const SortOrder = { None: 0, Ascend: 1, Descend: 2 } as const;
/** etcdserverpb.RangeRequest.SortTarget */
export const SortTarget = { Key: 0, Version: 1, Create: 2, Mod: 3, Value: 4 } as const;
/** etcdserverpb.Compare.CompareResult */
export const CompareResult = { Equal: 0, Greater: 1, Less: 2, NotEqual: 3 } as const;
/** etcdserverpb.Compare.CompareTarget */
export const CompareTarget = { Version: 0, Create: 1, Mod: 2, Value: 3, Lease: 4 } as const;

export interface RangeRequest extends KeySpan {
  /** Maximum number of keys in the answer; 0 or less: no limit. */
  readonly limit: number;
  /** The revision to read at; 0 or less: the current one. */
  readonly revision: Revision;
  readonly sortOrder: number;
  readonly sortTarget: number;
  /** The client accepts local state, which may be old. The store ignores this field. */
  readonly serializable: boolean;
  /** Return pairs with empty values. */
  readonly keysOnly: boolean;
  readonly countOnly: boolean;
  /** Filters for the returned keys; `count` ignores them. Bounds are included; 0: no filter. */
  readonly minModRevision: Revision;
  readonly maxModRevision: Revision;
  readonly minCreateRevision: Revision;
  readonly maxCreateRevision: Revision;
}

/** Defaults of a range request: all keys of the span at the current revision. */
export const wholeRange: Omit<RangeRequest, keyof KeySpan> = {
  limit: 0,
  revision: 0,
  sortOrder: SortOrder.None,
  sortTarget: SortTarget.Key,
  serializable: false,
  keysOnly: false,
  countOnly: false,
  minModRevision: 0,
  maxModRevision: 0,
  minCreateRevision: 0,
  maxCreateRevision: 0,
};

export interface PutRequest {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** 0: no lease. */
  readonly lease: LeaseId;
  readonly prevKv: boolean;
  /** Keep the key's current value. The key must exist. */
  readonly ignoreValue: boolean;
  /** Keep the key's current lease. The key must exist. */
  readonly ignoreLease: boolean;
}

export interface DeleteRangeRequest extends KeySpan {
  readonly prevKv: boolean;
}

export function withoutPrevKv<Request extends PutRequest | DeleteRangeRequest>(request: Request): Request {
  return request.prevKv ? { ...request, prevKv: false } : request;
}

/**
 * The value that a compare compares the key's field with. An operand of another kind than the target counts
 * as zero.
 */
export type CompareOperand =
  | { readonly kind: "version" | "create" | "mod"; readonly value: number }
  | { readonly kind: "value"; readonly value: Uint8Array }
  | { readonly kind: "lease"; readonly value: LeaseId };

export interface Compare extends KeySpan {
  readonly result: number;
  readonly target: number;
  /** Undefined if the client sent none. It then counts as zero or as an empty value. */
  readonly operand: CompareOperand | undefined;
}

export type RequestOp =
  | { readonly kind: "range"; readonly request: RangeRequest }
  | { readonly kind: "put"; readonly request: PutRequest }
  | { readonly kind: "deleteRange"; readonly request: DeleteRangeRequest }
  | { readonly kind: "txn"; readonly request: TxnRequest }
  /** An empty operation. checks.ts refuses it; if one is in the log nevertheless, it does nothing. */
  | { readonly kind: "none" };

export interface TxnRequest {
  /** `success` runs if all compares hold, otherwise `failure` runs. */
  readonly compares: readonly Compare[];
  readonly success: readonly RequestOp[];
  readonly failure: readonly RequestOp[];
}

export interface CompactionRequest {
  readonly revision: Revision;
  /** Answer only after the space is free. The store ignores this field. */
  readonly physical: boolean;
}
