/** The Raft log on stable storage. The driver of a member writes it; it is read once, at start. */
import type { Index, Term } from "../../base/brand.js";
import type { ConfState, Entry, HardState } from "../raft/types.js";

/** The log position of a snapshot of the store (walpb.Snapshot). The store has the effects of the entries up to it durably. */
export interface SnapshotRecord {
  readonly index: Index;
  readonly term: Term;
  readonly confState: ConfState;
}

/** Written to the log in this order: entries, hard state, snapshot record. */
export interface LogAppend {
  /**
   * Consecutive. The first index may already be in the log: entries from there on are replaced, because a new leader
   * rejected them.
   */
  readonly entries: readonly Entry[];
  readonly hardState?: HardState | undefined;
  readonly snapshotRecord?: SnapshotRecord | undefined;
}

/** The content of the log at start, after the chosen snapshot record. */
export interface RecoveredLog {
  /** The bytes given when the log was created (etcdserverpb.Metadata: node id and cluster id). */
  readonly metadata: Uint8Array;
  readonly hardState: HardState;
  /** Entries after `snapshotRecord`, consecutive. Where an index was written twice, this is the later entry. */
  readonly entries: readonly Entry[];
  /** The newest snapshot record at or below the requested index; index 0 for a log that was never compacted. */
  readonly snapshotRecord: SnapshotRecord;
}

export interface AppendOptions {
  /** False if only the commit index changed: the data is written but not synced. */
  readonly mustSync: boolean;
  /**
   * True if the write may run on the event loop, which is faster. Only for a member that can do nothing without its disk: a
   * stalled disk would freeze it. Default: false.
   */
  readonly mayBlock?: boolean;
}

export interface DurableLog {
  /** True while the disk only has to sync a large append. The next one can be written meanwhile. */
  readonly isSyncing: boolean;
  /** True if the last append was written and synced in one call to another thread. */
  readonly wasSingleCall: boolean;
  /**
   * Makes `appends` durable, in order, with one write and one sync for all of them. Returns undefined if they
   * are durable on return, otherwise a promise that resolves when they are. The next append may begin when this one has ended, or while
   * `isSyncing`.
   * Throws or rejects only when the disk failed. The caller must then stop the process, because the page cache can no
   * longer be trusted.
   */
  append(appends: readonly LogAppend[], options: AppendOptions): Promise<void> | undefined;
  /** Deletes the segments that only hold entries up to the newest durable snapshot record. */
  release(): Promise<void>;
  close(): Promise<void>;
}
