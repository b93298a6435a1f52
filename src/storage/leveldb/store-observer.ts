/** Called after operations of the revision store that succeeded. Feeds the metrics in server/show-metrics.ts. */
export interface RevisionStoreObserver {
  flushed(durationMs: number): void;
  /** One slice of a compaction marked `count` revisions as dead; more slices may follow. */
  dropped(count: number): void;
  /** One slice of a compaction has held up other writers for so long. */
  sliceCompacted(durationMs: number): void;
  compacted(durationMs: number): void;
  /** True at the start of a defragmentation, false at its end, even if it failed. */
  defragmenting(isUnderWay: boolean): void;
  defragmented(durationMs: number): void;
  /** A snapshot was closed `durationMs` after it was requested. */
  snapshotClosed(durationMs: number): void;
}

/** The observer of a store without metrics. */
export const silentStoreObserver: RevisionStoreObserver = {
  flushed() {},
  dropped() {},
  sliceCompacted() {},
  compacted() {},
  defragmenting() {},
  defragmented() {},
  snapshotClosed() {},
};
