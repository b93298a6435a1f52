/**
 * Decides how much one member may have on its way through the log. The bound follows the delay of its writes above the best that the cluster
 * has shown, as in TCP Vegas. So a distant or slow cluster keeps its throughput, and a saturated one keeps a short queue.
 *
 * Example: the best delay is 4 ms, so the target is 54 ms. After a round at 27 ms the window doubles. After two at 81 ms it is halved.
 *
 * The best delay rises only while the whole cluster has little in flight. Otherwise each member would take the queue of the others for
 * distance, and all would raise their targets in turn.
 */
import { assert } from "../../base/assert.js";
import { admissionFigures } from "./figures.js";

export interface Window {
  /** Writes start while less than this is in flight. */
  readonly cost: number;
  /** Undefined before the first round. */
  readonly bestMs: number | undefined;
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
  /** The part of the round in which this member had nothing to do. */
  readonly idlePart: number;
}

const { costMin, queueMs, burstCostPerMs, burstCostMin, idleDelays, urgentCostMin } = admissionFigures;
/** The part of a longer delay that the best one takes on in each round. */
const learningRate = 1 / 4;

export const firstWindow: Window = {
  cost: burstCostMin,
  bestMs: undefined,
  lastMs: 0,
  delayMs: 0,
};

export function nextWindow(window: Window, round: Round): Window {
  assert(round.voterCount > 0, "a cluster that applies writes has a voter");
  const delayMs = Math.min(window.lastMs, round.delayMs);
  const usedCost = Math.min(window.cost, round.peakCost);
  const fairWrites = round.clusterWrites / (2 * round.voterCount);
  const fairCost = fairWrites * round.meanCost;
  // From 0 for a member that is at least half busy, to 1. Every member applies every write, so an idle one waits for disks or the network.
  const slack = Math.max(0, 2 * round.idlePart - 1);
  const isClusterQuiet = fairCost <= Math.max(costMin, slack * urgentCostMin) || fairWrites <= 1;

  let bestMs = window.bestMs ?? round.delayMs;
  if (round.delayMs < bestMs) bestMs = (bestMs + round.delayMs) / 2;
  else if (isClusterQuiet) bestMs += Math.max(0, delayMs - bestMs) * learningRate;
  // Slow disks count at once, and only while they are slow: a best delay that rose under load would not fall again.
  const baseMs = Math.max(bestMs, round.diskMs);
  const targetMs = baseMs + Math.max(queueMs, baseMs / 2, 2 * round.diskMs, slack * idleDelays * baseMs);

  let { cost } = window;
  // Half empties the queue, which shows whether the best delay is lower than thought. A member keeps half an equal part of the cluster's
  // throughput, also beside others that hold back less.
  if (delayMs > targetMs) cost = Math.max(costMin, usedCost / 2, (fairCost * targetMs) / round.delayMs);
  else if (2 * usedCost < cost) cost = Math.max(2 * usedCost, burstCostMin, burstCostPerMs * bestMs);
  else if (round.delayMs < targetMs) {
    // With slow disks a round takes so long that calls would miss their deadlines before the window has grown.
    const syncCost = (burstCostPerMs * round.diskMs) / round.voterCount;
    cost = Math.max(cost, syncCost, usedCost * Math.min(targetMs / round.delayMs, 2));
  }
  assert(cost >= costMin, "some writes are always admitted");
  return { cost, bestMs, lastMs: round.delayMs, delayMs };
}
