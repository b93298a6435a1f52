/**
 * What members ask each other, besides Raft's messages. `net/peer/rpc-codecs.ts` has the codec of each RPC. A new
 * RPC needs a row here, its codec, and its answer in `member/cluster/peer-answers.ts`.
 */

import type { ClusterId, EpochMs, Index, LeaseId, MemberId, Revision } from "../../base/brand.js";
import type { SharedSession } from "../auth/sessions.js";
import type { Vitals } from "../health/vitals.js";
import type { Watermark } from "../identity/watermarks.js";
import type { RenewalOutcome } from "../lease/renewal.js";
import type { ChangedMembers, ChangeRefusal, MemberChange } from "../membership/change.js";
import type { MemberRecord } from "../membership/member-record.js";
import type { JoinAnswer, JoinRequest } from "../self-managed/join.js";
import type { Origin } from "../timelines/identity.js";
import type { DiskHeadroom } from "./disk-headroom.js";

interface PeerRpcs {
  /** Sent to the leader. The answer has one outcome for each lease, in order. */
  readonly renewLeases: Rpc<readonly LeaseId[], readonly RenewalOutcome[]>;
  /** Sent to the leader, which alone knows the time that is left. "gone": there is no such lease. */
  readonly leaseTimes: Rpc<LeaseTimesRequest, LeaseTimes | "gone">;
  /** Tells the leader that keep-alives may be waiting at the asker, which has a backlog. The request is the delay that this calls for, ms. */
  readonly delayExpiry: Rpc<number, undefined>;
  /** Sent to the leader, which decides changes of the members one after the other. */
  readonly changeMembers: Rpc<ChangeRequest, ChangeDecision | "notLeader">;
  /** The hash of the member's keys, to find corruption. */
  readonly hash: Rpc<PeerHashRequest, PeerHash>;
  /** What the member knows of the cluster, its release and its backups. */
  readonly describe: Rpc<undefined, ClusterDirectory>;
  /** Does the member have this id in its list of members? */
  readonly knows: Rpc<MemberId, boolean>;
  /** Does the member send the asker this next store (`NextStores`)? */
  readonly nextStore: Rpc<{ readonly id: string; readonly member: MemberId }, boolean>;
  /** How healthy the member is, and whom it does not reach directly. */
  readonly vitals: Rpc<undefined, Vitals & { readonly brokenLinks: readonly MemberId[] }>;
  /** Tells the member how much disk space the asker has left. */
  readonly space: Rpc<SpaceReport, undefined>;
  /** The time at the member. Its round trip is measured too. Each side may also say how far it has got. */
  readonly clock: Rpc<
    Watermark | undefined,
    { readonly nowMs: EpochMs; readonly watermark?: Watermark | undefined }
  >;
  /** Sent to the leader by a process that wants to become a member. */
  readonly join: Rpc<JoinRequest, JoinAnswer>;
  /** The leader's callback: has the called process sent the join request with this nonce? */
  readonly confirmJoin: Rpc<string, boolean>;
  /** The number in the member's --cluster-size-file; 0 without a valid one. */
  readonly sizeFile: Rpc<undefined, number>;
  /** Would the member ask to join if it lost its data, and with which --initial-cluster-token? */
  readonly joinFlags: Rpc<undefined, { readonly isAuto: boolean; readonly token: string }>;
  /** The member's simple tokens: those that its open streams hold, or all. */
  readonly sessions: Rpc<"held" | "all", ListedSessions>;
}

export interface ListedSessions {
  readonly sessions: readonly SharedSession[];
  readonly authRevision: number;
}

interface Rpc<Request, Answer> {
  readonly request: Request;
  readonly answer: Answer;
}

export type PeerRpc = keyof PeerRpcs;
export type RequestOf<Name extends PeerRpc> = PeerRpcs[Name]["request"];
export type AnswerOf<Name extends PeerRpc> = PeerRpcs[Name]["answer"];

export interface PeerAsker {
  /** Rejects when `peer` does not answer in time. Errors: NotCapable if its release does not know the RPC. */
  ask<Name extends PeerRpc>(
    peer: MemberId,
    rpc: Name,
    request: RequestOf<Name>,
    timeoutMs: number,
  ): Promise<AnswerOf<Name>>;
}

/** How a member answers. `timeoutMs`: the caller waits for so long. */
export type PeerAnswers = {
  readonly [Name in PeerRpc]: (
    request: RequestOf<Name>,
    timeoutMs: number,
  ) => AnswerOf<Name> | PromiseLike<AnswerOf<Name>>;
};

