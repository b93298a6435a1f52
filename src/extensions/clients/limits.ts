/** Bounds of the list of clients, each with its reason. */
export const clientLimits = {
  /** Calls are counted for this time to get their rate. The command must answer within a second. */
  rateMeasuredMs: 300,
  /** Connections that are described and encoded in one step: about half a millisecond. */
  clientsPerStep: 64,
} as const;
