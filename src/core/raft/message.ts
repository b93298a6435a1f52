/**
 * Raft's messages (raftpb.Message) as a union: each variant has only the fields that it uses. etcd's schema reuses some
 * fields for several purposes; here each purpose has its own name. For example, `forced` in a vote request is
 * `context = "CampaignTransfer"` on the wire, and the `context` of a read is the data of a single entry.
 */
import type { Index, MemberId, Term } from "../../base/brand.js";
import type { Entry, HardState, Snapshot } from "./types.js";

/** No member, for example when the leader is unknown or no vote was given. */
export const noMember: MemberId = 0n;
/** Target of `MsgStorageAppend`: the local writer of the Raft log. Not a member. */
export const LocalAppendThread: MemberId = 0xffff_ffff_ffff_ffffn;
/** Target of `MsgStorageApply`: the local code that applies committed entries. Not a member. */
export const LocalApplyThread: MemberId = 0xffff_ffff_ffff_fffen;

/** True for the two local targets above. Messages to them are never sent over the network. */
export function isLocalTarget(id: MemberId): boolean {
  return id === LocalAppendThread || id === LocalApplyThread;
}

interface Envelope {
  readonly to: MemberId;
  readonly from: MemberId;
  /** Term of the sender; 0 where the message is not bound to a term (forwarded reads, local ones). */
  readonly term: Term;
}

/** An entry that the leader has not given a term and an index yet. */
export type Proposal = Pick<Entry, "type" | "data">;

/** Messages without further fields. */
export interface PlainMessage extends Envelope {
  readonly type: "MsgTransferLeader" | "MsgTimeoutNow";
}

export interface ProposeMessage extends Envelope {
  readonly type: "MsgProp";
  readonly entries: readonly Proposal[];
}

/** AppendEntries. Raft thesis, figure 3.1. */
export interface AppendMessage extends Envelope {
  readonly type: "MsgApp";
  /** Index and term of the entry before `entries`. */
  readonly index: Index;
  readonly logTerm: Term;
  readonly entries: readonly Entry[];
  readonly commit: Index;
  /** The decided index of the leader's log, if it is above `commit`. Members of etcd ignore it. */
  readonly decided?: Index | undefined;
  /** The leader has the entries up to here on disk, and a voter that has them too may commit them (early-commit.ts). */
  readonly announced?: Index | undefined;
  /**
   * Only the commit index or `announced` is new. It needs no answer, because each message with entries gets one, and the leader finds lost ones with
   * heartbeats. Members of etcd answer.
   */
  readonly isNotice?: true | undefined;
}

export interface AppendResponse extends Envelope {
  readonly type: "MsgAppResp";
  /** If accepted: the last index that matches the leader's log. If rejected: `index` of the rejected append message. */
  readonly index: Index;
  readonly reject: boolean;
  /**
   * The index that the leader should try next; `logTerm` is the follower's term there, or 0 if unknown. Both are 0 when
   * accepted.
   */
  readonly rejectHint: Index;
  readonly logTerm: Term;
  /** Set in an acknowledgement if the sender understands `AppendMessage.announced`. */
  readonly commitsEarly?: true | undefined;
}

/** RequestVote, for a real election or a pre-election (Raft thesis, section 9.6). */
export interface VoteMessage extends Envelope {
  readonly type: "MsgVote" | "MsgPreVote";
  /** Index and term of the candidate's last entry. */
  readonly index: Index;
  readonly logTerm: Term;
  /** True for an election that the leader requested to transfer leadership. Voters then ignore the leader's lease. */
  readonly forced: boolean;
}

export interface VoteResponse extends Envelope {
  readonly type: "MsgVoteResp" | "MsgPreVoteResp";
  readonly reject: boolean;
}

export interface SnapshotMessage extends Envelope {
  readonly type: "MsgSnap";
  readonly snapshot: Snapshot;
}

export interface HeartbeatMessage extends Envelope {
  readonly type: "MsgHeartbeat";
  readonly commit: Index;
  /** See `AppendMessage.decided`. The follower has these entries. */
  readonly decided?: Index | undefined;
  /** Identifies the reads that the response confirms; empty for none. */
  readonly context: Uint8Array;
}

