/** The settings of a member. Each part names those that it needs. */
import type { ClusterId, MemberId } from "../base/brand.js";

export interface MemberIdentity {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
}

export type AutoCompaction =
  | { readonly mode: "off" }
  /** Keep the history of the last `retentionMs`. */
  | { readonly mode: "periodic"; readonly retentionMs: number }
  /** Keep the last `revisions` revisions. */
  | { readonly mode: "revision"; readonly revisions: number };

export interface AssembleOptions {
  readonly name: string;
  /** What the cluster agrees on when this member is the first to lead it: "3.7.0". */
  readonly clusterVersion: string;
  /** Learners that the cluster may have (--max-learners). */
  readonly learnersMax: number;
  /** Remove all other members at the start (--force-new-cluster). */
  readonly forceNewCluster: boolean;
  /** True if the flag has forced this cluster before, and has stayed since. */
  readonly isForceRepeated?: boolean;
  /** The URLs that replace this member's stored peer URLs with `forceNewCluster`. */
  readonly forcedPeerUrls?: readonly string[] | undefined;
  /** Refuse changes of the members that endanger the quorum (--strict-reconfig-check). */
  readonly strictChanges: boolean;
  readonly heartbeatMs: number;
  /** Heartbeats without a leader before an election. */
  readonly electionTicks: number;
  readonly preVote: boolean;
  /** Shortens the wait for the first election once peers are met (--initial-election-tick-advance). */
  readonly advanceFirstElection: boolean;
  /** False: a degraded member reports it, but keeps its calls and its leadership (--degraded-mitigation). */
  readonly degradedMitigation: boolean;
  /** Entries applied after which the log is compacted (--snapshot-count). */
  readonly snapshotCount: number;
  /** Entries kept in memory after a compaction, for followers that lag (--snapshot-catchup-entries). */
  readonly catchUpEntries: number;
  /** False (--unsafe-no-fsync): a power failure may lose acknowledged writes. */
  readonly fsync: boolean;
  /** Largest encoded request in bytes (--max-request-bytes). */
  readonly requestBytesMax: number;
  /** Longest wait of a request without a deadline, or without progress. It may still be applied after that. etcd: 5 s and 2 election timeouts. */
  readonly requestTimeoutMs: number;
  /**
   * The same for a keep-alive. It is shorter, as the lease runs out meanwhile: a client whose member can not confirm the keep-alive needs
   * time to ask another member.
   */
  readonly renewalTimeoutMs: number;
  /** False (the feature gate LeaseCheckpoint): after a change of leader, each lease has its full TTL again. */
  readonly leaseCheckpoints: boolean;
  /** False: only memory bounds what is in flight, and calls wait in the order of their arrival (feature gate AdmissionControl). */
  readonly admissionControl: boolean;
  /** The quota for live data; negative: no quota. */
  readonly quotaBytes: number;
  /** End the alarm NOSPACE when there is free space again (--quota-auto-disarm). */
  readonly autoDisarm: boolean;
  readonly autoCompaction: AutoCompaction;
  /** Interval at which a leader compares the whole stores (--corrupt-check-time). 0: never. */
  readonly corruptCheckMs: number;
  /** Interval at which a leader compares the hashes of compactions (--compact-hash-check-time). 0: never. */
  readonly compactHashCheckMs: number;
  /** Interval at which a leader looks whether a downgrade is complete (--downgrade-check-time). */
  readonly downgradeCheckMs: number;
  /** Unused simple tokens end after this time (--auth-token-ttl). */
  readonly sessionTtlMs: number;
}

export type Settings<Name extends keyof (AssembleOptions & MemberIdentity)> = Pick<
  AssembleOptions & MemberIdentity,
  Name
>;

export type Timers = Settings<"heartbeatMs" | "electionTicks">;

/**
 * A wait for other members that takes `defaultMs` with the default election timeout of 1 s. It grows with a longer timeout, which
 * operators set for a slow network. It does not shrink with a shorter one, because a busy process answers no sooner for that.
 */
export function scaledWaitMs(defaultMs: number, { heartbeatMs, electionTicks }: Timers): number {
  return Math.round(defaultMs * Math.max(1, (heartbeatMs * electionTicks) / 1_000));
}
