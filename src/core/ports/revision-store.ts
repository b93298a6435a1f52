/**
 * The durable store of a member. It holds revisions and small state records (leases, members, users, the applied
 * index), and writes both in the same atomic batches. The index over them is in memory (mvcc).
 */
import type { NextStep } from "../../base/async/steps.js";
import type { Index, Revision, Term } from "../../base/brand.js";
import type { MemoryPort } from "../../memory/port.js";
import type { LiveRun } from "../mvcc/compaction-hash.js";
import type { RevisionHistory, RevisionLog, RevisionRecord, RevisionSlice } from "../mvcc/contract.js";

/** The last log entry whose effects the store contains. */
export interface AppliedPosition {
  readonly index: Index;
  readonly term: Term;
}

/** True if a compaction must keep this revision. Called once for each unmarked revision at or below the compacted one, in ascending order. */
export type RevisionAlive = (record: RevisionRecord) => boolean;

/** Everything that was durable at one moment, for any number of passes. Later changes do not show. */
export interface StoreView {
  /** The memory of its store. */
  readonly memory: MemoryPort;
  readonly nextStep: NextStep;
  readonly applied: AppliedPosition;
  /** The same as the store's. */
  readonly compactedRevision: Revision;
  /**
   * All live revisions in order, in slices of about one block. `borrows`: a slice is needed only until the next one is asked for, so its
   * memory is used again. Errors: DamageError.
   */
  revisions(options?: { readonly borrows: boolean }): AsyncIterable<RevisionSlice>;
  /** The same with the heads of long pairs in place of the pairs, which takes much less time. Errors: DamageError. */
  heads(): AsyncIterable<RevisionSlice>;
  /** All state records in the order of their keys, in slices. Errors: DamageError. */
  state(): AsyncIterable<readonly (readonly [key: string, value: Uint8Array])[]>;
  /** The value of a record that `state` has returned. Errors: DamageError. */
  stateAgain(key: string): Promise<Uint8Array>;
  /** Releases what later changes would otherwise delete. May be called twice. */
  close(): Promise<void>;
}

/** A view that another member can take over, as a stream of chunks of limits.snapshotChunkBytes. */
export interface StoreSnapshot extends StoreView {
  /** Total bytes of all chunks; an estimate until the last chunk was read. */
  readonly sizeBytes: number;
  /**
   * `held`: the list of blocks that the receiver has and that are left out (SnapshotReceiver.held). Absent: none. Errors: DamageError.
   */
  chunks(held?: Uint8Array): AsyncIterable<Uint8Array>;
}

/** A new database on the same disk. */
export interface BlockTaker {
  readonly location: string;
  batch(
    operations: readonly { readonly key: Uint8Array; readonly value: Uint8Array | undefined }[],
  ): Promise<void>;
}

export interface RevisionStore extends RevisionLog, RevisionHistory {
  /** What it was opened with. Whatever fills the store, or is built over it, works within the same. */
  readonly memory: MemoryPort;
  readonly nextStep: NextStep;
  /** The applied position in the newest durable batch; index 0 for a new store. */
  readonly durableApplied: AppliedPosition;
  /** Bytes appended or set that are not durable yet. Above shares.pendingRevisionBytesMax the driver stops applying. */
  readonly pendingBytes: number;
  /** The disk space that a flush needs now. A tombstone counts once, as in tombstone-bytes.ts. */
  readonly flushBytes: number;
  /** Bytes on disk, and the part of them in live revisions and state records. */
  readonly sizeBytes: number;
  readonly sizeInUseBytes: number;
  /** Bytes of memory that the cache of blocks takes. */
  readonly cachedBytes: number;

  /**
   * The last value set for a state record, durable or not. Keys are ASCII; storage/leveldb/keys.ts lists their
   * prefixes.
   */
  getState(key: string): Uint8Array | undefined;
  /**
   * Sets a state record, or removes it if `value` is undefined. It becomes durable with the revisions of the same
   * unit.
   */
  setState(key: string, value: Uint8Array | undefined): void;
  /** All state records whose key starts with `prefix`, in key order, durable or not. */
  listState(prefix: string): Iterable<readonly [key: string, value: Uint8Array]>;
  /** All state records in no order, with their values as latin1 strings. A million of them takes some milliseconds. */
  allState(): readonly (readonly [key: string, value: string])[];

  /**
   * Ends a unit: everything appended and set since the last `seal` is the effect of the log entries up to `applied`. Units become
   * durable in order, each one completely.
   */
  seal(applied: AppliedPosition): void;
  /**
   * Writes all sealed units to stable storage. A large flush takes several atomic batches of whole units.
   * Only one flush may run at a time. A rejection means that the disk failed and the process must stop.
   *
   * Each batch first waits for `logHas` with its last entry, because the store on disk must never be ahead of its log. After that has
   * rejected, it must reject for all later batches too. A store without a log needs none.
   */
  flush(logHas?: (index: Index) => Promise<void> | undefined): Promise<void>;

  /**
   * All live durable revisions in order, without long values: their pairs are heads (mvcc/key-value.ts). For the key index and for
   * hashes. Errors: DamageError.
   */
  heads(): AsyncIterable<RevisionSlice>;

  /**
   * Marks the revisions up to `upTo` for which `alive` is false as dead: views, walks and the size in use leave them out. Drops the blocks
   * that are all dead, and copies nothing; `reclaim` gives back the rest of the space. Works in slices and yields between them.
   *
   * With `skipped`, it does not read a block again that an earlier such call has read, unless `noteDead` has named one of its
   * revisions since. It calls `skipped` for the block, in place of `alive` for each revision.
   */
  compact(upTo: Revision, alive: RevisionAlive, skipped?: (run: LiveRun) => void): Promise<void>;

  /** Marks are not durable. This makes them again after the store was opened, once `noteDead` has named all dead revisions. Writes nothing. */
  restoreMarks(upTo: Revision, alive: RevisionAlive): Promise<void>;
  /** The last compaction whose dead revisions are all marked; −1 for none since the store was opened. */
  readonly compactedRevision: Revision;

  /**
   * Removes the bytes of all dead and replaced records from the disk. The content stays the same, even if this fails.
   * Reads, writes and flushes continue meanwhile.
   */
  defragment(): Promise<void>;

  /**
   * Reads and verifies the next part of the values, because a start reads only what is around them.
   * To be called with each heartbeat, once the last call has ended. Undefined if nothing is due. Errors: DamageError; Stopped.
   */
  check(): Promise<void> | undefined;

  /**
   * Gives back some of the space that compactions have freed. Undefined if there is nothing to do until the next compaction, or until the
   * free space changes. A flush takes such steps too, if they lag far behind the writes. Errors: DamageError; Stopped.
   */
  reclaim(): Promise<ReclaimStep> | undefined;
  /** Frees cached revisions that were not read since the last call. */
  dropUnread(): void;
  /** Frees all cached revisions. It may be called at any moment, also during a read. */
  emptyCache(): void;

  /** A snapshot of everything that is durable now. Flush first to include newer revisions. */
  openSnapshot(): Promise<StoreSnapshot>;
  /** A view of everything that is durable now. Close it after use. */
  openView(): Promise<StoreView>;
  /** Gives a new database the large values of this store, without copying them. */
  shareBlocks(target: BlockTaker): Promise<void>;
  close(): Promise<void>;
  /** Drops the state records from memory after `close`, because they may not fit beside those of a snapshot. */
  freeState(): void;
}

export interface ReclaimStep {
  /** The time to leave the disk to others before the next step. */
  readonly restMs: number;
}
