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
 * A revision that no cluster has given to a write: the floor, which grows with the wall clock faster than a cluster writes. So it is also
 * above a timeline that nobody knows of, such as that of another restore. A margin on top would break that for the next one.
 *
 * Only a store that was ahead of the floor, as with a wrong clock, gets one: what it can have written since `known`, or else in an hour.
 */
export function firstUnusedRevision({ revision, ageMs }: LastKnownRevision, nowMs: EpochMs): Revision {
  if (revision + 1 < floorAt(nowMs - (ageMs ?? 0))) return floorAt(nowMs);
  const seconds = ageMs === undefined ? peakSeconds : 1 + Math.ceil(ageMs / 1_000);
  return Math.max(revision + Math.min(writesIn(seconds, peakSeconds), lostMax), floorAt(nowMs));
}

/**
 * A Raft term that no cluster has reached. A restored or forced cluster has the id of the old one, and so has a standby with the
 * same flags. Patroni takes a lower term under one id for a stale member.
 */
export function firstUnusedTerm(nowMs: EpochMs): Term {
  return Math.floor((nowMs - floorFromMs) / termMs);
}

function floorAt(timeMs: EpochMs): Revision {
  const writes = writesIn((timeMs - floorFromMs) / 1_000, (floorSlowsMs - floorFromMs) / 1_000);
  return Math.min(Math.round(writes), floorMax);
}

function writesIn(seconds: number, atPeakSeconds: number): number {
  const atPeak = Math.min(seconds, atPeakSeconds);
  return atPeak * peakPerSecond + (seconds - atPeak) * sustainedPerSecond;
}
