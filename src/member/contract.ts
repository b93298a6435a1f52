/**
 * A running member as the services see it. api/ and server/ know this interface and nothing behind it. What belongs
 * together stands in one group, and each group is its own object (see assemble.ts).
 */

import type { Later } from "../base/async/later.js";
import type { Steps, Wait } from "../base/async/steps.js";
import type { ClusterId, Index, LeaseId, MemberId, Revision, Term } from "../base/brand.js";
import type { KeySpan } from "../base/collections/key-interval.js";
import type { LinkedMember } from "../base/quorum.js";
import type { AlarmRecord } from "../core/apply/alarms.js";
import type { KeyAccess } from "../core/apply/key-access.js";
import type { RequestField } from "../core/apply/raft-request.js";
import type { ResultOf } from "../core/apply/result.js";
import type { UsageLimits } from "../core/apply/usage-limits.js";
import type { AuthStore } from "../core/auth/auth-store.js";
import type { Caller } from "../core/auth/caller.js";
import type { SessionTable } from "../core/auth/sessions.js";
import type { Degradation } from "../core/health/degradation.js";
import type { Conflict } from "../core/identity/conflicts.js";
import type { OwnData } from "../core/identity/lineage.js";
import type { KeptSeconds } from "../core/lease/renewal.js";
import type { MemberCore } from "../core/member/core.js";
import type { ChangedMembers, MemberChange } from "../core/membership/change.js";
import type { JoiningMember } from "../core/membership/joining-members.js";
import type { MemberRecord } from "../core/membership/member-record.js";
import type { ResponseHeader } from "../core/mvcc/codec.js";
import type { HashResult } from "../core/mvcc/compaction-hash.js";
import type { KeyList } from "../core/mvcc/key-index/indexed-keys.js";
import type { KeyIndex } from "../core/mvcc/key-index/key-index.js";
import type { RangeCursor } from "../core/mvcc/range/range-cursor.js";
import type { RangeResult } from "../core/mvcc/range/range-result.js";
import type { RangeRequest, TxnRequest } from "../core/mvcc/requests.js";
import type { TxnResult } from "../core/mvcc/results.js";
import type { TxnReading } from "../core/mvcc/txn-reading.js";
import type { WatchOutlet, WatchStream } from "../core/mvcc/watch/watch-stream.js";
import type { BackupStatus } from "../core/ports/backups.js";
import type { LeaseTimes } from "../core/ports/peer-rpcs.js";
import type { PeerState } from "../core/ports/peer-transport.js";
import type { RevisionStore, StoreView } from "../core/ports/revision-store.js";
import type { ReplicationState } from "../core/timelines/state.js";
import type { History } from "../core/timelines/timelines.js";
import type { DataKind, MemoryPort } from "../memory/port.js";
import type { SelfManaged } from "./self-managed/contract.js";

export interface MemberStatus {
  readonly memberId: MemberId;
  /** 0 when this member knows of none. */
  readonly leader: MemberId;
  readonly term: Term;
  readonly committedIndex: Index;
  readonly appliedIndex: Index;
  readonly revision: Revision;
  readonly isLearner: boolean;
  readonly storeBytes: number;
  readonly storeBytesInUse: number;
  /** 0 where no quota is set. */
  readonly quotaBytes: number;
  /** "3.7.0" once the members agreed on it, else undefined. */
  readonly clusterVersion: string | undefined;
  /** "3.6.0" during a downgrade to it, else undefined. */
  readonly downgradeTarget: string | undefined;
  /** Undefined without --backup-dir. */
  readonly backup: BackupStatus | undefined;
  /** Why this member serves no data; undefined if it does. */
  readonly apart: string | undefined;
  /** True while a snapshot replaces its store. */
  readonly isInstalling?: boolean;
  /** Set while its disk is full, or nearly so. If deleting keys does not help, "; " and other advice follow. */
  readonly diskProblem?: string | undefined;
  /** What writes wait for, if none has completed for as long as a request may take. */
  readonly stall?: string | undefined;
}

