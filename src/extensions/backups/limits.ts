/** Bounds of backups and of the archived log, each with its reason. */
const kib = 1024;

export const archiveLimits = {
  /** Part of the backup disk that backups leave free. */
  sparePart: 0.02,
  /** A backup disk or a bucket that works takes no longer for a write. */
  behindMsMax: 60_000,
  /** A growing segment is synced, and the end of the log is marked, at most this often. A disaster may lose the writes of as long a time. */
  syncMs: 10_000,
  /** A member that is well says within this time what it knows of the backups. */
  answerMsMax: 2_000,
  /** Bytes of entries that are encoded in one step: below a millisecond. */
  chunkBytes: 256 * kib,
  /**
   * The size of a step while the archive is behind. A step takes a turn or a write, and an import brings entries faster than the smaller step takes
   * them.
   */
  catchUpChunkBytes: 1_024 * kib,
  /** Times that wait for the backup disk: those of half a minute under load, 1 MB. Then the newest ones are joined. */
  timePointsMax: 30_000,
  /** A write that may be older than its archived time by more than this gets an interval. Each member makes two reads in this time. */
  timeErrorMsMax: 1_000,
} as const;
