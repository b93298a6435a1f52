/** Where `history` and `undo` get past changes from. */
import type { KeySpan } from "../../base/collections/key-interval.js";
import type { KeyValue } from "../../gen/kv.js";

/** One key's change. `before` is undefined if the key did not exist, `after` if it was deleted. */
export interface KeyChange {
  readonly key: Uint8Array;
  readonly before: KeyValue | undefined;
  readonly after: KeyValue | undefined;
}

/** A part of one revision's changes. A large revision comes in several parts in a row. */
export interface RevisionPart {
  readonly revision: bigint;
  readonly changes: readonly KeyChange[];
  /** Unix time in ms, if the source knows it. */
  readonly timeMs?: number;
}

export interface ChangeSource {
  /** The first and last revisions whose changes it has whole, with the previous values. It has none if `first` is above `last`. */
  readonly first: bigint;
  readonly last: bigint;
  /** The changes in `span` from revision `from` to `to`, both included, oldest first, in bounded memory. */
  changes(span: KeySpan, from: bigint, to: bigint): AsyncIterable<RevisionPart>;
}
