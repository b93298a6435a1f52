/** Bounds of what a standby and its primary send, each with its reason. */
const kib = 1024;

export const standbyLimits = {
  /** Bytes of entries in one message: below a millisecond of encoding, and small against what may wait to be committed. */
  entryBytes: 256 * kib,
  /** Messages that end a stream after `auth enable`. They are encoded in one step, and wait for no flow control. */
  lastMessagesMax: 8,
  /** Bytes of revisions in one entry of the standby's log. All are applied in one step. */
  partBytes: 256 * kib,
  /** Records in one entry, such as leases, for the same reason. */
  partRecords: 4_096,
  /** Length of the list of client URLs of a site, in characters: some hundred URLs. They go into the store and into reports. */
  urlsCharactersMax: 16 * kib,
  /** A standby that is further behind would keep the primary from writing for too long in a switchover. */
  nearMsMax: 3_000,
  nearRevisionsMax: 50_000,
  /** A standby leaves a member of the primary after 5 s of silence, and the next one may need a moment. After this, the primary counts as lost. */
  primarySilentMsMax: 7_000,
  /** A primary without a leader for longer is fenced. An election takes less, and an operator who decides on a failover more. */
  leaderlessMsMax: 2_000,
  /** A primary whose process has not run for longer is fenced too. */
  frozenMsMax: 2_000,
  /** A primary notes this often that it runs. So a freeze may count as longer than it was by this much, but never as shorter. */
  pulseMs: 250,
  /** A fenced primary waits so long for the other sites. One that it cannot reach needs a second to find it, and a few round trips. */
  fenceMsMax: 3_000,
  /** A primary resumes its writes after this time in a switchover. A standby that is near fetches the last write much faster. */
  switchoverMsMax: 8_000,
  /** A revision that another cluster reports is refused above this, so that revisions stay exact in JavaScript (2^53). */
  reportedRevisionMax: 8e15,
  /** A client that always comes back here is sent away at most once in so many ms. It may use TLS, and a handshake is expensive. */
  sendAwayMsMin: 3_000,
  /**
   * Go's clientv3 opens a refused stream again after 500 ms, at the endpoint whose turn it is. A busy client often comes back here until a
   * lease of some seconds has ended. So it cannot connect here for some more ms, and then it uses only the other endpoints.
   */
  keepAwayMs: 700,
  /**
   * A call of clientv3 may come here so often in a row, 25 ms apart, before it gets the real error. It may have no connection to the other site yet, or
   * both sites refuse in a switchover.
   */
  attemptsHereMax: 40,
  /** npm's etcd3 avoids an endpoint for 5 s after three refusals. After a switchover, that endpoint is the primary, so its calls wait. */
  breakerMs: 5_300,
  /** A call waits so long at a fenced primary, ms: the usual request timeout. */
  fencedHoldMs: 7_000,
  /** Each attempt of clientv3 waits this long at a fenced primary, so that its 100 attempts last about as long as `fencedHoldMs`. */
  fencedAttemptMs: 50,
  /** Forwarded calls wait so long while the other site refuses them too, ms. A switchover takes less. */
  forwardPatienceMs: 3_000,
  /** Time for a connection to one member of the primary, before the next one is tried, ms. */
  forwardConnectMsMax: 2_000,
  /** A new primary accepts the tokens of the former one for so long, ms: longer than a client takes from its login to its first call. */
  formerTokensMs: 30_000,
  /** A login, or a request about a token, waits so long for the primary, ms. etcdctl gives up after 2 s, and must work on the day of a failover. */
  primaryAnswerMsMax: 1_200,
} as const;