export interface HeartbeatResponse extends Envelope {
  readonly type: "MsgHeartbeatResp";
  /**
   * The follower has the leader's entries up to here in memory, its disk lacks some, and it has room for more. This only controls
   * the flow: it counts for no commit. Members of etcd pass over it.
   */
  readonly received?: Index | undefined;
  /** The sender's `reportedDurable` (early-commit.ts), for the reads that `context` confirms. Members of etcd neither send nor read it. */
  readonly durable?: Index | undefined;
  readonly context: Uint8Array;
}

export interface ReadIndexMessage extends Envelope {
  readonly type: "MsgReadIndex";
  /** The durable index of the member `from`, as in `HeartbeatResponse`. */
  readonly durable?: Index | undefined;
  readonly context: Uint8Array;
}

interface ReadIndexResponse extends Envelope {
  readonly type: "MsgReadIndexResp";
  readonly index: Index;
  readonly context: Uint8Array;
}

/**
 * Work for the writer of the Raft log: make `entries`, `hardState` and `snapshot` durable (a snapshot replaces the log),
 * THEN deliver `responses`. Process these messages in order. Without responses, the write need not be durable.
 */
export interface StorageAppendMessage extends Envelope {
  readonly type: "MsgStorageAppend";
  readonly hardState: HardState | undefined;
  readonly entries: readonly Entry[];
  readonly snapshot: Snapshot | undefined;
  readonly responses: readonly Message[];
}

/** Confirms that everything up to the entry at `index`, and the snapshot, is durable. */
export interface StorageAppendResponse extends Envelope {
  readonly type: "MsgStorageAppendResp";
  /** 0 when only a snapshot or hard state is confirmed. */
  readonly index: Index;
  readonly logTerm: Term;
  readonly snapshot: Snapshot | undefined;
}

/** Work for the code that applies entries: apply `entries`, THEN deliver `responses`. Process these messages in order. */
export interface StorageApplyMessage extends Envelope {
  readonly type: "MsgStorageApply";
  readonly entries: readonly Entry[];
  readonly responses: readonly Message[];
}

export interface StorageApplyResponse extends Envelope {
  readonly type: "MsgStorageApplyResp";
  readonly entries: readonly Entry[];
}

export type Message =
  | PlainMessage
  | ProposeMessage
  | AppendMessage
  | AppendResponse
  | VoteMessage
  | VoteResponse
  | SnapshotMessage
  | HeartbeatMessage
  | HeartbeatResponse
  | ReadIndexMessage
  | ReadIndexResponse
  | StorageAppendMessage
  | StorageAppendResponse
  | StorageApplyMessage
  | StorageApplyResponse;

export type MessageType = Message["type"];

/** Messages whose effect depends on the role. The others have the same effect in every role. */
export type RoleMessage = Exclude<Message, VoteMessage | StorageMessage>;

type StorageMessage =
  StorageAppendMessage | StorageAppendResponse | StorageApplyMessage | StorageApplyResponse;

/** The messages that travel between members, with their numbers in raftpb.MessageType. */
export const typeNumbers: Readonly<Record<Exclude<Message, StorageMessage>["type"], number>> = {
  MsgProp: 2,
  MsgApp: 3,
  MsgAppResp: 4,
  MsgVote: 5,
  MsgVoteResp: 6,
  MsgSnap: 7,
  MsgHeartbeat: 8,
  MsgHeartbeatResp: 9,
  MsgTransferLeader: 13,
  MsgTimeoutNow: 14,
  MsgReadIndex: 15,
  MsgReadIndexResp: 16,
  MsgPreVote: 17,
  MsgPreVoteResp: 18,
};

const responseTypes: ReadonlySet<MessageType> = new Set([
  "MsgAppResp",
  "MsgVoteResp",
  "MsgHeartbeatResp",
  "MsgReadIndexResp",
  "MsgPreVoteResp",
]);

/** True for responses of other members. They are accepted only from members of the configuration. */
export function isResponseType(type: MessageType): boolean {
  return responseTypes.has(type);
}
