/** Interfaces to other layers that the multi-version store needs. Tests replace them with versions in memory. */

import type { Wait } from "../../base/async/steps.js";
import type { LeaseId, Revision } from "../../base/brand.js";

/**
 * A revision: `main` counts transactions, `sub` counts the writes in one transaction, from 0.
 * Example: a transaction at revision 7 that puts a and deletes b makes 7.0 (put of a) and 7.1 (tombstone of b).
 */
export interface RevisionId {
  readonly main: Revision;
  readonly sub: number;
}

/** Names a key in the index of one member, until a compaction drops the key. Another key may then get the ID. Never 0, and never stored. */
export type KeyId = number;

/** The key index, for those who keep IDs instead of keys. */
export interface KeySource {
  keyLength(id: KeyId): number;
  /** A copy, for bytes that are freed soon. */
  keyBytes(id: KeyId): Uint8Array;
}

/**
 * The log of revisions, in ascending order. A value is the protobuf bytes of mvccpb.KeyValue, exactly as
 * clients get them; the value of a tombstone contains only the key.
 */
export interface RevisionLog {
  /**
   * Returns the stored bytes of a revision synchronously, and blocks on the disk if they are not in memory. The bytes are
   * shared: never write to them. Reading a revision that does not exist is our bug (AssertionError); a block
   * that fails its checksum is a DamageError.
   */
  read(main: Revision, sub: number): Uint8Array;
  /** Reads like `read`, but returns undefined if that would need the disk. */
  peek(main: Revision, sub: number): Uint8Array | undefined;
  /** True if `read` would not need the disk. */
  isInMemory(main: Revision, sub: number): boolean;
  /** The length of what `read` returns; undefined if that would need the disk. Long values need not be in memory for it. */
  sizeOf(main: Revision, sub: number): number | undefined;
  /** Fetched values stay in memory until about so many bytes of others were read. */
  readonly cacheBytesMax: number;
  /** Returns an empty fetch. */
  fetch(purpose: FetchPurpose): Fetch;
  /** A compaction has removed the revision from the key index. The log looks for dead revisions only where it was told of one. */
  noteDead(main: Revision, sub: number): void;
  /** A put has replaced the revision. Its answer and the watches read it in this turn, and then it need not stay in memory. */
  noteReplaced(main: Revision, sub: number): void;
  /**
   * Returns memory for the value of the next revision, so that it need not be copied. The log uses it again when the revision is
   * durable: never refer to it after `append`.
   */
  allocate(sizeBytes: number): Uint8Array;
  /**
   * Appends the next revision. `read` finds it at once. It becomes durable later; until then the Raft log has
   * it. The value is copied, unless it lies in the memory that `allocate` has just returned.
   *
   * `origin`: the revision whose value a put keeps. A request of a few bytes can write any amount of these, so a log that is full keeps the
   * origin instead of the bytes.
   */
  append(main: Revision, sub: number, tombstone: boolean, keyValue: Uint8Array, origin?: RevisionId): void;
  /** The same for the tombstone of a key. It is encoded later, so that the writes after a large delete need not wait for that. */
  appendTombstone(main: Revision, sub: number, id: KeyId, keys: KeySource): void;
}

/**
 * "member": for work of which little runs at a time, and for which all clients wait: an entry, a flush, the sweep of the watches. It goes
 * first. "entries": the same for many entries at once, whose keys are unrelated. "client": any number of them may run at once, so they share
 * a bound.
 */
export type FetchPurpose = "member" | "entries" | "client";

/**
 * Brings values into memory without blocking. Add revisions, wait, and then `read` finds them in the cache. A fetch never fails: `read`
 * goes to the disk for whatever is missing then, and reports the error. So no result depends on a fetch.
 */
export interface Fetch extends Wait {
  /** Bytes to be read. With 0, everything is in memory and the fetch is over. */
  readonly bytes: number;
  /** True if no more should be added. */
  readonly isFull: boolean;
  /** Call it before the wait begins. */
  add(main: Revision, sub: number): void;
  /**
   * A scan calls this before the wait begins, with the bytes that it has fetched so far. The fetch may then keep its values out of the
   * cache. Try `peek` first, then `borrow`, and `release` it in the end.
   */
  bypassCache(earlierBytes: number): void;
  /** Ask in the order of `add`. The bytes are valid until `release` or the end of the turn. Undefined if it does not have them. */
  borrow(main: Revision, sub: number): Uint8Array | undefined;
  release(): void;
}

/** One stored revision, as a walk over the store returns it. */
export interface RevisionRecord {
  readonly main: Revision;
  readonly sub: number;
  readonly tombstone: boolean;
  /** Protobuf bytes of mvccpb.KeyValue. They share memory with their block. */
  readonly keyValue: Uint8Array;
  /** True if the memory of `keyValue` is reused after the walk. Copy what you keep. */
  readonly isBorrowed?: boolean;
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
  /** Fetches what a walk from `fromMain` needs for about `bytes` of whole revisions. Undefined if that is in memory. */
  fetchHistory(fromMain: Revision, bytes: number, fromSub?: number): Wait | undefined;
  /** Evicts what `fetchHistory` has cached just before a revision. Buffers that die young cause no collection of the whole heap. */
  evictHistory(beforeMain: Revision): void;
}

/** The keys of a lease. Only leased-keys.ts changes it. */
export interface KeyRing {
  keyCount: number;
  /** Valid while it has keys. */
  firstKey: KeyId;
}

/** The leases that exist. The lease module implements it; a store without leases gets an empty book. */
export interface LeaseBook {
  find(lease: LeaseId): KeyRing | undefined;
}