/** The confirmation that a linearizable read waits for. */
export interface Confirmation extends Later<void> {
  /** When it was asked for, ms on the monotonic clock. */
  readonly startedMs: number;
}

/** What needs the agreement of the cluster: writes, and the confirmation of reads. */
export interface Requests {
  /**
   * Puts a request through the log. `body` is the protobuf bytes of the request as the client sent them: they are
   * copied into the log, and encoded again only if they are not canonical. Resolves when the request was applied here.
   *
   * Without a leader the request waits for one. Errors (StoreError): what apply answered (KeyNotFound,
   * LeaseNotFound, Compacted…), RequestTooLarge, RequestTooManyRequests, Timeout, TimeoutDueToLeaderFail,
   * Stopped. It waits until the caller's deadline, but no longer than `requestTimeoutMs` without progress. After
   * a timeout the request may still be applied, if the log had it before.
   */
  propose<Field extends RequestField>(field: Field, body: Uint8Array, caller: Caller): Later<ResultOf<Field>>;

  /**
   * Resolves when a read of local state is linearizable: a quorum confirmed the leader after this call began, and
   * everything that was committed then is applied here (ReadIndex, Raft thesis section 6.4). Errors: Timeout,
   * TimeoutDueToLeaderFail, RequestTooManyRequests, Stopped.
   */
  linearize(caller: Caller): Confirmation;
}

/** The entries that this member has applied, as far as its log in memory goes back. MemberCore describes the methods. */
export type AppliedLog = Pick<MemberCore, "applied" | "appliedTermAt" | "appliedEntries">;

/** Users and their permissions, as this member has applied them. */
export interface Access {
  readonly auth: AuthStore;
  readonly keys: KeyAccess;
  readonly usage: UsageLimits;
  readonly standby: ReplicationState;
  readonly sessions: Omit<SessionTable, "tick" | "endOf" | "endAll">;
  /** Index of the last applied entry. */
  readonly applied: Index;
}

/**
 * What a member knows of its cluster's users and permissions. "current": it has caught up since its start. "stored": it has those from
 * before its restart, and can get no newer ones.
 */
export type KnownPermissions = "none" | "stored" | "current";

/** Every way in for clients passes here before it checks a caller (client-gate.ts). */
export interface Gate {
  admits(needed: KnownPermissions): boolean;
  /** Resolves when `admits` holds. Errors: Unavailable with `refusal`, and those of `linearize`. */
  pass(needed: KnownPermissions, caller: Caller): Promise<void>;
  /** Why this member serves nobody. Undefined if it does, or has only just started. */
  readonly refusal: string | undefined;
  /** False while this member's state says nothing about its cluster's users: it may be empty, or half replaced. */
  readonly knowsPermissions: boolean;
  /** Refuses clients while `reason` returns one. It is called for each request, until the returned function is called. */
  closeWhile(reason: () => string | undefined): () => void;
  /** Calls `listener` after `admits("stored")` has changed. */
  onChange(listener: () => void): void;
  /** Rises with each change that may take a right from an open call, before any later event is sent. */
  readonly authEpoch: number;
  /** True while a resync brings keys ahead of the permissions that apply to them. `authEpoch` rises when this changes. */
  readonly awaitsUsers: boolean;
  /** Calls `listener` after `authEpoch` has risen. */
  onAuthChange(listener: () => void): void;
}

/** Names, sizes and revisions of all keys, without their values. They follow the newest state. */
export interface KeyNames {
  readonly index: KeyIndex;
  readonly revision: Revision;
}

/**
 * Reads of the local state. The caller's permissions were checked before. If users or permissions have changed since then, reads
 * fail with UserEmpty or AuthOldRevision, and the client identifies again.
 */
