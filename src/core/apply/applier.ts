/**
 * Applies one committed entry to the state in memory, and returns its answer. Synchronous and deterministic: members that
 * apply the same entries hold the same state, and give the same answers and errors.
 *
 * An entry that takes long, or needs values from the disk, is applied in steps. Its effects show after the last one, all together. Meanwhile other requests
 * read the state before it, and no other entry is applied.
 *
 * Absent here: time, randomness, I/O, and the callers that wait for answers.
 */

import { assert } from "../../base/assert.js";
import { finish, type Steps, type Wait, waitIn } from "../../base/async/steps.js";
import type { Index, LeaseId, RequestId } from "../../base/brand.js";
import { StoreError, storeError } from "../../base/etcd/errors.js";
import { limits } from "../../base/limits.js";
import { ProtoError } from "../../base/protobuf/protowire.js";
import { AlarmRequest, AlarmRequest_AlarmAction, AlarmType } from "../../gen/etcdserver.js";
import {
  ClusterMemberAttrSetRequest,
  ClusterVersionSetRequest,
  DowngradeInfoSetRequest,
} from "../../gen/membership.js";
import { UsageLimit } from "../../gen/quorate.js";
import { checkAdmin } from "../auth/access.js";
import type { AuthStore } from "../auth/auth-store.js";
import type { Identity } from "../auth/caller.js";
import type { LeaseTable } from "../lease/lease-table.js";
import { decodeEtcdSince } from "../membership/member-record.js";
import type { Membership } from "../membership/membership.js";
import { isTxnAdding } from "../mvcc/checks.js";
import {
  decodeCompactionRequest,
  decodeDeleteRangeRequest,
  decodePutRequest,
  decodeTxnRequest,
} from "../mvcc/codec.js";
import {
  type DeleteRangeRequest,
  type PutRequest,
  type TxnRequest,
  withoutPrevKv,
} from "../mvcc/requests.js";
import type { PutResult } from "../mvcc/results.js";
import type { MvccStore } from "../mvcc/store.js";
import type { TxnPlan } from "../mvcc/txn-plan.js";
import type { Replication } from "../timelines/contract.js";
import type { AlarmKind, AlarmRecord, Alarms } from "./alarms.js";
import type { AppliedFlags } from "./applied-flags.js";
import { applyAuthRequest } from "./auth-requests.js";
import type { KeyAccess } from "./key-access.js";
import { decodeLeaseCheckpoints, decodeLeaseGrant, decodeLeaseId } from "./lease-requests.js";
import { mayTakeLong } from "./long-requests.js";
import { ownRequest } from "./own-requests.js";
import { decodeRaftRequest, type RaftRequest, RequestField } from "./raft-request.js";
import type { ApplyResult } from "./result.js";
import { dropsRanges, withoutRanges } from "./txn-ranges.js";
import type { UsageLimits } from "./usage-limits.js";

export interface AppliedRequest {
  /** 0 where no caller waits. */
  readonly id: RequestId;
  /** One of RequestField, or the number of a newer version's request; 0 for a change of the configuration. */
  readonly field: number;
  /** An error is an answer too: the entry counts as applied, with the same error on every member. */
  readonly outcome: ApplyResult | StoreError;
}

/** Measures how long entries take; the applier has no clock. */
export interface ApplyObserver {
  /** A series of entries begins now. */
  begin(): void;
  /** The next entry of the series is applied. */
  applied(request: AppliedRequest): void;
}

export interface ApplierDeps {
  readonly store: MvccStore;
  readonly membership: Membership;
  readonly alarms: Alarms;
  readonly leases: LeaseTable;
  readonly auth: AuthStore;
  readonly access: KeyAccess;
  readonly usage: UsageLimits;
  readonly replication: Replication;
}

/** True if a client waits at this member for the answer to the request. Otherwise no pairs are read for it, as in etcd. */
export type HasWaitingClient = (id: RequestId) => boolean;

/** What the request of an entry leads to. */
type Outcome = ApplyResult | Steps<ApplyResult>;

export class LongEntry {
  /** True if only the step is left that makes the effects visible. */
  isComplete = false;
  /** What the next step needs. Without it, that step blocks on the disk. */
  waitsFor: Wait | undefined;
  private refusal: StoreError | undefined;

  constructor(
    private readonly request: Pick<AppliedRequest, "id" | "field">,
    private readonly steps: Steps<ApplyResult>,
  ) {}

  /** Runs the next step, but not the one that makes the effects visible. */
  prepare(): void {
    if (this.isComplete) return;
    const step = outcomeOf(() => this.steps.next());
    if (step instanceof StoreError) {
      this.refusal = step;
      this.isComplete = true;
      return;
    }
    assert(step.done !== true, "a transaction says when it is complete");
    this.isComplete = step.value === "complete";
    this.waitsFor = waitIn(step.value);
  }

  /** Runs the next step. Returns the answer after the last one. */
  step(): AppliedRequest | undefined {
    this.prepare();
    if (!this.isComplete) return undefined;
    const { id, field } = this.request;
    const outcome = this.refusal ?? finish(this.steps);
    return { id, field, outcome };
  }
}

