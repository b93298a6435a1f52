/** One lease: its state from the log, which is the same on every member, and the leader's countdown. */

import type { LeaseId } from "../../base/brand.js";
import type { HeapItem } from "../../base/collections/min-heap.js";
import { field, messageReader } from "../../base/protobuf/message-reader.js";
import { ProtoReader, ProtoWriter } from "../../base/protobuf/protowire.js";

const idField = 1;
const ttlField = 2;
const remainingField = 3;

export class Lease {
  /** Seconds left at the last checkpoint in the log; 0: no checkpoint since the lease was granted or renewed. */
  remainingSeconds = 0;
  /** The leader's, once it has applied all entries of earlier terms. One of an earlier leadership is void. */
  countdown: Countdown | undefined;
  /** Its keys lie in the key index (`KeyRing` in mvcc/contract.ts). */
  keyCount = 0;
  firstKey = 0;

  constructor(
    readonly id: LeaseId,
    readonly ttlSeconds: number,
  ) {}
}

/** leasepb.Lease */
export function encodeLease(lease: Lease): Uint8Array {
  const writer = new ProtoWriter(32);
  writer.bigField(idField, lease.id);
  writer.int64Field(ttlField, lease.ttlSeconds);
  writer.int64Field(remainingField, lease.remainingSeconds);
  return writer.finish();
}

const readLease = messageReader<Pick<Lease, "id" | "ttlSeconds" | "remainingSeconds">>({
  id: field.int64Big(idField),
  ttlSeconds: field.int64(ttlField),
  remainingSeconds: field.int64(remainingField),
});

/** Throws ProtoError. */
export function decodeLease(bytes: Uint8Array): Lease {
  const { id, ttlSeconds, remainingSeconds } = readLease(new ProtoReader(bytes));
  const lease = new Lease(id, ttlSeconds);
  lease.remainingSeconds = remainingSeconds;
  return lease;
}

interface ElectionTiming {
  readonly electionTicks: number;
  readonly heartbeatMs: number;
}

/** The lowest time to live: one and a half election timeouts, in whole ticks, rounded up to seconds. */
export function leaseTtlSecondsMin({ electionTicks, heartbeatMs }: ElectionTiming): number {
  return Math.ceil((Math.floor((3 * electionTicks) / 2) * heartbeatMs) / 1_000);
}

/** Names a keep-alive that waits for an answer. */
export type RenewalTicket = number;

/**
 * What only the leader knows of a lease: its deadline, and the keep-alives that wait. It is never stored or sent.
 *
 * There may be millions of them. Times are whole milliseconds and never infinite, so V8 stores them in the object itself
 * and not in a separate one of 16 bytes each. The fields that a keep-alive reads stand together at the front.
 */
export class Countdown implements HeapItem {
  /** Time to live that starts to count at the next tick; 0 while it counts already. */
  freshMs = 0;
  /** When the lease runs out. Like `checkpointMs`, it is valid only while `freshMs` is 0. */
  deadlineMs = 0;
  /** A client keeps the lease alive, so its first checkpoint comes later (see checkpoints.ts). */
  wasRenewed = false;
  /** Checkpoints that were proposed and are not applied yet. */
  checkpointsOut = 0;
  /** When it is looked at next: at its deadline, or for a checkpoint. */
  rank = 0;
  queuePosition = -1;
  /** When the next checkpoint is due. */
  checkpointMs = 0;
  /** The end of the lease is in the log, or about to be written. */
  isEnding = false;
  /** Keep-alives that came after the deadline. They wait until the lease has ended. */
  late: RenewalTicket[] | undefined;
  /** Keep-alives that wait until the log has taken a checkpoint back. */
  clearing: RenewalTicket[] | undefined;

  constructor(
    readonly lease: Lease,
    /** Counts how often this member became leader (see LeaseCountdowns). */
    readonly era: number,
  ) {}

  /** False once the lease has ended or got another countdown; lists may still hold this one. */
  get isCurrent(): boolean {
    return this.lease.countdown === this;
  }

  /** True if the log has, or will have, less than the full time. */
  get hasCheckpoint(): boolean {
    return this.lease.remainingSeconds !== 0 || this.checkpointsOut !== 0;
  }

  hasRunOut(nowMs: number): boolean {
    return this.freshMs === 0 && this.deadlineMs <= nowMs;
  }
}
