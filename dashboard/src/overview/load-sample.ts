/** What a member says of ten seconds. */

/** Of requests of one kind since the sample before. */
export interface RequestStats {
  readonly perSecond: number;
  /** Undefined if there were none. */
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
  /** Of the Raft log. */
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

/** By id of the member; empty for those that do not answer or have no dashboard. */
export type History = ReadonlyMap<string, readonly Sample[]>;