export interface SpaceReport extends Pick<DiskHeadroom, "clientRoomBytes" | "deleteRoomBytes"> {
  readonly member: MemberId;
  /** Later entries will take from that space. */
  readonly applied: Index;
}

interface LeaseTimesRequest {
  readonly lease: LeaseId;
  /** True: list the keys of the lease. */
  readonly keys: boolean;
}

export interface LeaseTimes {
  /** Whole seconds until the lease ends. */
  readonly remainingSeconds: number;
  readonly grantedSeconds: number;
  readonly keys: readonly Uint8Array[];
}

export interface ChangeRequest {
  readonly change: MemberChange;
  /** True if an earlier attempt had no answer. What it may have done already is then no error. */
  readonly isRepeated: boolean;
  /**
   * The members to which the member that the client asked has been connected for some seconds. In etcd that member checks the change, so a
   * leader that has just started must not refuse it for its young connections.
   */
  readonly steadyMembers?: readonly MemberId[];
}

export type ChangeDecision =
  /** `index`: of the log, at which this was applied. */
  | { readonly kind: "done"; readonly changed: ChangedMembers; readonly index: Index }
  | { readonly kind: "refused"; readonly code: ChangeRefusal };

/** Hashes of the same revision are equal only if the compacted revision was the same, too. */
export interface PeerHashRequest {
  readonly revision: Revision;
  readonly compactRevision: Revision;
}

export interface PeerHash {
  /** Undefined if the member has no hash for this request. */
  readonly hash: number | undefined;
  readonly compactRevision: Revision;
  /** The newest revision of the member. If it is older than the one asked for, the member lacks a committed write. */
  readonly revision: Revision;
}

export interface ClusterDirectory {
  readonly clusterId: ClusterId;
  /** Undefined until the members have agreed on one. */
  readonly clusterVersion: string | undefined;
  readonly members: readonly MemberRecord[];
  /** The former members. Absent for etcd, and if there are none. */
  readonly removed?: readonly MemberId[] | undefined;
  /** The cluster version that the answering member can work at: "3.7.0". */
  readonly release: string;
  /** Authentication is on. Absent for etcd. */
  readonly hasAuth?: boolean | undefined;
  /** See `Replication.isSettled`. */
  readonly isSettled: boolean;
  /** See `Replication.switchedTo`. */
  readonly switchedTo: string;
  /** Undefined if the answering member has no --backup-dir. */
  readonly backups: BackupReport | undefined;
  /** Absent for etcd. */
  readonly origin?: MemberOrigin | undefined;
  /** True if the answering member has stopped serving, because its cluster runs on a later member list. */
  readonly isOutdated?: boolean | undefined;
  /** The same, because it runs on an old copy of its volume. */
  readonly isRolledBack?: boolean | undefined;
  /** How far the answering member has seen its peers get. Absent for etcd, and if there are none. */
  readonly watermarks?: readonly Watermark[] | undefined;
}

/** What a member tells of its data, so that others know its cluster from one with the same flags. */
export interface MemberOrigin extends Origin {
  /** The id of its own data directory. */
  readonly dataId: string;
  /** A new random id at each start, so it tells a member from a copy of its data directory. */
  readonly processId: string;
  /** When the cluster was bootstrapped; 0 if it was restored, or an earlier release did that. */
  readonly sinceMs: EpochMs;
  readonly isRestored: boolean;
  /** Initial members that have never joined, and have answered with the data of an earlier cluster. */
  readonly survivors: readonly MemberId[];
}

/** What a member reports about its backups. From the reports of all, the members choose the one that saves them. */
export interface BackupReport {
  /** The random id of its data directory. */
  readonly dataId: string;
  readonly saves: boolean;
  /** False after a failure, while another member should take over. */
  readonly isAble: boolean;
  /** The newest snapshot in its directory; 0: none. */
  readonly savedMs: EpochMs;
  /** The log is archived up to here. 0 if it does not archive it. */
  readonly archivedIndex: Index;
  /** The log is archived until then, as far as it knows. */
  readonly archivedUntilMs: EpochMs;
  /** The cluster was running until then, and no restored one had replaced it. Release 0.7 says neither this nor the next. */
  readonly servedMs?: EpochMs | undefined;
  /** When the newest restored cluster began to save at its location; 0: it knows of none. */
  readonly restoredMs?: EpochMs | undefined;
}
