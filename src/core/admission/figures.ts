/** The figures of admission control, each with its reason. */
const kib = 1024;

export const admissionFigures = {
  /** What a write costs beside its bytes: a put of 4 KB takes about twice the CPU time of a small one. */
  writeCost: 4 * kib,
  /** The smallest window still lets some writes share a sync. */
  costMin: 64 * kib,
  /** The delay that queueing in the log may add: half a heartbeat interval. A distant cluster gets half its best delay. */
  queueMs: 50,
  /** A member with idle time allows so many best delays more. At any load, a write can find a sync under way at each member on its path. */
  idleDelays: 3,
  /** A window that is not in use is ready for a burst at this rate, 4,000 small writes a second, and for at least 64 of them. */
  burstCostPerMs: 16 * kib,
  burstCostMin: 256 * kib,
  /**
   * A write that has waited for this part of its time gets at least this window. Patient clients gather at the member with the smallest
   * window, and would be refused there although the cluster can serve them.
   */
  urgentPart: 1 / 4,
  urgentCostMin: 512 * kib,
  /** The calls of a client that is being refused cost so many times more: it also takes the time that its refused calls need. */
  refusedCostFactor: 8,
  /** Calls of light clients that start between two turns of the others. Without a bound, a stream of new connections would starve those. */
  passesMax: 8,
  /** Time in one turn for the answers to linearizable reads, as for any step of long work. */
  readAnswersMs: 10,
  /** The same in a turn whose other work takes longer. */
  readAnswersMsMax: 40,
  /** Bytes of long answers among them: what a socket takes in one write. */
  readAnswersBytes: 256 * kib,
  /** Lists of one client that are read at a time. Some can wait for the disk while the others use the CPU. */
  listsOfClientMax: 8,
  /** A list of at most so many keys passes them, as the reads of a lock do. */
  shortListKeysMax: 32,
} as const;
