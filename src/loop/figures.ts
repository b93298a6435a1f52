/** The figures by which the event loop is shared, each with its reason. */
export const loopFigures = {
  /**
   * Long work runs for so long, and then other events are handled. A commit needs about four turns of a member, and may wait for a slice
   * in each. A turn without events takes a hundredth of this. Seastar's task quota is the same.
   */
  sliceMs: 0.5,
  /** In a long turn, slices get this part of the time that other work has had. With equal times, writes beside a compaction took half as long again. */
  slicesPart: 1 / 4,
  /** No step of long work takes longer. Requests that may take a step share so much of a turn, and slices at most so much. */
  stepMs: 10,
  /** Long work sleeps for a millisecond at most once in this time, on average. So sleep makes it a seventh longer at most. */
  restGapMs: 8,
  /** So many rests can be saved up: enough for all stages of a write. */
  restsSavedMax: 8,
  /** Work that waited costs at least this, so that clients alternate also where the clock is too coarse for it. */
  costMsMin: 0.001,
  /** Waiting calls get more time in a turn whose other work takes longer, up to the default interval of heartbeats. */
  waitingMsMax: 100,
  /** The loop counts as overloaded for so long after a turn has left work waiting. */
  overloadedMs: 1_000,
  /** The most turns between the TLS handshakes of two clients: about as many as a write takes from its request to its response. */
  handshakeGapTurnsMax: 8,
  /** No new connection has waited for longer: gRPC's clients then give up, and dial again. */
  dialMsMax: 20_000,
  /** A connection that stays behind is read for this part of the time since then. All such connections share at most so many ms. */
  catchUpReadPart: 1 / 16,
  catchUpReadMsMax: 20,
} as const;
