/**
 * The state that the log builds over one durable store: keys, leases, users, members, alarms. An installed snapshot replaces
 * it as a whole.
 */

import type { Index, Revision } from "../../base/brand.js";
import { ProtoReader, ProtoWriter } from "../../base/protobuf/protowire.js";
import type { StateRecords } from "../../base/state-records.js";
import { Alarms } from "../apply/alarms.js";
import type { AppliedFlags } from "../apply/applied-flags.js";
import { Applier } from "../apply/applier.js";
import { KeyAccess } from "../apply/key-access.js";
import { UsageLimits } from "../apply/usage-limits.js";
import type { AuthStore } from "../auth/auth-store.js";
import type { LeaseTable } from "../lease/lease-table.js";
import { Membership } from "../membership/membership.js";
import type { MvccStore } from "../mvcc/store.js";
import type { AppliedPosition } from "../ports/revision-store.js";
import { decodeConfState, encodeConfState } from "../raft/codec.js";
import { type ConfState, emptyConfState } from "../raft/types.js";
import type { Replication } from "../timelines/contract.js";
import { ReplicationState } from "../timelines/state.js";
import { commonPosition } from "../timelines/timelines.js";

export const confStateKey = "raft/confState";
export const revisionKey = "mvcc/revision";
/** The newest compaction that was decided. Its space is freed later. */
export const scheduledCompactionKey = "mvcc/scheduledCompaction";
/**
 * A compaction that has left no dead revision on disk. It comes from etcd's file or from an earlier release. Our compactions do not raise
 * it, because they leave dead revisions for later.
 */
export const finishedCompactionKey = "mvcc/finishedCompaction";

/** What the core needs of the durable store: see ports/revision-store.ts. */
export interface StateStore extends StateRecords {
  readonly durableApplied: AppliedPosition;
  readonly pendingBytes: number;
  seal(applied: AppliedPosition): void;
}

interface ReplicatedStateDeps {
  readonly records: StateStore;
  readonly mvcc: MvccStore;
  readonly leases: LeaseTable;
  readonly auth: AuthStore;
}

export class ReplicatedState {
  readonly records: StateStore;
  readonly mvcc: MvccStore;
  readonly leases: LeaseTable;
  readonly membership: Membership;
  readonly alarms: Alarms;
  readonly auth: AuthStore;
  /** Checks the permissions of requests when they arrive. The applier has its own checks. */
  readonly access: KeyAccess;
  readonly usage: UsageLimits;
  readonly replication: Replication;
  /** The same object in full, for src/replication alone. */
  readonly standby: ReplicationState;
  readonly applier: Applier;
  private configuration: ConfState;
  private configurationIndex: Index = 0;
  private lastSealed: Index;
  private sealedRevision: Revision;
  private sealedCompaction: Revision;

  constructor(
    readonly flags: AppliedFlags,
    deps: ReplicatedStateDeps,
  ) {
    const { records, mvcc, leases, auth } = deps;
    this.records = records;
    this.mvcc = mvcc;
    this.leases = leases;
    this.auth = auth;
    this.membership = new Membership({ records });
    this.alarms = new Alarms({ records });
    this.access = new KeyAccess("door", { auth, leases, store: mvcc });
    this.usage = new UsageLimits({ records, auth, store: mvcc });
    const { membership, alarms, usage } = this;
    this.standby = new ReplicationState({ records, store: mvcc, leases, auth, usage, alarms });
    this.replication = this.standby;
    const access = new KeyAccess("log", { auth, leases, store: mvcc });
    this.applier = new Applier(flags, {
      store: mvcc,
      membership,
      alarms,
      leases,
      auth,
      access,
      usage,
      replication: this.replication,
    });
    const stored = records.getState(confStateKey);
    this.configuration = stored === undefined ? emptyConfState : decodeConfState(stored);
    this.lastSealed = records.durableApplied.index;
    this.sealedRevision = mvcc.revision;
    this.sealedCompaction = mvcc.compactedRevision;
  }

  /** The last entry that the store can write. Those after it belong to a unit that has not ended. */
  get sealedIndex(): Index {
    return this.lastSealed;
  }

  /** True if a compaction was decided since the last `seal`. */
  get hasUnsealedCompaction(): boolean {
    return this.mvcc.compactedRevision !== this.sealedCompaction;
  }

  /** The Raft configuration after the last applied entry. It becomes durable together with that entry's effects. */
  get confState(): ConfState {
    return this.configuration;
  }

  /** Index of the entry that made this configuration; 0 where it was loaded at start. */
  get confStateIndex(): Index {
    return this.configurationIndex;
  }

  setConfState(confState: ConfState, index: Index): void {
    this.configuration = confState;
    this.configurationIndex = index;
    this.records.setState(confStateKey, encodeConfState(confState));
  }

  /** Continues from the state before, whose revisions may be others if the cluster has followed another one. */
  agreeWith({ mvcc, replication }: ReplicatedState): void {
    this.replication.isSettled = replication.isSettled;
    const { timelines } = replication;
    if (timelines.length === 0) return;
    const { revision } = mvcc;
    const common = commonPosition({ timelines, revision }, this.replication.timelines)?.revision ?? 1;
    if (common < revision) this.mvcc.agreesUpTo = common;
  }

  /** Ends a unit of applied entries. The unit becomes durable as a whole, with the store's revision. */
  seal(applied: AppliedPosition): void {
    const { records, mvcc } = this;
    if (mvcc.revision !== this.sealedRevision) {
      this.sealedRevision = mvcc.revision;
      records.setState(revisionKey, encodeNumber(mvcc.revision));
    }
    if (this.hasUnsealedCompaction) {
      this.sealedCompaction = mvcc.compactedRevision;
      records.setState(scheduledCompactionKey, encodeNumber(mvcc.compactedRevision));
    }
    records.seal(applied);
    this.lastSealed = applied.index;
  }
}

/** A safe integer as a record of one varint field. */
export function encodeNumber(value: number): Uint8Array {
  return new ProtoWriter(16).int64Field(1, value).finish();
}

/** Reads what `encodeNumber` wrote; returns `fallback` where there is no record. */
export function decodeNumber(bytes: Uint8Array | undefined, fallback: number): number {
  if (bytes === undefined) return fallback;
  const reader = new ProtoReader(bytes);
  if (!reader.more) return 0;
  reader.tag();
  return reader.int64();
}
