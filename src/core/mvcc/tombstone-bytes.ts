/** What a delete adds to the store: a tombstone for each key, which contains the key once more. */
import { intervalOf, type KeySpan } from "../../base/collections/key-interval.js";
import { tombstoneBytes } from "./key-value.js";
import type { MvccStore } from "./store.js";

/** What a record takes in the directory of its block. */
const entryBytes = 12;
/** What a stored tombstone takes beside its key, at most: that, a tag and a length. */
const overheadBytes = entryBytes + 5;

/** An upper bound for the tombstones of a delete of all keys. Takes constant time. */
export function allTombstoneBytes({ index }: MvccStore): number {
  return index.liveKeyBytes + index.live * overheadBytes;
}

/** An upper bound for the tombstones that the end of all leases writes. Takes constant time. */
export function leasedTombstoneBytes({ leased }: MvccStore): number {
  return leased.keyBytes + leased.count * overheadBytes;
}

/** An upper bound for the tombstones of a delete of these keys. Looks at each key, but stops counting above `bytesMax`. */
export function tombstonesOf(store: MvccStore, spans: readonly KeySpan[], bytesMax: number): number {
  // Spans may overlap.
  const allBytes = allTombstoneBytes(store);
  const stopBytes = Math.min(bytesMax, allBytes);
  let bytes = 0;
  for (const span of spans) {
    if (bytes > stopBytes) break;
    store.index.visit(intervalOf(span), store.revision, Number.POSITIVE_INFINITY, (id) => {
      bytes += entryBytes + tombstoneBytes(store.index.keyLength(id));
      return bytes <= stopBytes;
    });
  }
  return Math.min(bytes, allBytes);
}
