/** The state of one member without a log: entries go in, answers come out. */

import { expect } from "vitest";
import { latin1ToBytes } from "../../../src/base/bytes.js";
import { type isStoreError, StoreError } from "../../../src/base/etcd/errors.js";
import { MetricRegistry } from "../../../src/base/etcd/metrics.js";
import { newMessage } from "../../../src/base/protobuf/new-message.js";
import { ProtoWriter } from "../../../src/base/protobuf/protowire.js";
import { Alarms } from "../../../src/core/apply/alarms.js";
import { Applier } from "../../../src/core/apply/applier.js";
import { KeyAccess } from "../../../src/core/apply/key-access.js";
import { encodeLeaseGrant, encodeLeaseId } from "../../../src/core/apply/lease-requests.js";
import { encodeRaftRequest, RequestField } from "../../../src/core/apply/raft-request.js";
import type { ApplyResult } from "../../../src/core/apply/result.js";
import { UsageLimits } from "../../../src/core/apply/usage-limits.js";
import { AuthStore } from "../../../src/core/auth/auth-store.js";
import { anonymous, type LoggedIdentity } from "../../../src/core/auth/caller.js";
import { SessionTable } from "../../../src/core/auth/sessions.js";
import { leaseMetrics } from "../../../src/core/lease/lease-metrics.js";
import { LeaseTable } from "../../../src/core/lease/lease-table.js";
import { Membership } from "../../../src/core/membership/membership.js";
import { ReplicationState } from "../../../src/core/timelines/state.js";
import {
  AlarmRequest,
  type AlarmRequest_AlarmAction,
  type AlarmType,
  DeleteRangeRequest,
  PutRequest,
} from "../../../src/gen/etcdserver.js";
import { MemoryLog, range } from "../../support/fakes/mvcc.js";
import { applyAtOnce, StoreAtOnce } from "../../support/fakes/store-at-once.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { MemoryRecords } from "../lease/core-cluster.js";

export const memberId = 0xdeadn;

export class State {
  readonly records = new MemoryRecords();
  readonly membership = new Membership({ records: this.records });
  readonly alarms = new Alarms({ records: this.records });
  readonly leases = new LeaseTable({ records: this.records, metrics: leaseMetrics(new MetricRegistry()) });
  readonly store = new StoreAtOnce({
    log: new MemoryLog(),
    leases: this.leases,
  });
  readonly sessions = new SessionTable({ ttlMs: 1_000, nowMs: 0 });
  readonly auth = new AuthStore({
    records: this.records,
    sessions: this.sessions,
    shares: testMemory.shares,
  });
  readonly access = new KeyAccess("log", this);
  readonly usage = new UsageLimits(this);
  readonly standby = new ReplicationState(this);
  readonly replication = this.standby;
  readonly applier = new Applier({ leaseTtlSecondsMin: 2, hashPassword: (text) => `hash of ${text}` }, this);
  private nextId = 1n;

  constructor() {
    this.sessions.noteCaughtUp();
  }

  apply(field: number, body: Uint8Array, identity: LoggedIdentity = anonymous): ApplyResult | StoreError {
    const id = this.nextId++;
    const applied = applyAtOnce(this.applier, encodeRaftRequest({ id, identity, field, body }), Number(id));
    expect(applied?.id).toBe(id);
    return applied!.outcome;
  }

  /** The same entry as a member of etcd writes it: the fields are in the order of their numbers. */
  applyOfEtcd(field: number, body: Uint8Array): ApplyResult | StoreError {
    const id = this.nextId++;
    const writer = new ProtoWriter(body.length + 32);
    const header = (): ProtoWriter => writer.messageField(100, (part) => part.bigField(1, id));
    if (field > 100) header();
    writer.bytesFieldAlways(field, body);
    if (field < 100) header();
    return applyAtOnce(this.applier, writer.finish(), Number(id))!.outcome;
  }

  put(key: string, lease = 0n): ApplyResult | StoreError {
    const request = newMessage(PutRequest, { key: latin1ToBytes(key), value: latin1ToBytes("v"), lease });
    return this.apply(RequestField.Put, PutRequest.encode(request).finish());
  }

  delete(key: string): ApplyResult | StoreError {
    const request = newMessage(DeleteRangeRequest, { key: latin1ToBytes(key) });
    return this.apply(RequestField.DeleteRange, DeleteRangeRequest.encode(request).finish());
  }

  grant(id: bigint, ttlSeconds: number): ApplyResult | StoreError {
    return this.apply(RequestField.LeaseGrant, encodeLeaseGrant({ id, ttlSeconds }));
  }

  revoke(id: bigint): ApplyResult | StoreError {
    return this.apply(RequestField.LeaseRevoke, encodeLeaseId(id));
  }

  alarm(action: AlarmRequest_AlarmAction, alarm: AlarmType): ApplyResult | StoreError {
    const body = AlarmRequest.encode({ action, memberID: memberId, alarm }).finish();
    return this.apply(RequestField.Alarm, body);
  }

  count(): number {
    return this.store.range(range("\0", "\0", { countOnly: true })).count;
  }
}

export function refusedWith(
  outcome: ApplyResult | StoreError,
  code: Parameters<typeof isStoreError>[1],
): void {
  expect(outcome).toBeInstanceOf(StoreError);
  expect((outcome as StoreError).detail.code).toBe(code);
}
