/**
 * Where a timeline begins after a restore, a forced start or a failover: above every revision and term that clients may have seen on an
 * earlier one. The new cluster may never have heard of that one, so the wall clock decides.
 *
 * Revisions should keep 14 digits, because Lua (APISIX) rounds longer numbers when it prints them. The clock's floor reaches 15 in 2083.
 */
import type { EpochMs, Revision, Term } from "../../base/brand.js";

/** The highest revision of an earlier timeline that this cluster knows of. */
export interface LastKnownRevision {
  readonly revision: Revision;
  /** How long ago that was the newest one. Only a standby knows it. */
  readonly ageMs?: number;
}

/** No cluster writes faster: each revision is an entry of a log on disk. */
const peakPerSecond = 1_000_000;
/** No cluster averages more for longer than `peakSeconds`: 2.6 billion writes a day. */
const sustainedPerSecond = 30_000;
const peakSeconds = 3_600;
/** Ten years of writes. Only a wrong clock gives such an age. */
const lostMax = 1e13;

/** 1 January 2026: there was no failover before. */
const floorFromMs = 1_767_225_600_000;
/** 1 July 2027. Earlier releases raise the floor at the peak rate for ever; until then ours is the same, to stay above theirs. */
const floorSlowsMs = 1_814_400_000_000;
/** Half of the exact numbers (2^53) stay free, whatever the clock says. */
const floorMax = 4e15;

/** No cluster averages more than ten elections a second. */
const termMs = 100;

/**
 * A revision that no cluster has given to a write. It grows with the wall clock, faster than a cluster writes, so it is also above a timeline
 * that nobody knows of: that of an abandoned failover, or of another restore. And it exceeds what can have been written since `known`, with
 * one more second for the clocks.
 */
export function firstUnusedRevision({ revision, ageMs }: LastKnownRevision, nowMs: EpochMs): Revision {
  const elapsed = writesIn((nowMs - floorFromMs) / 1_000, (floorSlowsMs - floorFromMs) / 1_000);
  const floor = Math.min(Math.round(elapsed), floorMax);
  // A guess at the age would lead above the floor, where the next restore of an older backup would not follow. So it is only for a
  // store that is above it already, as with a wrong clock.
  if (ageMs === undefined && revision + 1 < floor) return floor;
  const seconds = ageMs === undefined ? peakSeconds : 1 + Math.ceil(ageMs / 1_000);
  return Math.max(revision + Math.min(writesIn(seconds, peakSeconds), lostMax), floor);
}

/**
 * A Raft term that no cluster has reached. A restored or forced cluster has the id of the old one, and so has a standby with the
 * same flags. Patroni takes a lower term under one id for a stale member.
 */
export function firstUnusedTerm(nowMs: EpochMs): Term {
  return Math.floor((nowMs - floorFromMs) / termMs);
}

function writesIn(seconds: number, atPeakSeconds: number): number {
  const atPeak = Math.min(seconds, atPeakSeconds);
  return atPeak * peakPerSecond + (seconds - atPeak) * sustainedPerSecond;
}
