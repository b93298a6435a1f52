/** Receives a snapshot. It is written next to the store in use, verified completely, and then replaces it. */
import type { SnapshotMessage } from "../raft/message.js";
import type { AppliedPosition, RevisionStore, StoreSnapshot } from "./revision-store.js";

export interface ReceivedSnapshot {
  readonly applied: AppliedPosition;
  /**
   * Replaces the store by the snapshot, atomically and durably, and opens it. The caller must close the old store first.
   * After a crash at any step the directory holds either the complete old store or the complete new one.
   */
  install(): Promise<RevisionStore>;
  /** Deletes the received snapshot. Does nothing after `install`. */
  discard(): Promise<void>;
  /** Keeps the snapshot, durably, among the `NextStores`. */
  keep(id: string): Promise<void>;
}

export interface SnapshotReceiver {
  /**
   * The list of blocks that the next snapshot need not contain, because a snapshot that broke off or the store in use has them. For
   * `StoreSnapshot.chunks`.
   */
  held(): Promise<Uint8Array>;
  /** Writes and verifies the stream. If it is incomplete or altered, rejects with DamageError and leaves no files. */
  receive(chunks: AsyncIterable<Uint8Array>): Promise<ReceivedSnapshot>;
}

/**
 * Complete stores that may replace the one in use: those that a full resync has copied from another cluster. They lie beside it, and
 * survive a restart. An id has lower-case letters, digits and hyphens, at most 64.
 */
export interface NextStores {
  /** Makes one. `fill` gets it empty, and flushes it. Errors: those of `fill`; then nothing is left. */
  make(id: string, fill: (store: RevisionStore) => Promise<void>): Promise<void>;
  /** Opens a store in order to send it to another member. Close it after use. Undefined: there is none with this id. */
  open(id: string): Promise<StoreSnapshot | undefined>;
  /**
   * Makes a copy for which `finish` sets records, and flushes them. The copy can be installed; the store with this id stays, for members
   * that come late. Undefined: there is none with this id.
   */
  copy(id: string, finish: (store: RevisionStore) => Promise<void>): Promise<ReceivedSnapshot | undefined>;
  /** Removes this one and all that are older. */
  removeUpTo(id: string): Promise<void>;
}

export interface EtcdSnapshotReceiver {
  /**
   * `body` is that of an etcd leader's request `POST /raft/snapshot`. Give the result to the member, and answer the request only
   * then: until the answer, etcd keeps the log entries that follow. Rejects if the body is malformed, and leaves no files.
   */
  receiveFromEtcd(
    body: AsyncIterable<Uint8Array>,
  ): Promise<{ readonly message: SnapshotMessage; readonly snapshot: ReceivedSnapshot }>;
}
