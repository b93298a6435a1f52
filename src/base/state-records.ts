/**
 * Small durable records beside the revisions of keys. A change becomes durable together with the revisions of the
 * same applied entries, or not at all.
 */
export interface StateRecords {
  /** The record as it was last set, durable or not. */
  getState(key: string): Uint8Array | undefined;
  /** Sets or (undefined) removes a record. Keys are ASCII; prefixes are registered in storage/leveldb/keys.ts. */
  setState(key: string, value: Uint8Array | undefined): void;
  /** All records whose key starts with `prefix`, in key order. */
  listState(prefix: string): Iterable<readonly [key: string, value: Uint8Array]>;
}