export interface Keys {
  /** Bytes that live data may still grow by (--quota-backend-bytes); negative above the quota, Infinity without one. */
  readonly spaceLeftBytes: number;
  /** Reads one key or a count, and asserts that. May block on the disk. Errors: Compacted, FutureRev. */
  range(request: RangeRequest, caller: Caller): RangeResult;
  /** The same, but if that needs the disk, it returns what to wait for before `range`. */
  rangeOrWait(request: RangeRequest, caller: Caller): RangeResult | Wait;
  /** Reads any range, in slices at one revision. */
  openRange(request: RangeRequest, caller: Caller): RangeCursor;
  /**
   * Calls `read`, at once unless it `isLong` and the client has many lists running. A list runs until its promise settles, so it must
   * wait neither for other members nor for its client. `read` must check its caller again. Without `isLong`, it resumes a list at once.
   * Errors: RequestTooManyRequests.
   */
  admitList<Result>(
    caller: Caller,
    read: () => Result,
    isLong?: () => boolean,
  ): Result | Promise<Awaited<Result>>;
  /** Tells `admitList` whether these ranges and compares look at more keys than one step does, or one returns many values. */
  areLong(reads: readonly (KeySpan & Partial<RangeRequest>)[]): boolean;
  /** Bytes of a key (latin1) and its newest value, for estimates of memory; 0 if it does not exist. */
  sizeOf(key: string): number;
  /** Gives access to the key names, for work that visits many keys in steps. */
  names(caller: Caller): KeyNames;
  /** Asserts that the transaction only reads. See MvccStore.readTxn. */
  readTxn(request: TxnRequest, caller: Caller): Steps<TxnResult | TxnReading>;
  /** Opens a stream of watches; close it when its client is gone. The answers go to `outlet` (see there). */
  watch(outlet: WatchOutlet): WatchStream;
  readonly watchStreams: ReadonlySet<WatchStream>;
}

/** Requests about leases that only the leader can answer. Any member takes them and passes them on. */
export interface Leases {
  /**
   * Keeps a lease alive. Errors: Timeout, TimeoutDueToLeaderFail, RequestTooManyRequests, Stopped; after three
   * election timeouts, so that a client has time to ask another member.
   */
  renew(lease: LeaseId, caller: Caller): Later<KeptSeconds | "gone">;
  /** Errors as of `renew`, after the request timeout. */
  times(lease: LeaseId, caller: Caller): Promise<Omit<LeaseTimes, "keys"> | "gone">;
  /** Waits for the caller's next share of the event loop: see `LoopPort.nextShare`. */
  nextRenewals(caller: Caller): Promise<void>;
  /** The number of leases in the local state. `has` and `countKeys` read the same state. */
  readonly count: number;
  has(lease: LeaseId): boolean;
  countKeys(lease: LeaseId): number;
  /** The lease's keys, sorted and in latin1. They come from the local state: the leader would have to send them in one message. */
  keys(lease: LeaseId, caller: Caller): Promise<KeyList | "gone">;
  /** Call it before `keys`. Compactions then wait for the list as for a range, until the result is called. */
  holdKeys(): () => void;
  /** All leases that this member knows of. Where it leads, those that end first come first; then by id. */
  list(caller?: Caller): Promise<readonly LeaseId[]>;
}

/** The members, and which of them leads. */
export interface Cluster {
  /** The leader that this member knows of; 0 for none. */
  readonly leader: MemberId;
  /** True if no leader is known, for longer than a leadership transfer takes. */
  readonly isWithoutLeader: boolean;
  /** True if this member leads without a connection to a quorum, or has none to the leader. It then gets no new state. */
  readonly isCutOff: boolean;
  /** True while this member has no vote. */
  readonly isLearner: boolean;
  /** True for a learner that the leader will promote by itself. Clients have it among their endpoints, so it serves them as a voter does. */
  readonly awaitsPromotion: boolean;
  members(): readonly MemberRecord[];
  /** The learners that the leader will promote by itself. */
  joining(): readonly JoiningMember[];
  /** True if this member or another one that answers is settled (`Replication.isSettled`). */
  isSettled(): Promise<boolean>;
  /** What this member knows about a member and the link to it. */
  about(id: MemberId): PeerState;
  /** The members that this one does not reach directly. */
  brokenLinks(): readonly MemberId[];
  /** Asks the members that this one reaches for their broken links. Returns them, and this one. Never rejects. */
  surveyLinks(): Promise<readonly LinkedMember<MemberId>[]>;
  /** Errors: BadLeaderTransferee, NotLeader, Timeout. */
  moveLeader(target: MemberId, caller: Caller): Promise<void>;
  /** Afterwards, requests are served in `term` or above. This member asks for the leadership first, so that writes hardly pause. */
  raiseTerm(term: Term): Promise<void>;
}

