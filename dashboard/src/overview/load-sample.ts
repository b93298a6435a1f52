/** A member's load in one interval of ten seconds. */

/** The rate and latency of one kind of request since the previous sample. */
interface RequestStats {
  readonly perSecond: number;
  /** The median latency; undefined if there were no requests. */
  readonly p50Ms?: number;
  readonly p99Ms?: number;
}

export interface Sample {
  readonly atMs: number;
  readonly processorPercent: number;
  /** Live data. */
  readonly storeBytes: number;
  readonly reads: RequestStats;
  readonly writes: RequestStats;
  /** Syncs of the Raft log. */
  readonly syncs: RequestStats;
  readonly memoryBytes: number;
  readonly diskFreeBytes?: number;
  /** Undefined without a backup. */
  readonly backupAgeSeconds?: number;
  /** Ids of members, in decimal digits. */
  readonly leader: string;
  readonly unreachable: readonly string[];
  readonly alarms: readonly string[];
}

/** The samples by member id. The list is empty for a member that does not answer or has no dashboard. */
export type History = ReadonlyMap<string, readonly Sample[]>;
