/** The pairs that a range has read. */
import type { Revision } from "../../../base/brand.js";

export interface RangeFacts {
  /** True if `limit` cut the answer. */
  readonly more: boolean;
  /** Number of all keys in the range at the revision that was read; limit and filters do not change it. */
  readonly count: number;
  /** The store's revision at the time of the answer. Inside a transaction it includes the writes before this read. */
  readonly revision: Revision;
}

/** The pairs are read. */
export interface RangeResult extends RangeFacts {
  readonly kvs: readonly Uint8Array[];
  readonly late?: undefined;
  readonly unread?: undefined;
}