export class Applier {
  constructor(
    private readonly options: Pick<AppliedFlags, "leaseTtlSecondsMin" | "hashPassword">,
    private readonly deps: ApplierDeps,
  ) {}

  /**
   * Applies the data of a normal entry, or returns a LongEntry if it is not complete after its first step. Empty data, a new leader's first
   * entry, changes nothing.
   */
  begin(data: Uint8Array, index: Index, awaited: HasWaitingClient): AppliedRequest | LongEntry | undefined {
    if (data.length === 0) return undefined;
    let request: RaftRequest;
    try {
      request = decodeRaftRequest(data);
    } catch (error) {
      // No member can read this entry, so it changes nothing anywhere. To stop here would stop the whole cluster.
      if (error instanceof ProtoError) return undefined;
      throw error;
    }
    const { id, field } = request;
    this.deps.membership.raiseFeatureVersion(ownRequest(field)?.featureVersion ?? 0);
    const outcome = outcomeOf(() => {
      this.deps.replication.checkWritable(field, request.body);
      return this.dispatch(request, index, awaited);
    });
    if (outcome instanceof StoreError || "kind" in outcome) return { id, field, outcome };
    const long = new LongEntry({ id, field }, outcome);
    return long.step() ?? long;
  }

  /**
   * Returns an entry that is not committed yet, so that its steps can run. Its effects may be seen only when it is committed.
   * Undefined for requests that never take long.
   */
  prepare(data: Uint8Array, index: Index, awaited: HasWaitingClient): LongEntry | undefined {
    // A cluster that was demoted refuses it.
    if (!mayTakeLong(data) || this.deps.replication.isReadOnly) return undefined;
    const request = decodeRaftRequest(data);
    const outcome = outcomeOf(() => this.dispatch(request, index, awaited));
    if (outcome instanceof StoreError) return undefined;
    assert(!("kind" in outcome), "nothing is changed before the first step");
    return new LongEntry({ id: request.id, field: request.field }, outcome);
  }

  private dispatch(entry: RaftRequest, index: Index, awaited: HasWaitingClient): Outcome {
    const { body, identity, isFromEtcd } = entry;
    // The compiler then knows which request has no case here. One of a later release is refused at the end.
    const field = entry.field as RequestField;
    switch (field) {
      case RequestField.Put: {
        const request = decodePutRequest(body);
        this.refuseWhileAlarmed(true);
        this.deps.access.checkPut(identity, request);
        this.deps.usage.checkPut(identity, request);
        return this.put(request);
      }
      case RequestField.DeleteRange: {
        const request = decodeDeleteRangeRequest(body);
        this.refuseWhileAlarmed(false);
        this.deps.access.checkDeleteRange(identity, request);
        return this.deleteRange(awaited(entry.id) ? request : withoutPrevKv(request));
      }
      case RequestField.Txn: {
        const logged = decodeTxnRequest(body);
        const request = dropsRanges(this.deps.membership) ? withoutRanges(logged) : logged;
        this.refuseWhileAlarmed(isTxnAdding(request));
        this.deps.access.checkTxn(identity, request);
        return this.txn(identity, request, awaited(entry.id));
      }
      case RequestField.Compaction: {
        this.refuseWhileAlarmed(false);
        this.deps.store.compact(decodeCompactionRequest(body).revision);
        return { kind: "compaction", revision: this.deps.store.revision };
      }
      case RequestField.LeaseGrant:
        return this.grantLease(body);
      case RequestField.LeaseRevoke:
        return this.revokeLease(identity, decodeLeaseId(body));
      case RequestField.LeaseCheckpoint:
        for (const { id, remainingSeconds } of decodeLeaseCheckpoints(body))
          this.deps.leases.checkpoint(id, remainingSeconds);
        return { kind: "done" };
      case RequestField.Alarm:
        return { kind: "alarm", alarms: this.applyAlarm(AlarmRequest.decode(body)) };
      case RequestField.ClusterMemberAttrSet: {
        const request = ClusterMemberAttrSetRequest.decode(body);
        const attributes = request.memberAttributes;
        if (attributes !== undefined) {
          const { name, clientUrls } = attributes;
          // A leader of ours says the same of an etcd member that can not say it yet.
          const etcdSince = isFromEtcd || decodeEtcdSince(body) > 0 ? index : 0;
          const { membership, leases } = this.deps;
          const hadEtcd = membership.hasEtcd;
          membership.setAttributes(request.memberID, { name, clientUrls, etcdSince });
          if (membership.hasEtcd && !hadEtcd) {
            leases.forgetCheckpoints();
            this.deps.store.recordBareRevision();
          }
        }
        return { kind: "done" };
      }
      case RequestField.ClusterVersionSet:
        this.deps.membership.setClusterVersion(ClusterVersionSetRequest.decode(body).ver);
        return { kind: "done" };
      case RequestField.DowngradeInfoSet: {
        const { enabled, ver } = DowngradeInfoSetRequest.decode(body);
        this.deps.membership.setDowngradeTarget(enabled ? ver : undefined);
        return { kind: "done" };
      }
      case RequestField.Lifecycle:
        return { kind: "selfManaged", change: this.deps.membership.applySelfManaged(body) };
      case RequestField.V2:
      case RequestField.DowngradeVersionTest:
        return { kind: "done" };
      case RequestField.Standby:
      case RequestField.Place:
      case RequestField.Site: {
        const outcome = this.deps.replication.apply(field, body);
        return "request" in outcome ? this.dispatch(outcome.request, outcome.index, awaited) : outcome;
      }
      // No member proposes it.
      case RequestField.Range:
        throw storeError("NotCapable");
      case RequestField.UsageLimitSet:
        checkAdmin(this.deps.auth, identity);
        this.deps.usage.set(UsageLimit.decode(body));
        return { kind: "done" };
      default: {
        // etcd names a token after the entry before, and a cluster without etcd members after this one.
        const tokenIndex = this.deps.membership.hasEtcd ? index - 1 : index;
        const result = applyAuthRequest(this.deps.auth, {
          ...entry,
          field,
          ...this.options,
          index,
          tokenIndex,
        });
        if (result === undefined) throw storeError("NotCapable");
        // A role can have thousands of permissions, which each change sorts and stores. So it is a step by itself.
        this.deps.store.counts.keysTouched += limits.applyStepKeys;
        return result;
      }
    }
  }

