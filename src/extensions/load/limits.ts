/** Bounds of what a member counts about its load, each with its reason. */
export const loadLimits = {
  /** Prefixes, and users, that a member counts to find the busiest. */
  busyNamesMax: 256,
  busyNamesShownMax: 20,
  /** Bytes of a key in which the end of its prefix is looked for. */
  busyNameBytesMax: 128,
} as const;
