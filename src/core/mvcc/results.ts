/**
 * The results of the store. A key-value pair is the protobuf bytes of mvccpb.KeyValue exactly as stored.
 * Encoders put these bytes into the answer as they are; key-value.ts reads single fields from them. The bytes
 * are shared: never write to them.
 */

import type { Revision } from "../../base/brand.js";
import type { RangeCursor } from "./range/range-cursor.js";
import type { RangeFacts, RangeResult } from "./range/range-result.js";
import type { UnreadPairs } from "./range/unread-pairs.js";

/** `late` reads the pairs after the transaction (txn-reading.ts). `more` is not known yet if the range is filtered. */
export interface LateRange extends RangeFacts {
  readonly late: RangeCursor;
  readonly kvs?: undefined;
  readonly unread?: undefined;
}

/** The pairs are measured. A `LongAnswer` reads them while it is sent. */
export interface MeasuredRange extends RangeFacts {
  readonly unread: UnreadPairs;
  readonly kvs?: undefined;
  readonly late?: undefined;
}

export interface PutResult {
  readonly revision: Revision;
  /** The pair before the put. Undefined if the request did not ask for it, or if the key did not exist. */
  readonly prevKv: Uint8Array | undefined;
  /** In a transaction with many reads, one of these replaces `prevKv`, as with a range. */
  readonly late?: RangeCursor;
  readonly unread?: UnreadPairs;
}

interface DeleteFacts {
  readonly deleted: number;
  /** The revision of the delete; the store's revision if nothing was deleted. */
  readonly revision: Revision;
}

/** As with a range, the deleted pairs are read, read later, or measured. */
export type DeleteRangeResult = DeleteFacts &
  (
    | {
        /** The deleted pairs in key order; empty if the request did not ask for them. */
        readonly prevKvs: readonly Uint8Array[];
        readonly late?: undefined;
        readonly unread?: undefined;
      }
    | { readonly late: RangeCursor; readonly prevKvs?: undefined; readonly unread?: undefined }
    | { readonly unread: UnreadPairs; readonly prevKvs?: undefined; readonly late?: undefined }
  );

export type ResponseOp =
  | { readonly kind: "range"; readonly result: RangeResult | LateRange | MeasuredRange }
  | { readonly kind: "put"; readonly result: PutResult }
  | { readonly kind: "deleteRange"; readonly result: DeleteRangeResult }
  | { readonly kind: "txn"; readonly result: TxnResult }
  | { readonly kind: "none" };

export interface TxnResult {
  readonly succeeded: boolean;
  /** One for each operation of the branch that ran. */
  readonly responses: readonly ResponseOp[];
  /** The store's revision after the whole transaction. */
  readonly revision: Revision;
}
