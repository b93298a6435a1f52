/** Interfaces to other layers that the multi-version store needs. Tests replace them with versions in memory. */
import type { LeaseId, Revision } from "../../base/brand.js";

/**
 * A revision: `main` counts transactions, `sub` counts the writes in one transaction, from 0.
 * Example: a transaction at revision 7 that puts a and deletes b makes 7.0 (put of a) and 7.1 (tombstone of b).
 */
export interface RevisionId {
  readonly main: Revision;
  readonly sub: number;
}

/**
 * The log of revisions, in ascending order. A value is the protobuf bytes of mvccpb.KeyValue, exactly as
 * clients get them; the value of a tombstone contains only the key.
 */
export interface RevisionLog {
  /**
   * Returns the stored bytes of a revision synchronously, from a cached block or from disk. The bytes are
   * shared: never write to them. Reading a revision that does not exist is our bug (AssertionError); a block
   * that fails its checksum is a DamageError.
   */
  read(main: Revision, sub: number): Uint8Array;
  /** The length of what `read` returns. A large value is not read for it. */
  sizeOf(main: Revision, sub: number): number;
  /**
   * Bytes that reads have loaded from disk so far. Work in slices counts them in its budget, because loading
   * takes time.
   */
  readonly loadedBytes: number;
  /**
   * Returns memory for the value of the next revision, so that it need not be copied. The log uses it again when the revision is
   * durable: never refer to it after `append`.
   */
  allocate(sizeBytes: number): Uint8Array;
  /**
   * Appends the next revision. `read` finds it at once. It becomes durable later; until then the Raft log has
   * it. The value is copied, unless it lies in the memory that `allocate` has just returned.
   */
  append(main: Revision, sub: number, tombstone: boolean, keyValue: Uint8Array, origin?: ValueOrigin): void;
}

/**
 * Where the bytes of a revision come from, if not from its request: the key (latin1) of a tombstone, or the revision whose value a put
 * keeps. A request of a few bytes can write any amount of these, so a log that is full keeps the origin instead of the bytes.
 */
export type ValueOrigin = string | RevisionId;

/** One stored revision, as a walk over the store returns it. */
export interface RevisionRecord {
  readonly main: Revision;
  readonly sub: number;
  readonly tombstone: boolean;
  /** Protobuf bytes of mvccpb.KeyValue. They share memory with their block. */
  readonly keyValue: Uint8Array;
  /** True if `keyValue` is only the head of the pair (key-value.ts), because the value was not read. */
  readonly isHead?: boolean | undefined;
}

/** Consecutive stored revisions, read in place: a pass over the whole store creates no object for each of them. */
export interface RevisionSlice {
  readonly count: number;
  /** Contains all pairs, or their heads. Shared: never write to it. */
  readonly bytes: Uint8Array;
  readonly isHead: boolean;
  mainAt(position: number): Revision;
  subAt(position: number): number;
  isTombstone(position: number): boolean;
  /**
   * Where in `bytes` the value at a position begins (see RevisionRecord.keyValue). At `count`: where the last
   * value ends.
   */
  valueStart(position: number): number;
  records(): readonly RevisionRecord[];
}

/** Read access to past revisions of the log. */
export interface RevisionHistory {
  /**
   * Visits the revisions from main revision `fromMain` on, in ascending order and synchronously, until
   * `visit` returns false. Revisions that a compaction dropped are missing. The values are shared: never
   * write to them. A block that fails its checksum is a DamageError. `fromSub` skips the writes of `fromMain` before it.
   */
  walk(fromMain: Revision, visit: (record: RevisionRecord) => boolean, fromSub?: number): void;
}

/**
 * Records which keys are attached to which lease. The lease module implements it; a store without leases gets
 * an empty book.
 */
export interface LeaseBook {
  exists(lease: LeaseId): boolean;
  /** Attaches `key` (latin1) to `lease`, which must exist. */
  attach(lease: LeaseId, key: string): void;
  detach(lease: LeaseId, key: string): void;
  /** The attached keys in no particular order; none if the lease does not exist. */
  keysOf(lease: LeaseId): readonly string[];
}
