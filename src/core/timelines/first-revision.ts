/**
 * Where a timeline starts after a failover: above every revision that a client may have seen at the other site.
 *
 * Revisions should keep 14 digits, because Lua (APISIX) rounds longer numbers when it prints them. The clock's floor reaches 15 in 2083.
 */
import type { EpochMs, Revision } from "../../base/brand.js";

/** The newest revision of the other cluster that this one knows of, and how long ago that was. */
export interface LastKnownRevision {
  readonly revision: Revision;
  readonly ageMs: number;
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

/**
 * A revision that no cluster has given to a write. It exceeds what the other cluster can have written since `known`, with one more second
 * for the clocks. It also grows with the wall clock, because there may be writes that nobody knows of: those after an earlier failover
 * that was abandoned, at this cluster or another.
 */
export function firstUnusedRevision({ revision, ageMs }: LastKnownRevision, nowMs: EpochMs): Revision {
  const lost = Math.min(writesIn(1 + Math.ceil(ageMs / 1_000), peakSeconds), lostMax);
  const floor = writesIn((nowMs - floorFromMs) / 1_000, (floorSlowsMs - floorFromMs) / 1_000);
  return Math.max(revision + lost, Math.min(Math.round(floor), floorMax));
}

function writesIn(seconds: number, atPeakSeconds: number): number {
  const atPeak = Math.min(seconds, atPeakSeconds);
  return atPeak * peakPerSecond + (seconds - atPeak) * sustainedPerSecond;
}
