/** Options of a `RaftNode`. They do not change after the start. */
import { assert } from "../../base/assert.js";
import type { Index, MemberId, Term } from "../../base/brand.js";
import type { Random } from "../../base/prng.js";
import type { MemoryLog } from "./log-store.js";
import { isLocalTarget } from "./message.js";
import type { Entry } from "./types.js";

export interface RaftConfig {
  readonly id: MemberId;
  /**
   * Minimum election timeout. A member starts an election after it has heard from no leader for a random time between
   * this many ticks and twice as many. A leader sends heartbeats at each tick.
   */
  readonly electionTicks: number;
  /** Must already contain the recovered state. */
  readonly log: MemoryLog;
  /** Index of the last entry that the store has applied. 0 or the snapshot's index if it applied none after that. */
  readonly applied: Index;
  /** Before raising its term, a member asks the voters whether it could win an election. Raft thesis, section 9.6. */
  readonly preVote: boolean;
  /**
   * A leader that hears from no quorum for an election timeout steps down. Other members ignore vote requests for
   * `electionTicks` after a message from the leader (the leader's lease).
   */
  readonly checkQuorum: boolean;
  /** A leader that was removed or became a learner steps down immediately. */
  readonly stepDownOnRemoval: boolean;
  /** Bytes of entries in one append message. Infinity: no limit. 0: one entry per message. */
  readonly appendMessageBytesMax: number;
  /** Bytes of committed entries that are handed out but not yet applied. */
  readonly committedBytesMax: number;
  readonly shares: RaftShares;
  /** Append messages in flight to one member. */
  readonly inflightMessagesMax: number;
  /** Bytes of those among them that the member is not known to have received. Default: no limit, as in etcd-raft. */
  readonly unreceivedBytesMax?: number;
  /**
   * Only the leader of the follower's term appends a forwarded proposal. So its entry, if there is one, has this term, and
   * stands before every committed entry of a later term. In etcd-raft, any later leader may append it.
   */
  readonly bindForwardedProposals: boolean;
  /**
   * A follower does not answer an append message that only raises its commit index. In etcd-raft it does, which makes two
   * answers to each write.
   */
  readonly quietNotices: boolean;
  /** Among three voters, a follower commits what it and the leader have on disk (early-commit.ts). etcd-raft has no such rule. */
  readonly earlyCommit: boolean;
  /**
   * Called at a leader for each entry that a quorum has. After false, the entry and those after it are not committed until
   * `commitHeld`. Meanwhile the members can prepare it (`RaftLog.decided`), and reads do not wait for it.
   */
  readonly mayCommit?: ((entry: Entry) => boolean) | undefined;
  /** The lowest term in which this member campaigns. Raft needs only that terms rise, not that they rise by one. */
  readonly termMin?: (() => Term) | undefined;
  /** The data of a new leader's first entry, which stands before all proposals of its term. Undefined: none, as in etcd-raft. */
  readonly openingData?: (() => Uint8Array | undefined) | undefined;
  readonly random: Random;
  /** Receives a log line for each role change, election, configuration change and snapshot; not for normal traffic. */
  readonly trace?: ((text: string) => void) | undefined;
}

/** Bounds on memory. They may change between two events. */
export interface RaftShares {
  /**
   * While the entries that this member's disk lacks take at most this much memory, it applies what is committed without waiting for
   * its disk, and asks the leader for more. 0: it always waits, as etcd-raft does.
   */
  readonly unsyncedBytesMax: number;
  /** Payload bytes of a leader's uncommitted entries. Proposals beyond this limit are dropped. */
  readonly uncommittedBytesMax: number;
  /** Payload bytes in flight to one member; at least `appendMessageBytesMax`. */
  readonly inflightBytesMax: number;
}

/** Asserts that the options fit together. The owner has already checked the user's flags. */
export function checkConfig(config: RaftConfig): void {
  assert(config.id !== 0n && !isLocalTarget(config.id), "the id is a valid member id");
  assert(config.electionTicks > 1, "the election timeout is longer than the heartbeat interval");
  assert(config.inflightMessagesMax > 0, "at least one message may be in flight");
  assert(config.committedBytesMax > 0, "the limit on committed bytes is positive");
  assert(
    config.shares.inflightBytesMax >= config.appendMessageBytesMax,
    "the window has room for at least one message",
  );
}
