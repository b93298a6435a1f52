/**
 * The leases of a member: their ids, times to live, and keys. All members build the same table from the log. Only the
 * leader decides when a lease ends (`countdowns`), and that goes through the log too.
 *
 * The store of keys attaches keys to leases and detaches them (LeaseBook in mvcc/contract.ts). They are not stored here,
 * and are attached again when a member starts.
 */

import { assert } from "../../base/assert.js";
import type { LeaseId } from "../../base/brand.js";
import { LargeMap } from "../../base/collections/large-map.js";
import { storeError } from "../../base/etcd/errors.js";
import { limits } from "../../base/limits.js";
import type { StateRecords } from "../../base/state-records.js";
import { decodeLease, encodeLease, Lease } from "./lease.js";
import { LeaseCountdowns } from "./lease-countdowns.js";
import type { LeaseMetrics } from "./lease-metrics.js";

export const leasePrefix = "lease/";

interface LeaseTableDeps {
  readonly records: StateRecords;
  readonly metrics: LeaseMetrics;
}

export class LeaseTable {
  readonly countdowns: LeaseCountdowns;
  private readonly leases = new LargeMap<LeaseId, Lease>();

  constructor(private readonly deps: LeaseTableDeps) {
    this.countdowns = new LeaseCountdowns(deps.metrics);
    for (const [, bytes] of deps.records.listState(leasePrefix)) {
      const lease = decodeLease(bytes);
      this.leases.set(lease.id, lease);
    }
  }

  get count(): number {
    return this.leases.size;
  }

  all(): Iterable<Lease> {
    return this.leases.values();
  }

  find(id: LeaseId): Lease | undefined {
    return this.leases.get(id);
  }

  exists(id: LeaseId): boolean {
    return this.leases.has(id);
  }

  /** Errors: LeaseNotFound for id 0, LeaseTTLTooLarge, LeaseExist. */
  grant(id: LeaseId, ttlSeconds: number): Lease {
    if (id === 0n) throw storeError("LeaseNotFound");
    if (ttlSeconds > limits.leaseTtlSecondsMax) throw storeError("LeaseTTLTooLarge");
    if (this.leases.has(id)) throw storeError("LeaseExist");
    const lease = new Lease(id, Math.max(1, ttlSeconds));
    this.leases.set(id, lease);
    this.store(lease);
    this.countdowns.begin(lease);
    this.deps.metrics.granted.add();
    this.deps.metrics.ttlSeconds.observe(lease.ttlSeconds);
    return lease;
  }

  /** Takes over a lease of another cluster, or its newest checkpoint. */
  copy(lease: Lease): void {
    const before = this.leases.get(lease.id);
    lease.keyCount = before?.keyCount ?? 0;
    lease.firstKey = before?.firstKey ?? 0;
    this.leases.set(lease.id, lease);
    this.store(lease);
  }

  /** Removes a lease. Its keys must be deleted before. */
  remove(lease: Lease): void {
    assert(lease.keyCount === 0, "a lease outlives its keys");
    const wasKnown = this.leases.delete(lease.id);
    assert(wasKnown, "a lease is removed once");
    this.deps.records.setState(leaseRecordKey(lease.id), undefined);
    this.countdowns.end(lease);
    this.deps.metrics.revoked.add();
  }

  /** Stores the time left that the leader wrote into the log; 0: the full time. Ignores a lease that is revoked. */
  checkpoint(id: LeaseId, remainingSeconds: number): void {
    const lease = this.leases.get(id);
    if (lease === undefined) return;
    lease.remainingSeconds = Math.max(0, Math.min(remainingSeconds, lease.ttlSeconds));
    this.store(lease);
    this.countdowns.checkpointed(lease);
  }

  /** The first etcd member comes in, which would give leases with a checkpoint too little time (core/member/leader-leases.ts). */
  forgetCheckpoints(): void {
    for (const { id, remainingSeconds } of this.leases.values())
      if (remainingSeconds > 0) this.checkpoint(id, 0);
  }

  private store(lease: Lease): void {
    this.deps.records.setState(leaseRecordKey(lease.id), encodeLease(lease));
  }
}

/** Ids are signed. As unsigned numbers in hexadecimal they have one fixed length. */
export function leaseRecordKey(id: LeaseId): string {
  return `${leasePrefix}${BigInt.asUintN(64, id).toString(16).padStart(16, "0")}`;
}
