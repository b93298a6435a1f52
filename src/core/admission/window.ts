/**
 * Decides how much one member may have on its way through the log: as much as the cluster serves of its writes within a target delay. The
 * target is above the delay without a queue. So a distant or slow cluster keeps its throughput, and a saturated one keeps a short queue.
 *
 * Example: the best delay is 4 ms, so the target is 104 ms. A write that starts as one of 60 takes 26 ms, so the window is 240 writes. If it
 * takes 208 ms, the window is 30. The old window does not count, so one fast write undoes what a pause has done.
 */
import { assert } from "../../base/assert.js";
import { admissionFigures as figures } from "./figures.js";

export interface Window {
  /** Writes start while less than this is in flight. */
  readonly cost: number;
  /** The delay without a queue. It is infinite before the first sample. */
  readonly bestMs: number;
  /** The shortest delay under this leader. Unlike `bestMs`, it has none of the time that a thin link needs for large writes. */
  readonly leastMs: number;
}

/** What one write has met. */
export interface Sample {
  /** From its start to its outcome. */
  readonly delayMs: number;
  /** What this member had in flight when it started. */
  readonly ownCost: number;
  readonly ownWrites: number;
  /** The entries of all members that were applied while it was in flight. */
  readonly clusterWrites: number;
  readonly voterCount: number;
  /** The time that the disks of a quorum take for a sync. No queue adds to it. */
  readonly diskMs: number;
}

export function firstWindow(): Window {
  return { cost: figures.costMin, bestMs: Infinity, leastMs: Infinity };
}

export function nextWindow(window: Window, sample: Sample): Window {
  const { ownCost, ownWrites, clusterWrites, voterCount, diskMs } = sample;
  assert(ownWrites > 0 && voterCount > 0, "a write that was applied was in flight, and had a voter");
  const delayMs = Math.max(1, sample.delayMs);
  const meanCost = ownCost / ownWrites;
  // Half an equal part of what the cluster has in flight. A member keeps that part of the throughput beside others that hold back less.
  const fairCost = (clusterWrites * meanCost) / (2 * voterCount);
  // Only a cluster with smallest windows can show a longer best delay. Under load, each member would take the queue of the others for distance.
  const isQuiet = fairCost <= Math.max(figures.costMin, meanCost);
  const bestMs = isQuiet ? delayMs : Math.min(window.bestMs, delayMs);
  const leastMs = Math.min(window.leastMs, delayMs);
  // The time for distance and disks. A write waits for the sync under way, and then for its own.
  const latencyMs = Math.max(leastMs, 2 * diskMs);
  // Latency may double. Any other delay may grow by half, because its cause can be a full link.
  const baseMs = Math.max(bestMs, latencyMs);
  const targetMs = baseMs + Math.max(figures.queueMs, latencyMs, baseMs / 2);
  const servedCost = (Math.max(ownCost, fairCost) * targetMs) / delayMs;
  // Where latency is long, growing from the smallest window would take seconds.
  const burstCost = delayMs <= targetMs ? figures.burstCostPerMs * latencyMs : 0;
  return { cost: Math.max(servedCost, burstCost, figures.costMin), bestMs, leastMs };
}
