/** The interfaces that the store needs (contract.ts), implemented in memory. */

import type { LeaseId, Revision } from "../../../src/base/brand.js";
import { allocateBytes, latin1ToBytes } from "../../../src/base/bytes.js";
import type {
  KeyRing,
  LeaseBook,
  RevisionLog,
  RevisionRecord,
  RevisionSlice,
} from "../../../src/core/mvcc/contract.js";
import {
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type TxnRequest,
  wholeRange,
} from "../../../src/core/mvcc/requests.js";
import { LogInMemory } from "./log-in-memory.js";
import { StoreAtOnce } from "./store-at-once.js";

/** Returns records as a restart gets them: in one piece of memory. */
export function sliceOf(records: readonly RevisionRecord[]): RevisionSlice {
  const ends = [7];
  for (const { keyValue } of records) ends.push(ends.at(-1)! + keyValue.length);
  const bytes = new Uint8Array(ends.at(-1)! + 7).fill(0xff);
  records.forEach(({ keyValue }, position) => void bytes.set(keyValue, ends[position]!));
  return {
    count: records.length,
    bytes,
    isHead: false,
    mainAt: (position) => records[position]!.main,
    subAt: (position) => records[position]!.sub,
    isTombstone: (position) => records[position]!.tombstone,
    valueStart: (position) => ends[position]!,
    records: () => records,
  };
}

/** A revision log in a list. Its compaction drops the records that are not alive. */
export class MemoryLog extends LogInMemory implements RevisionLog {
  records: RevisionRecord[] = [];
  private readonly byRevision = new Map<string, RevisionRecord>();

  read(main: Revision, sub: number): Uint8Array {
    const record = this.byRevision.get(`${main}.${sub}`);
    if (record === undefined) throw new Error(`revision ${main}.${sub} is not in the log`);
    return record.keyValue;
  }

  allocate(sizeBytes: number): Uint8Array {
    return allocateBytes(sizeBytes);
  }

  append(main: Revision, sub: number, tombstone: boolean, keyValue: Uint8Array): void {
    const last = this.records.at(-1);
    if (last !== undefined && (main < last.main || (main === last.main && sub <= last.sub))) {
      throw new Error(`revision ${main}.${sub} after ${last.main}.${last.sub}`);
    }
    const record = { main, sub, tombstone, keyValue };
    this.records.push(record);
    this.byRevision.set(`${main}.${sub}`, record);
  }

  compact(isAlive: (record: RevisionRecord) => boolean): void {
    const kept = this.records.filter(isAlive);
    this.records = kept;
    this.byRevision.clear();
    for (const record of kept) this.byRevision.set(`${record.main}.${record.sub}`, record);
  }
}

export class MemoryLeases implements LeaseBook {
  private readonly rings = new Map<LeaseId, KeyRing>();

  grant(lease: LeaseId): void {
    this.rings.set(lease, { keyCount: 0, firstKey: 0 });
  }

  find(lease: LeaseId): KeyRing | undefined {
    return this.rings.get(lease);
  }
}

export interface Bench {
  readonly store: StoreAtOnce;
  readonly log: MemoryLog;
  readonly leases: MemoryLeases;
}

/** Returns a new store with the parts that it depends on. */
export function freshStore(deps: Partial<Omit<Bench, "store">> = {}): Bench {
  const log = deps.log ?? new MemoryLog();
  const leases = deps.leases ?? new MemoryLeases();
  return { store: new StoreAtOnce({ log, leases }), log, leases };
}

export function range(key: string, rangeEnd = "", more: Partial<RangeRequest> = {}): RangeRequest {
  return { ...wholeRange, key: latin1ToBytes(key), rangeEnd: latin1ToBytes(rangeEnd), ...more };
}

export function put(key: string, value: string, more: Partial<PutRequest> = {}): PutRequest {
  return {
    key: latin1ToBytes(key),
    value: latin1ToBytes(value),
    lease: 0n,
    prevKv: false,
    ignoreValue: false,
    ignoreLease: false,
    ...more,
  };
}

export function del(key: string, rangeEnd = "", prevKv = false): DeleteRangeRequest {
  return { key: latin1ToBytes(key), rangeEnd: latin1ToBytes(rangeEnd), prevKv };
}

export function txn(parts: Partial<TxnRequest>): TxnRequest {
  return { compares: [], success: [], failure: [], ...parts };
}
