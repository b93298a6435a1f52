/**
 * The headroom on the disk of a member. A shortage is foreseen: clients can add no more data, and a reserve is left for all other
 * writes. A write that does not fit even so waits.
 *
 * The disk may hang, so what is synchronous here answers from the last measurement.
 */
export interface DiskHeadroom {
  /** The reason why a client can not add `bytes`; undefined if it can, now or after the writes under way. */
  shortage(bytes: number): string | undefined;
  /** True if a client can add `bytes` now, beside the `unappliedBytes` that were admitted before. They count as used from then on. */
  admit(bytes: number, unappliedBytes: number): boolean;
  /** Disk space that clients may still take. 0 during a shortage, and negative while the writes under way may need all of it. */
  readonly clientRoomBytes: number;
  /** True while a write waits for the file system to accept it. That is a shortage, whatever free space it shows. */
  readonly isBlocked: boolean;
  /** Calls `listener` at each periodic measurement that finds a shortage, until the result is called. */
  onShortage(listener: () => void): () => void;
  /** True if `bytes` of the leader's entries fit, and the reserve is kept, or used. They count as used from then on. */
  admitEntries(bytes: number, reserve: "kept" | "used"): boolean;
  /** Clients leave room for the next flush. Without a flush, nothing on the disk can be freed. */
  keepRoomFor(needs: () => FlushNeeds): void;
  /** Disk space that deletes may still take, with the room for leases. */
  readonly deleteRoomBytes: number;
  /** A delete will take so much of that. */
  countDelete(bytes: number): void;
  /** Measures the disk again. */
  measure(): Promise<void>;
  /**
   * Runs `work`, which writes `bytes` to LevelDB, or has it merge its tables. The reserve lends what the disk lacks for that.
   * While that does not suffice, `work` waits.
   */
  lend<Result>(bytes: number | "merge", work: () => Promise<Result>): Promise<Result>;
  /** True if the store can write `bytes` and the reserve is kept, or used up to the share of the next start. */
  fits(bytes: number, reserve: "kept" | "used"): boolean;
  /** True if the store's disk has less free space than the reserve should have, or too little for clients. */
  readonly isTight: boolean;
  /** Frees `bytes` from the reserve for a write that found the disk full, or waits a while. False if the write must fail. */
  giveUp(bytes: number, error?: unknown): Promise<boolean>;
  /** True if the Raft log takes much of a disk that is nearly full. The log is then cut earlier. */
  readonly logIsLarge: boolean;
}

/** A client's data is written to the Raft log, to LevelDB's log and to a table. */
export const copiesWritten = 3;

export interface FlushNeeds {
  /** What the next flush writes, at most. */
  readonly flushBytes: number;
  /** What the end of all leases would add. It cannot be refused. */
  readonly leaseBytes: number;
}

/** A disk that never gets full. */
export const ampleRoom: DiskHeadroom = {
  shortage: () => undefined,
  admit: () => true,
  clientRoomBytes: Number.POSITIVE_INFINITY,
  isBlocked: false,
  onShortage: () => () => {},
  admitEntries: () => true,
  keepRoomFor: () => {},
  deleteRoomBytes: Number.POSITIVE_INFINITY,
  countDelete: () => {},
  measure: async () => {},
  lend: (_bytes, work) => work(),
  fits: () => true,
  isTight: false,
  giveUp: async () => false,
  logIsLarge: false,
};
