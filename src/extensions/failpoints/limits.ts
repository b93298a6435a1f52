/** Bounds of the failpoint server. */
export const failpointLimits = {
  /** Body of a request to the failpoint server. A term is only a few words. */
  termBytesMax: 64 * 1024,
} as const;
