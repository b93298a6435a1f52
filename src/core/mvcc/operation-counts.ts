/** Counts what a store has done. */

/** The operations of a store since it was created. Each field counts what the etcd metric of that name counts. */
export class OperationCounts {
  ranges = 0;
  puts = 0;
  deletes = 0;
  /** Counts only transactions with more than one operation. */
  transactions = 0;
  /** Keys that transactions have looked at: a measure of the time that they took. */
  keysTouched = 0;
  /** Bytes of the keys and values that were put. */
  putBytes = 0;
}
