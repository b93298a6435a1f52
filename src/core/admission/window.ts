/**
 * Decides how much one member may have on its way through the log. The bound follows the delay of its writes above the delay without a queue,
 * as in TCP Vegas. So a distant or slow cluster keeps its throughput, and a saturated one keeps a short queue.
 *
 * Example: the best delay is 4 ms, so the target is 54 ms. After a round at 27 ms the window doubles. After two at 81 ms it is halved.
 */
import { assert } from "../../base/assert.js";
import { admissionFigures as figures } from "./figures.js";

export interface Window {
  /** Writes start while less than this is in flight. */
  readonly cost: number;
  /** The delay without a queue. It is infinite before the first round. */
  readonly bestMs: number;
  /** The shortest delay under this leader. Unlike `bestMs`, it has none of the time that a thin link needs for large writes. */
  readonly leastMs: number;
  /** The delay of the last round. */
  readonly lastMs: number;
  /** The shorter delay of the last two rounds. One pause of a process does not raise it. */
  readonly delayMs: number;
}

/** The writes of about one round trip. */
export interface Round {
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
    cost: figures.burstCostPerMs * figures.queueMs,
    bestMs: Infinity,
    leastMs: Infinity,
    lastMs: 0,
    delayMs: 0,
  };
}

export function nextWindow(window: Window, round: Round): Window {
  const delayMs = Math.min(window.lastMs, round.delayMs);
  // Under load, each member would take the queue of the others for distance, and all would raise their targets in turn.
  const bestMs = Math.min(round.delayMs, isQuiet(round) ? Math.max(window.bestMs, delayMs) : window.bestMs);
  // A write waits for the sync under way, and then for its own.
  const syncsMs = 2 * round.diskMs;
  const leastMs = Math.min(window.leastMs, round.delayMs);
  const targetMs = targetOf(Math.max(bestMs, syncsMs));
  const burstCost = figures.burstCostPerMs * targetOf(Math.max(leastMs, syncsMs));
  const usedCost = Math.min(window.cost, round.peakCost);
  const fit = targetMs / round.delayMs;

  let cost: number;
  // Too slow: half empties the queue, which shows the best delay again.
  if (delayMs > targetMs) cost = Math.max(usedCost / 2, fit * fairCostOf(round), figures.costMin);
  // Hardly in use: it is ready for a burst.
  else if (2 * usedCost < window.cost) cost = Math.max(2 * usedCost, burstCost);
  // In use: it grows towards the target. With slow disks, rounds are too long to wait for that.
  else cost = Math.max(window.cost, usedCost * Math.min(fit, 2), figures.burstCostPerMs * syncsMs);
  assert(cost >= figures.costMin, "some writes are always admitted");
  return { cost, bestMs, leastMs, lastMs: round.delayMs, delayMs };
}

function targetOf(baseMs: number): number {
  return baseMs + Math.max(figures.queueMs, baseMs);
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
