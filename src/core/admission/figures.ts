/** The figures of admission control, each with its reason. */
const kib = 1024;

export const admissionFigures = {
  /** What a write costs beside its bytes: a put of 4 KB takes about twice the CPU time of a small one. */
  writeCost: 4 * kib,
  /** The smallest window still lets some writes share a sync. */
  costMin: 64 * kib,
  /** The delay that queueing in the log may add: half a heartbeat interval. A distant or slow cluster may double its delay. */
  queueMs: 50,
  /**
   * Only slow disks justify a longer queue than half the default election timeout. The best delay is also long where the CPUs are saturated, and
   * those would then apply a whole window without a heartbeat.
   */
  queueMsMax: 500,
  /** Distance and slow disks do not hold up a burst at this rate: 1,250 small writes a second. The first window has 62 of them. */
  burstCostPerMs: 5 * kib,
  /**
   * A write that has waited for this part of its time gets at least this window. Patient clients gather at the member with the smallest
   * window, and would be refused there although the cluster can serve them.
   */
  urgentPart: 1 / 4,
  urgentCostMin: 512 * kib,
  /** The calls of a throttled client (verdict.ts) cost so many times more: it also takes the time that its refused calls need. */
  refusedCostFactor: 8,
  /** Calls of light clients that start without room, until another call finds some. Without a bound, they would fill the log and starve the others. */
  passesMax: 8,
  /** Time in one turn for the answers to linearizable reads, as for any step of long work. */
  readAnswersMs: 10,
  /** The same in a turn whose other work takes longer. */
  readAnswersMsMax: 40,
  /** Bytes of long answers among them: what a socket takes in one write. */
  readAnswersBytes: 256 * kib,
  /** Lists of one client that are read at a time. Some can wait for the disk while the others use the CPU. */
  listsOfClientMax: 8,
  /** A list of one step with no more values passes them, as the reads of a lock do. */
  shortListKeysMax: 32,
} as const;
