import { limits } from "../../base/limits.js";
import type { Countdown, Lease } from "./lease.js";

/** One item of etcdserverpb.LeaseCheckpointRequest. */
export interface LeaseCheckpoint {
  readonly id: bigint;
  /** 0: the full time. */
  readonly remainingSeconds: number;
}

/**
 * A lease that was never renewed may never be, so its checkpoints begin early. For one that is kept alive they begin a
 * little after the third of its time, at which clients renew.
 */
export function firstCheckpointMs({ lease, wasRenewed }: Countdown): number {
  if (!wasRenewed) return checkpointEveryMs(lease);
  const renewedMs = Math.ceil((lease.ttlSeconds * 1_000) / 3) + renewalLateMsMax;
  const partMs = lease.ttlSeconds * keptAliveCheckpointMsPerSecond;
  return Math.min(limits.leaseCheckpointMsMax, Math.max(renewedMs, partMs));
}

/** True if a client keeps the lease alive, and its next keep-alive is not overdue. That one would have to take a checkpoint back. */
export function isRenewedInTime(countdown: Countdown, nowMs: number): boolean {
  return countdown.wasRenewed && !countdown.hasCheckpoint && nowMs < countdown.checkpointMs;
}

export function checkpointEveryMs(lease: Lease): number {
  const partMs = lease.ttlSeconds * checkpointMsPerSecond;
  return Math.max(limits.leaseCheckpointMsMin, Math.min(limits.leaseCheckpointMsMax, partMs));
}

/** True if the next leader would grant more time than is left. Never while a checkpoint is being taken back. */
export function isWorthCheckpoint(countdown: Countdown, nowMs: number): boolean {
  const { lease, freshMs, clearing, deadlineMs } = countdown;
  if (freshMs > 0 || clearing !== undefined || deadlineMs <= nowMs) return false;
  const known = lease.remainingSeconds > 0 ? lease.remainingSeconds : lease.ttlSeconds;
  return leftSeconds(countdown, nowMs) < known;
}

/** Rounded up, so that the next leader does not end the lease early. */
export function leftSeconds({ deadlineMs }: Countdown, nowMs: number): number {
  return Math.ceil((deadlineMs - nowMs) / 1_000);
}

/** A fifth of the time to live. */
const checkpointMsPerSecond = 200;
/** Two fifths: above the third at which clients renew. */
const keptAliveCheckpointMsPerSecond = 400;
/** clientv3 looks for due keep-alives every 500 ms. It counts from the last response, which adds a round trip of up to a second. */
const renewalLateMsMax = 1_500;