/** Tells whether this member is degraded, and who could serve in its place. The properties are plain fields: read them for each call. */
export interface Health {
  /** Undefined while this member is healthy. An ordinary election degrades nobody, nor does a slowness that all members share. */
  readonly degradation: Degradation | undefined;
  /**
   * False while calls that need the cluster would fail or be slow here, so that they should go to another member. A member with a slow
   * or stalled disk serves until it lags. Always true without `mitigates`.
   */
  readonly canServe: boolean;
  /** While this member is degraded: the voters that it reaches and that can serve, the best first. Otherwise empty. */
  readonly healthyPeers: readonly MemberId[];
  /** False if degradation is only reported, and no automatic action follows (--degraded-mitigation). */
  readonly mitigates: boolean;
  /** Defined while clients ask for more than the cluster can do, and shortly after. It is no degradation. */
  readonly overload: Overload | undefined;
  /** Calls `listener` after a property has changed, outside a turn of the core. Call the result to stop that. */
  onChange(listener: () => void): () => void;
  /**
   * Fails the waiting requests of the selected callers that certainly have had no effect, and never will: all `linearize`, and each
   * `propose` that has not left this member or is known to be lost. Their error is `error`, or else `notBegunError`. Other writes keep waiting.
   */
  withdraw(select: (caller: Caller) => boolean, error?: Error): void;
}

/** Tells whether the other members can rely on this one after its start. */
export interface Reachability {
  /** "cannot be reached at its stored peer URL …"; undefined if it has been reached there, or that is not known yet. */
  readonly urlProblem: string | undefined;
  /** Why a rollout must not stop the next member yet; undefined if it may. Never rejects. */
  unready(): Promise<string | undefined>;
}

export interface Overload {
  /** The address of the client with the most calls waiting. */
  readonly address: string;
  /** Empty without authentication. */
  readonly user: string;
  /** The longest recent wait for admission. */
  readonly waitMs: number;
  readonly isRefusing: boolean;
}

/** Changes of the members. Any member takes them and brings them to the leader. */
export interface Changes {
  /**
   * Resolves when the change is applied at the leader and here. Errors: MemberNotEnoughStarted, Unhealthy, PeerURLExist,
   * TooManyLearners, MemberNotFound, MemberNotLearner, LearnerNotReady, NotCapable if the leader runs etcd,
   * and those of `propose`.
   */
  change(change: MemberChange, caller: Caller): Promise<ChangedMembers>;
}

/**
 * The downgrade of the cluster to the version before. Each call returns the cluster version. Errors: ClusterVersionUnavailable,
 * and those of `linearize`.
 */
export interface Versions {
  /** Errors: WrongDowngradeVersionFormat, InvalidDowngradeTargetVersion, DowngradeInProcess. */
  validateDowngrade(target: string, caller: Caller): Promise<string>;
  /** Errors: the same, and Unhealthy if a member does not answer. */
  enableDowngrade(target: string, caller: Caller): Promise<string>;
  /** It is no error if none is under way. */
  cancelDowngrade(caller: Caller): Promise<string>;
}

/** Waits for a long answer, and may stop waiting. */
export interface Asker {
  /** Calls `listener` when the asker has left. */
  onCancel(listener: () => void): void;
}