  private put(request: PutRequest): Outcome {
    const steps = this.deps.store.putAfterFetch(request);
    return steps === undefined ? { kind: "put", put: this.deps.store.put(request) } : putResult(steps);
  }

  private *deleteRange(request: DeleteRangeRequest): Steps<ApplyResult> {
    return { kind: "deleteRange", deleteRange: yield* this.deps.store.deleteRangeInSteps(request) };
  }

  private *txn(identity: Identity, request: TxnRequest, isAwaited: boolean): Steps<ApplyResult> {
    const { store, usage, membership } = this.deps;
    const check = (plan: TxnPlan): void => usage.checkTxn(identity, plan);
    return { kind: "txn", txn: yield* store.txnInSteps(request, check, isAwaited, membership.hasEtcd) };
  }

  private grantLease(body: Uint8Array): ApplyResult {
    this.refuseWhileAlarmed(true);
    const { id, ttlSeconds } = decodeLeaseGrant(body);
    const { leases, membership } = this.deps;
    const secondsMin = membership.hasEtcd ? this.options.leaseTtlSecondsMin : 0;
    const lease = leases.grant(id, Math.max(ttlSeconds, secondsMin));
    return { kind: "leaseGrant", id: lease.id, ttlSeconds: lease.ttlSeconds };
  }

  /** Deletes the lease and all its keys, in one revision. */
  private *revokeLease(identity: Identity, id: LeaseId): Steps<ApplyResult> {
    const { leases, store } = this.deps;
    const lease = leases.find(id);
    try {
      this.refuseWhileAlarmed(false);
    } catch (error) {
      if (lease !== undefined) leases.countdowns.revokeFailed(lease);
      throw error;
    }
    this.deps.access.checkLeaseWrite(identity, id);
    if (lease === undefined) throw storeError("LeaseNotFound");
    const keys = yield* store.keysOf(id).sorted();
    const revision = yield* store.deleteKeysInSteps(keys);
    leases.remove(lease);
    return { kind: "leaseRevoke", id, keys, revision };
  }

  /** The alarm CORRUPT forbids every change, NOSPACE every addition. */
  private refuseWhileAlarmed(adds: boolean): void {
    if (this.deps.alarms.isActive("CORRUPT")) throw storeError("Corrupt");
    if (adds && this.deps.alarms.isActive("NOSPACE")) throw storeError("NoSpace");
  }

  private applyAlarm(request: AlarmRequest): readonly AlarmRecord[] {
    const { alarms } = this.deps;
    const kind = alarmKind(request.alarm);
    if (request.action === AlarmRequest_AlarmAction.GET) return alarms.list(kind);
    if (kind === undefined) return [];
    const record: AlarmRecord = { memberId: request.memberID, alarm: kind };
    if (request.action === AlarmRequest_AlarmAction.ACTIVATE) {
      alarms.activate(record);
      return [record];
    }
    return alarms.deactivate(record) ? [record] : [];
  }
}

function* putResult(steps: Steps<PutResult>): Steps<ApplyResult> {
  return { kind: "put", put: yield* steps };
}

function alarmKind(type: AlarmType): AlarmKind | undefined {
  if (type === AlarmType.NOSPACE) return "NOSPACE";
  return type === AlarmType.CORRUPT ? "CORRUPT" : undefined;
}

/** Runs a part of an entry. What it throws as the answer of the entry is returned. */
function outcomeOf<Result>(run: () => Result): Result | StoreError {
  try {
    return run();
  } catch (error) {
    if (error instanceof StoreError) return error;
    if (error instanceof ProtoError) {
      return new StoreError({
        code: "Other",
        status: "InvalidArgument",
        text: `etcdserver: ${error.message}`,
      });
    }
    throw error;
  }
}
