/**
 * The headroom on the disk of a member. A write that finds the disk full may leave its content uncertain, and then the process
 * must end. So a shortage is foreseen: clients can add no more data, and a reserve is left for all other writes.
 *
 * The disk may hang, so what is synchronous here answers from the last measurement.
 */
export interface DiskHeadroom {
  /** The reason why a client can not add `bytes` now; undefined if it can. They count as used from then on. */
  shortage(bytes: number): string | undefined;
  /** Clients leave room for the next flush. Without a flush, nothing on the disk can be freed. */
  keepRoomFor(needs: () => FlushNeeds): void;
  /** Disk space that deletes may still take, with the room for leases. */
  readonly deleteRoomBytes: number;
  /** A delete will take so much of that. */
  countDelete(bytes: number): void;
  /** Measures the disk again. */
  measure(): Promise<void>;
  /** Resolves after the next periodic measurement. There is none once the member stops. */
  nextCheck(): Promise<void>;
  /** Measures the disk, and runs `work`, which writes to the store. On a nearly full disk it gets the reserve. */
  lend<Result>(work: () => Promise<Result>): Promise<Result>;
  /** True if the store can write `bytes` and the reserve is kept, or used up. If not, a flush is put off. */
  fits(bytes: number, reserve: "kept" | "used"): boolean;
  /** True if the free space is less than a compaction may need. */
  readonly isTight: boolean;
  /** Frees a part of the reserve for a write that found the disk full. False if nothing is left. */
  giveUp(): Promise<boolean>;
  /** True if the Raft log takes much of a disk that is nearly full. The log is then cut earlier. */
  readonly logIsLarge: boolean;
}

export interface FlushNeeds {
  /** What the next flush writes, at most. */
  readonly flushBytes: number;
  /** The part of that which repeats another: puts are written twice. */
  readonly secondCopyBytes: number;
  /** What the end of all leases would add. It cannot be refused. */
  readonly leaseBytes: number;
}

/** A disk that never gets full. */
export const ampleRoom: DiskHeadroom = {
  shortage: () => undefined,
  keepRoomFor: () => {},
  deleteRoomBytes: Number.POSITIVE_INFINITY,
  countDelete: () => {},
  measure: async () => {},
  nextCheck: async () => {},
  lend: (work) => work(),
  fits: () => true,
  isTight: false,
  giveUp: async () => false,
  logIsLarge: false,
};
