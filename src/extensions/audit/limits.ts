/** Bounds of the audit log, each with its reason. */
const kib = 1024;
const mib = 1024 * kib;

export const auditLimits = {
  /** Audit lines that one write takes: 0.2 ms to copy. */
  writeBytes: 256 * kib,
  /** Pause before the next write of audit lines, in ms. Each write costs 20 µs, and a crash loses the lines of this time. */
  pauseMs: 100,
  /** Keys in one audit line. Larger transactions are possible with --max-txn-ops, and a lease can have any number of keys. */
  keysMax: 1_000,
  /** Longest name in an audit line. A client without a token can send any text as a user's name. */
  nameCharactersMax: 256,
  /** Bytes of the audit log that are read at once by a search. Their lines take 2 ms. */
  readBytes: 256 * kib,
  /** Bytes of the audit log that one search looks at. It takes less than a second, and the next search continues from there. */
  searchBytesMax: 64 * mib,
  /** Lines in the answer to a search of the audit log. */
  answerLinesMax: 1_000,
} as const;
