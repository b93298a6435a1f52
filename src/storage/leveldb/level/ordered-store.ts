/**
 * The ordered key-value store with atomic batches that the revision store needs, and the files beside it for large
 * blocks. It is LevelDB in production (level-store.ts), and plain memory or a simulated disk in tests.
 */
import type { BlockDisk } from "../blocks/block-disk.js";

export interface StoreOperation {
  readonly key: Uint8Array;
  /** Undefined deletes the key. */
  readonly value: Uint8Array | undefined;
}

export type StoreEntry = readonly [key: Uint8Array, value: Uint8Array];

/** Keys in byte order, from `from` (included) to `to` (excluded). */
export interface KeyRange {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
}

/** A snapshot: later batches do not change it. */
export interface OrderedView {
  /** May be called twice. */
  close(): Promise<void>;
}

export interface OrderedStore {
  /** The directory, for error texts. */
  readonly location: string;
  /** `close` closes them too. */
  readonly blockDisk: BlockDisk;
  /** A copy of the value; undefined if the key is absent. */
  getSync(key: Uint8Array): Uint8Array | undefined;
  /** The same while other work continues. */
  get(key: Uint8Array): Promise<Uint8Array | undefined>;
  /**
   * Applies all operations in order, or none. They are on stable storage when it resolves. Keys and values must not change before
   * that.
   */
  batch(operations: readonly StoreOperation[]): Promise<void>;
  /** A snapshot of the current state. */
  view(): OrderedView;
  /**
   * Entries of a range, in slices of about limits.blockReadBytesMax. Without `view` they are those at the time of the
   * first read. A damaged store may end the iteration early without an error, so the caller must know how many
   * entries to expect.
   */
  entries(range: KeyRange, view: OrderedView | undefined): AsyncIterable<readonly StoreEntry[]>;
  /** Iterates like `entries` without a view, but yields only the keys; values are not read. */
  keys(range: KeyRange): AsyncIterable<readonly Uint8Array[]>;
  /** Removes replaced and deleted records from the disk. The bounds of `range` must not be keys of records. */
  reclaim(range: KeyRange): Promise<void>;
  /** Bytes of all files, without those of `blockDisk`. */
  diskBytes(): Promise<number>;
  /** Waits for running operations. */
  close(): Promise<void>;
}
