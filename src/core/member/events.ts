/**
 * The events of a member's core, and the effects that it asks for. Order is data: an effect names what must be durable
 * before a message may be sent. Nothing awaits anything.
 */

import type { Wait } from "../../base/async/steps.js";
import type { Index, MemberId, RequestId, Term } from "../../base/brand.js";
import type { AppliedRequest } from "../apply/applier.js";
import type { Renewal } from "../lease/renewal.js";
import type { RenewalAnswer } from "../lease/waiting-keep-alives.js";
import type { LogAppend, SnapshotRecord } from "../ports/durable-log.js";
import type { ConfChange, ConfChangeV2 } from "../raft/changes/conf-change.js";
import type { Message } from "../raft/message.js";
import type { Snapshot } from "../raft/types.js";
import type { Replacement } from "../timelines/contract.js";

/** Names a waiting linearizable read; the first is 1. */
export type ReadTicket = number;

export type CoreEvent =
  /** One heartbeat interval passed. `nowMs` is the time on the member's monotonic clock. */
  | { readonly type: "tick"; readonly nowMs: number }
  | { readonly type: "propose"; readonly id: RequestId; readonly data: Uint8Array }
  | { readonly type: "proposeConfChange"; readonly id: RequestId; readonly change: ConfChange | ConfChangeV2 }
  /** The callers gave up: withdraws these reads, and the requests that still wait for a leader. */
  | { readonly type: "abandon"; readonly ids: readonly RequestId[]; readonly reads: readonly ReadTicket[] }
  | { readonly type: "read"; readonly ticket: ReadTicket }
  /** A client keeps a lease alive; the answer is in `Effects.renewals`. */
  | ({ readonly type: "renewLease" } & Renewal)
  | { readonly type: "message"; readonly message: Message }
  /** An append is durable. `responses` are its messages to this member. The others were sent. */
  | { readonly type: "persisted"; readonly responses: readonly Message[] }
  /** The store is durable up to `snapshotRecord`, and the log has the snapshot record: earlier entries may leave memory. */
  | { readonly type: "logCompacted"; readonly snapshotRecord: SnapshotRecord; readonly archivedIndex: Index }
  /** The answer to `Effects.trimDue`. `archivedIndex`: as in ports/backups.ts. */
  | { readonly type: "trim"; readonly archivedIndex: Index }
  | { readonly type: "unreachable"; readonly peer: MemberId }
  | { readonly type: "snapshotSent"; readonly peer: MemberId; readonly arrived: boolean }
  /** `isForced`: the target campaigns without the entries that it lacks. */
  | { readonly type: "transferLeadership"; readonly target: MemberId; readonly isForced?: true }
  /** The leader has ended: vote for another one without waiting for the election timeout. */
  | { readonly type: "forgetLeader" }
  /** See `RaftNode.raiseTerm`. */
  | { readonly type: "raiseTerm"; readonly term: Term }
  /** Stand for election now. */
  | { readonly type: "campaign" };

/** One step of the log that must become durable. */
export interface PendingAppend {
  readonly append: LogAppend;
  /** False where only the commit index changed: losing it does no harm. */
  readonly mustSync: boolean;
  /** The snapshot that must be installed before this step is written. */
  readonly snapshot: Snapshot | undefined;
  /**
   * Messages that must wait until this append is durable. Those to this member come back as a `persisted` event. An append
   * that needs no sync only waits for the appends before it, because its messages speak of these.
   */
  readonly responses: readonly Message[];
  /** Called when this append is durable; for steps that do not come from raft, as a compaction of the log. */
  readonly durable?: () => void;
}

/**
 * Requests that were proposed together. They are bound to `term`: they are in the log with this term, or not at all
 * (raft/follower.ts).
 */
export interface ProposedRequests {
  readonly ids: readonly RequestId[];
  readonly term: Term;
}

/** A request that the member did not take. */
export interface RefusedRequest {
  readonly id: RequestId;
  readonly reason: "tooManyRequests" | "givenUp";
}

export interface Effects {
  /** The appends, in the order in which they must be written. Appends of one turn, and of turns while the disk works, share one write. */
  readonly appends: PendingAppend[];
  /** May be sent at once, in parallel with the write to the member's own disk (Raft thesis section 10.2.1). */
  readonly messages: Message[];
  /** New commit indexes, one for each member to which no other message names it. The answers to clients can leave before them. */
  readonly notices: Message[];
  /** Messages that must be sent together with a snapshot. */
  readonly snapshotMessages: Message[];
  proposed: ProposedRequests | undefined;
  readonly applied: AppliedRequest[];
  /** Set if committed entries were applied or wait for that, or if the state was replaced. The state changes in no other turn. */
  isApplying: boolean;
  /**
   * Set when the first entry of this term was applied. Requests that are bound to an earlier term and not applied yet
   * never will be: the log has no place for them any more.
   */
  termBegun: Term | undefined;
  /** Set when a snapshot replaced entries: nobody knows which of the requests under way were among them. */
  entriesSkipped: boolean;
  readonly refused: RefusedRequest[];
  /** Reads that local state may answer now. */
  readonly reads: ReadTicket[];
  /** Keep-alives that are decided. */
  renewals: readonly RenewalAnswer[];
  /** Set when the members or their URLs changed. */
  membershipChanged: boolean;
  /** Set when the leader, or this member's role, changed. */
  leaderChanged: boolean;
  /** Set when so many entries were applied that the log should be compacted. */
  logCompactionDue: boolean;
  /** Set when the entries in memory have grown so much that old ones should go before the next compaction. */
  trimDue: boolean;
  /** Set when a compaction was decided, or the state is new and may have one that is not finished. */
  compactionDue: boolean;
  /** The store that must replace the one in use. Set in each turn until it has (`MemberCore.replace`). */
  replacement: Replacement | undefined;
  /** Work is left for another turn, after other events. */
  more: boolean;
  /** The next entry waits for these values. Another turn must follow when they are there. */
  waitsFor: Wait | undefined;
}

export function noEffects(): Effects {
  return {
    appends: [],
    messages: [],
    notices: [],
    snapshotMessages: [],
    proposed: undefined,
    applied: [],
    isApplying: false,
    termBegun: undefined,
    entriesSkipped: false,
    refused: [],
    reads: [],
    renewals: [],
    membershipChanged: false,
    leaderChanged: false,
    logCompactionDue: false,
    trimDue: false,
    compactionDue: false,
    replacement: undefined,
    more: false,
    waitsFor: undefined,
  };
}

/** Adds a message to another member. Each append message names the commit index, so the last notice is enough, or none. */
export function addMessage({ messages, notices }: Effects, message: Message): void {
  const isAppend = message.type === "MsgApp";
  for (let at = 0; isAppend && at < notices.length; at++)
    if (notices[at]!.to === message.to) notices.splice(at, 1);
  (isAppend && message.isNotice === true ? notices : messages).push(message);
}