/** "ample": the tombstones of all keys would fit. `release`: space is kept for the delete; call it when its proposal has ended. */
export type DeleteSpace = "ample" | "refused" | { readonly release: () => void };

/** What operators ask for. */
export interface Upkeep {
  status(): MemberStatus;
  alarms(): readonly AlarmRecord[];
  /** The reason why there is no space for `bytes` more of a client, in this member's memory or on the disks; undefined if there is. */
  shortage(bytes: number): string | undefined;
  /** The same for memory alone. */
  memoryShortage(kind: DataKind): string | undefined;
  /** Returns why the disks cannot take `bytes` right now, or else counts them as used. A standby calls it, and waits by itself. */
  diskShortage(bytes: number): string | undefined;
  /** Calls `listener` again and again while the disk of this member is nearly full, until the result is called. */
  onDiskShortage(listener: () => void): () => void;
  /** Tells whether the disks have space for the tombstones of these keys. */
  spaceForDelete(spans: readonly KeySpan[]): DeleteSpace;
  /** Resolves when the newest compaction has freed its space. */
  compactionFinished(): Promise<void>;
  /** Gives unused space of the store back to the file system. Requests continue meanwhile. */
  defragment(): Promise<void>;
  /** CRC32C over revisions up to `revision` (0: the current one), as etcd computes it; in slices. */
  hashKv(revision: Revision, asker?: Asker): Promise<HashResult>;
  /** CRC32C over the whole store. Members that have applied the same entries have the same hash. */
  hash(asker?: Asker): Promise<number>;
  /** Everything that is applied now. Close it after use. Errors: Unavailable while the store is being replaced. */
  openStore(): Promise<StoreView>;
}

/** A complete store of another cluster, which replaces the one in use (switch-store.ts). */
export interface Stores {
  /** Makes it beside the one in use. `fill` gets it empty, and flushes it. Errors: those of `fill`. */
  make(id: string, fill: (store: RevisionStore) => Promise<void>): Promise<void>;
  /** Sends it to the other members. Resolves when a majority has it. Errors: Unavailable. */
  offer(id: string): Promise<void>;
}

/** The timelines of the store (core/timelines/timelines.ts). */
export interface Timelines {
  /** The history as this member has applied it. */
  readonly history: History;
  /**
   * Gives the current timeline an id, unless it has one or cannot get one now: the store is empty, or a member is down or runs etcd.
   * Errors: those of `propose`.
   */
  name(): Promise<void>;
  /** Calls `listener` after each change of the timelines, the cluster's replication role, or the leader. */
  onChange(listener: () => void): void;
}

export interface Member {
  readonly clusterId: ClusterId;
  readonly memberId: MemberId;
  readonly requests: Requests;
  readonly keys: Keys;
  readonly leases: Leases;
  readonly cluster: Cluster;
  readonly identity: IdentityChecks;
  readonly health: Health;
  readonly reachability: Reachability;
  readonly changes: Changes;
  readonly selfManaged: SelfManaged;
  readonly versions: Versions;
  readonly upkeep: Upkeep;
  readonly access: Access;
  readonly gate: Gate;
  readonly stores: Stores;
  readonly timelines: Timelines;
  readonly log: AppliedLog;
  readonly memory: MemoryPort;
  /** The header of an answer that is given now; `revision` where the answer has its own. */
  header(revision?: Revision): ResponseHeader;
}

/** Checks whether the listed members have the data of one cluster. */
export interface IdentityChecks {
  /** Undefined while this member has only a backup. */
  readonly data: OwnData;
  /** Why this member serves no client beside the data of other ones; undefined if it serves. */
  readonly stopReason: string | undefined;
  /** Throws StoreError Unavailable with that reason. */
  checkServing(): void;
  /** Calls `listener` with that error at a stop, and with undefined at its end. Call the result to unsubscribe. */
  onChange(listener: (error: Error | undefined) => void): () => void;
  conflicts(): readonly Conflict[];
}
