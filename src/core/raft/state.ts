/**
 * The state of one member between events. The files beside this one are functions over that state:
 * - step.ts: entry point for messages and ticks
 * - follower.ts, candidate.ts, leader*.ts: message handlers of each role
 * - election.ts, transitions.ts: elections and role changes
 * - replication.ts: messages from the leader to the other members
 * - early-commit.ts: commits at a follower, without a second round trip
 * - changes/put-in-force.ts: membership changes
 */
import { assert } from "../../base/assert.js";
import type { Index, MemberId, Term } from "../../base/brand.js";
import type { RaftConfig } from "./config.js";
import { type Message, noMember } from "./message.js";
import { RaftLog } from "./raft-log.js";
import { ReadQueue } from "./read-queue.js";
import { ProgressTracker } from "./tracker/tracker.js";
import type { Entry, HardState } from "./types.js";

export type Role = "follower" | "candidate" | "leader" | "preCandidate";

/** Answer to `RaftNode.readIndex`: the read may be served once `index` is applied. A lower index may follow for the same context. */
export interface ReadState {
  readonly index: Index;
  readonly context: Uint8Array;
}

export interface SoftState {
  readonly leader: MemberId;
  readonly role: Role;
}

/** Why a proposal was not appended. The caller may retry, except after "removed" and "malformed". */
type DropReason = "noLeader" | "transferring" | "removed" | "uncommittedBytes" | "malformed";

export type ProposeOutcome =
  { readonly kind: "accepted" } | { readonly kind: "dropped"; readonly reason: DropReason };

export const accepted: ProposeOutcome = { kind: "accepted" };

export function droppedProposal(reason: DropReason): ProposeOutcome {
  return { kind: "dropped", reason };
}

/** Output that the next `Ready` will hand out. */
interface Outbox {
  /** May be sent immediately. */
  messages: Message[];
  /**
   * Votes and acknowledgements. They may be sent only after everything that is unstable now is durable. Raft thesis,
   * section 3.8.
   */
  afterAppend: Message[];
  readStates: ReadState[];
}

interface Timer {
  /** Ticks since the last message from a leader; on the leader itself, since the last check of the quorum. */
  electionElapsed: number;
  /**
   * A random number of ticks, from `electionTicks` to twice that. Each change of role or term draws a new value, so that members do not start
   * competing elections again and again.
   */
  electionTimeout: number;
}

/** State that only a leader uses; cleared at each change of role or term. */
interface Leadership {
  /** Target of the current leadership transfer, or `noMember`. Raft thesis, section 3.10. */
  transferee: MemberId;
  /** True once the target of the current transfer was asked to campaign. */
  isTransfereeAsked: boolean;
  /**
   * True once this leader has asked another member to campaign. That request can arrive at any later time in this term, and voters
   * follow it although they hear this leader.
   */
  isReplaceable: boolean;
  /** A membership change may be proposed only after this index is applied. */
  pendingConfIndex: Index;
  /** Payload bytes of the uncommitted entries. This is an estimate that may be too low, never too high. */
  uncommittedBytes: number;
}

/** The state of early-commit.ts; cleared at each change of role or term. */
interface EarlyCommit {
  /** The leader has the entries up to here on disk, and may let followers commit them. 0 at a follower. */
  announceable: Index;
  /** The highest such index that the leader has sent. At a follower: that it has received, as far as its log matches the leader's. */
  announced: Index;
  /** The same for each follower, at the leader. Unlike `Progress.sentAnnounced`, it stays when a message may have been lost. */
  readonly announcedTo: Map<MemberId, Index>;
  /**
   * True once a write of this term was confirmed. A durable entry of the term does not prove that the term is durable: a crash can tear a
   * write between the two.
   */
  isTermDurable: boolean;
}

export class RaftState {
  term: Term = 0;
  vote: MemberId = noMember;
  leader: MemberId = noMember;
  role: Role = "follower";
  readonly log: RaftLog;
  readonly tracker: ProgressTracker;
  readonly reads = new ReadQueue();
  readonly outbox: Outbox = { messages: [], afterAppend: [], readStates: [] };
  readonly timer: Timer = { electionElapsed: 0, electionTimeout: 0 };
  readonly leadership: Leadership = {
    transferee: noMember,
    isTransfereeAsked: false,
    isReplaceable: false,
    pendingConfIndex: 0,
    uncommittedBytes: 0,
  };
  readonly early: EarlyCommit = {
    announceable: 0,
    announced: 0,
    announcedTo: new Map(),
    isTermDurable: false,
  };

  constructor(readonly config: RaftConfig) {
    this.log = new RaftLog(config.log, config.committedBytesMax, config.shares);
    this.tracker = new ProgressTracker({
      messagesMax: config.inflightMessagesMax,
      unreceivedBytesMax: config.unreceivedBytesMax,
      shares: config.shares,
    });
  }

  get id(): MemberId {
    return this.config.id;
  }

  get hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.committed };
  }

  /** No member has committed an entry above this index in this term or before. Valid at a leader that has committed an entry of its term. */
  get commitBound(): Index {
    return Math.max(this.log.committed, this.early.announced);
  }

  /** See `RaftConfig.mayCommit`. An announceable entry is never held back, because a follower may commit it. */
  readonly mayCommit = (entry: Entry): boolean =>
    entry.index <= this.early.announceable || (this.config.mayCommit?.(entry) ?? true);

  get softState(): SoftState {
    return { leader: this.leader, role: this.role };
  }

  /** Queues a message. Votes and acknowledgements wait until the state that they confirm is durable. */
  send(message: Message): void {
    switch (message.type) {
      case "MsgAppResp":
        // A rejection confirms nothing. If it waited for a stalled disk, one lost message would stop this member.
        if (message.reject && this.config.shares.unsyncedBytesMax > 0) this.outbox.messages.push(message);
        else this.outbox.afterAppend.push(message);
        return;
      case "MsgVoteResp":
      case "MsgPreVoteResp":
        this.outbox.afterAppend.push(message);
        return;
      default:
        assert(message.to !== this.id, "a member does not send this message to itself");
        this.outbox.messages.push(message);
    }
  }

  /** Logs a line. `text` is called only when a trace function is configured. */
  trace(text: () => string): void {
    this.config.trace?.(`${this.id.toString(16)} ${text()}`);
  }
}
