/**
 * Decides how much one member may have on its way through the log. The bound follows the delay of its writes above the delay without a queue,
 * as in TCP Vegas. So a distant or slow cluster keeps its throughput, and a saturated one keeps a short queue.
 *
 * - Two rounds in a row above the target halve the window. That empties the queue, and so shows the best delay again.
 * - Otherwise the window is what was in use, times target / delay, and at most twice that. Without use, it falls back to its first size.
 *
 * Example: the best delay is 4 ms, so the target is 54 ms. A round of 100 writes at 36 ms gives a window of 150. Two at 81 ms give one of 50.
 */
import { assert } from "../../base/assert.js";
import { admissionFigures as figures } from "./figures.js";

interface Window {
  /** Writes start while less than this is in flight. */
  readonly cost: number;
  /** The delay without a queue. It is infinite before the first round. */
  readonly bestMs: number;
  /** The shortest delay so far. Unlike `bestMs`, it has none of the time that a thin link needs for large writes. */
  readonly leastMs: number;
  /** The delay of the last round. */
  readonly lastMs: number;
  /** The shorter delay of the last two rounds. One pause of a process does not raise it. */
  readonly delayMs: number;
  /** The time for a sync that `cost` allows for. */
  readonly diskMs: number;
}

/** The writes of about one round trip. */
interface Round {
  /** Their mean time from the start to the outcome. */
  readonly delayMs: number;
  /** The most that this member had in flight. */
  readonly peakCost: number;
  readonly meanCost: number;
  /** The entries of all members that were applied while one of them was in flight, on average. */
  readonly clusterWrites: number;
  readonly voterCount: number;
  /** The time that the disks of a quorum take for a sync. No queue adds to it. */
  readonly diskMs: number;
}

export function firstWindow(): Window {
  return {
    cost: burstCostOf(figures.queueMs),
    bestMs: Infinity,
    leastMs: Infinity,
    lastMs: 0,
    delayMs: 0,
    diskMs: 0,
  };
}

export function nextWindow(window: Window, round: Round): Window {
  const delayMs = Math.min(window.lastMs, round.delayMs);
  const leastMs = Math.min(window.leastMs, round.delayMs);
  // Only a quiet cluster shows a longer best delay. Under load, each member would take the queue of the others for distance.
  const bestMs = Math.min(round.delayMs, isQuiet(round) ? Math.max(window.bestMs, delayMs) : window.bestMs);
  // A write waits for the sync under way, and then for its own.
  const syncsMs = 2 * round.diskMs;
  const baseMs = Math.max(bestMs, syncsMs);
  const targetMs = baseMs + Math.max(figures.queueMs, syncsMs, Math.min(bestMs, figures.queueMsMax));
  const usedCost = Math.min(window.cost, round.peakCost);
  const fit = targetMs / round.delayMs;
  // With distance or slow disks, doubling up to what a burst needs would take seconds.
  const readyCost = Math.max(
    Math.min(window.cost, firstWindow().cost),
    burstCostOf(Math.max(leastMs, syncsMs)),
  );

  const cost =
    delayMs > targetMs
      ? Math.max(usedCost / 2, fit * fairCostOf(round), figures.costMin)
      : Math.max(usedCost * Math.max(1, Math.min(fit, 2)), readyCost);
  assert(cost >= figures.costMin, "some writes are always admitted");
  return { cost, bestMs, leastMs, lastMs: round.delayMs, delayMs, diskMs: round.diskMs };
}

/** Allows at once for disks that have become slower. The round that would show it takes several of their syncs. */
export function windowForDisks(window: Window, diskMs: number): Window {
  if (diskMs <= window.diskMs) return window;
  return { ...window, cost: Math.max(window.cost, burstCostOf(2 * (diskMs - window.diskMs))) };
}

function burstCostOf(delayMs: number): number {
  return figures.burstCostPerMs * delayMs;
}

/** Half an equal part of what the cluster has in flight. A member keeps that part of the throughput beside others that hold back less. */
function fairCostOf({ clusterWrites, meanCost, voterCount }: Round): number {
  assert(voterCount > 0, "a cluster that applies writes has a voter");
  return (clusterWrites * meanCost) / (2 * voterCount);
}

/** True if the cluster has so little in flight that smaller windows could hardly shorten the delay. */
function isQuiet(round: Round): boolean {
  return fairCostOf(round) <= Math.max(figures.costMin, round.meanCost);
}
