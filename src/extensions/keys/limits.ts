/** Bounds of a listing of keys, each with its reason. */
export const keyListLimits = {
  /** Entries in one listing: as many as a person looks through. */
  entriesMax: 1_000,
} as const;
