/** What a member's core is made of. */
import type { MemberId, RequestId } from "../../base/brand.js";
import type { ApplyObserver, HasWaitingClient } from "../apply/applier.js";
import type { MemoryLog } from "../raft/log-store.js";
import type { AppendMessage } from "../raft/message.js";
import type { RaftNode } from "../raft/node.js";
import type { LogCompactionOptions } from "./log-compaction.js";
import type { ReplicatedState } from "./replicated-state.js";

export interface CoreOptions extends LogCompactionOptions {
  /** Another number at each start, so that answers to reads of an earlier process are recognised. */
  readonly incarnation: number;
  /** Ticks after which the ReadIndex request is repeated. */
  readonly readRetryTicks: number;
  /** A new leader adds this time to every lease. */
  readonly electionTimeoutMs: number;
  /** False: the leader does not write the time left of leases into the log. */
  readonly leaseCheckpoints: boolean;
}

export interface CoreDeps {
  readonly raft: RaftNode;
  readonly log: MemoryLog;
  readonly state: ReplicatedState;
  readonly applyObserver: ApplyObserver;
  /** False while committed entries must wait (member/failpoints.ts); asked once for each page of them. */
  readonly mayApply: () => boolean;
  readonly awaited: HasWaitingClient;
  /** See `PeerTransport.carriesEntries`. Raft repeats no proposal, so none may leave while it would be dropped. */
  readonly carriesEntries: (peer: MemberId) => boolean;
  /** The part of an append for which the disk has space; undefined for none. */
  readonly admitAppend: (message: AppendMessage) => AppendMessage | undefined;
  /** Returns the requests among `ids` that are cancelled or past their deadline. Their clients may have written newer values since. */
  readonly givenUp: (ids: readonly RequestId[]) => readonly RequestId[];
}
