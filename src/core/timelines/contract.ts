/** All that the applier and a member know of replication. Roles, sites and switchovers are the business of extensions/standby. */

import type { Steps } from "../../base/async/steps.js";
import type { Index } from "../../base/brand.js";
import type { StandbyTakeHead } from "../../gen/quorate.js";
import type { RaftRequest } from "../apply/raft-request.js";
import type { ApplyResult } from "../apply/result.js";
import type { ReplicationRecord, SavedWrites } from "./record.js";
import type { Timeline } from "./timelines.js";

/** A request of the primary that is to be applied now, and its index in the log there. */
export interface ReplicatedRequest {
  readonly request: RaftRequest;
  readonly index: Index;
}

/** The store that is to replace this one in a full resync: one that the members have received, or an empty one. */
export type Replacement = { readonly id: string; readonly head: StandbyTakeHead } | "empty";

export interface Replication {
  /** Each change of the role or the timelines replaces this object. */
  readonly record: ReplicationRecord;
  /** True if the writes belong to another cluster. That one also expires leases, compacts and raises alarms. */
  readonly isReadOnly: boolean;
  /** True while the revisions of an incremental resync come. If a member of release 0.7 leads, deleted users go only at its end. */
  readonly isResyncing: boolean;
  /** True while no lease may expire, although this cluster has the writes. */
  readonly holdsLeases: boolean;
  /** The store's timelines, oldest first; none until the first one is named. */
  readonly timelines: readonly Timeline[];
  /**
   * True while this member knows that the stored role is current. After a start or a long time without a leader, another site may have been
   * promoted without its knowledge (extensions/standby/verification.ts).
   */
  isSettled: boolean;
  /** Set until another store has replaced this one (member/store/switch-store.ts). The next entries wait meanwhile. */
  replacement: Replacement | undefined;
  /** The id of the last store that replaced another one. */
  readonly switchedTo: string;

  /** Call it before each request is applied. Errors: FailedPrecondition for a request that would change a read-only store. */
  checkWritable(field: number, body: Uint8Array): void;
  /** Applies an entry about the role or the timelines. Errors: FailedPrecondition for a switchover that has ended. */
  apply(field: number, body: Uint8Array): ApplyResult | Steps<ApplyResult> | ReplicatedRequest;
  /** The record for the store that replaces this one. */
  recordAfter(replacement: Replacement, divergedWrites: SavedWrites | undefined): Uint8Array;
}
