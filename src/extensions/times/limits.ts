/** Bounds of the times of revisions, each with its reason. */
export const timeLimits = {
  /** Time from an applied entry to the next look at the revision, in ms: the best precision of a time. */
  lookMs: 1_000,
  /** Marks that a member keeps: 90 kB in its file. Under constant writes, a time is then known to about 1 % of its age. */
  marksMax: 2_000,
  /** Time from a change to the next write of the file, in ms. A crash loses the marks of this time. */
  saveMs: 30_000,
  /** A smaller step of the wall clock is ignored, in ms. */
  clockStepMsMin: 100,
} as const;
