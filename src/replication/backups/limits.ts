/** Bounds of backups and of the archived log, each with its reason. */
const kib = 1024;
const mib = 1024 * kib;

export const archiveLimits = {
  /** Part of the backup disk that backups leave free. */
  sparePart: 0.02,
  /** Bytes of entries that are archived with one write: below a millisecond of encoding. */
  chunkBytes: 256 * kib,
  /** A file of the archived log that has reached this size takes no more, so that it can be copied elsewhere. */
  segmentBytes: 64 * mib,
  /** Times that wait for the backup disk: those of half a minute under load, 1 MB. Then the newest ones are joined. */
  timePointsMax: 30_000,
} as const;
