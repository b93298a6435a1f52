/** If these fail, overload refuses calls that would have been served, or fills the log with calls that nobody waits for. */

import { expect, test } from "vitest";
import { admissionFigures } from "../../../src/core/admission/figures.js";
import { verdictOf } from "../../../src/core/admission/verdict.js";
import { nextWindow, windowForDisks } from "../../../src/core/admission/window.js";

const first = { sinceMs: 1_700, marginMs: 0, throttledUntilMs: 3_700, untilMs: 3_700 };
const lasting = { sinceMs: -5_000, marginMs: 712.5, throttledUntilMs: 7_000, untilMs: 9_000 };

// Each call has arrived at 0, and takes 100 ms.
test.for([
  // name, deadline, misses, now, forecast, the new margin if it is refused
  ["just fits its deadline", 2_000, undefined, 1_899, 0, undefined],
  ["would just miss it", 2_000, undefined, 1_900, 0, 0],
  ["has no deadline", Infinity, lasting, 8_000, 0, undefined],
  ["is part of a burst, whatever the forecast", 2_000, undefined, 0, 9_000, undefined],
  ["fits, after others have missed in an election", 2_000, first, 1_899, 0, undefined],
  ["arrives after those", 2_000, first, 0, 9_000, undefined],
  ["misses 200 ms after the first one", 2_000, first, 1_900, 0, 100],
  ["is within the margin of a flood", 2_000, lasting, 1_200, 0, 712.5],
  ["arrives in a flood, behind a short queue", 2_000, lasting, 0, 400, undefined],
  ["arrives in a flood, behind a long queue", 2_000, lasting, 0, 500, 712.5],
  [
    "arrives after a throttle, whatever the forecast is",
    2_000,
    { ...lasting, throttledUntilMs: 0 },
    0,
    5_000,
    undefined,
  ],
  ["is more patient than the flood on its connection", 7_000, lasting, 0, 6_000, undefined],
  ["comes after the flood", 2_000, { ...lasting, untilMs: 1_000 }, 1_200, 0, undefined],
] as const)("a call that %s", ([, untilMs, misses, nowMs, waitMs, marginMs]) => {
  expect(verdictOf({ startedMs: 0, untilMs }, misses, { nowMs, waitMs, takesMs: 100 })).toMatchObject(
    marginMs === undefined ? { kind: "serve" } : { kind: "refuse", misses: { marginMs } },
  );
});

test("refusals cannot keep their own margin for ever", () => {
  const misses = { ...lasting, sinceMs: -31_500 };
  const verdict = verdictOf({ startedMs: 0, untilMs: 2_000 }, misses, {
    nowMs: 0,
    waitMs: 600,
    takesMs: 100,
  });
  expect(verdict).toMatchObject({ misses: { untilMs: 500 } });
});

test.for([
  ["under a throttle does not prolong it", -1_400, -1_300],
  ["after a throttle starts one of a deadline and the age of the series", -1_300, 7_000],
] as const)("the refusal of a call that has arrived %s", ([, startedMs, throttledUntilMs]) => {
  const misses = { ...lasting, throttledUntilMs: -1_300 };
  const verdict = verdictOf({ startedMs, untilMs: startedMs + 2_000 }, misses, {
    nowMs: 0,
    waitMs: 0,
    takesMs: 100,
  });
  expect(verdict).toMatchObject({ misses: { throttledUntilMs } });
});

// Costs are in small writes. The window is 300.
test.for([
  // name, best, last delay, delay, own writes, those of the cluster, new window, new best
  ["doubles far below the target", 10, 10, 10, 300, 900, 600, 10],
  ["grows up to the target", 10, 40, 40, 300, 900, 450, 10],
  ["grows in a distant cluster", 200, 200, 200, 300, 900, 600, 200],
  ["stays after one pause", 10, 10, 900, 300, 900, 300, 10],
  ["is halved by a lasting queue", 10, 100, 100, 300, 900, 150, 10],
  ["is halved by a queue above half an election timeout", 1_000, 1_600, 1_600, 300, 900, 150, 1_000],
  ["keeps a share beside a member without a window", 10, 600, 600, 20, 6_000, 100, 10],
  ["never closes", 10, 6_000, 6_000, 20, 600, 16, 10],
  ["learns a longer delay in a quiet cluster", 10, 90, 90, 16, 48, 62.5, 90],
  ["learns a shorter one at any load", 200, 400, 100, 300, 900, 600, 100],
  ["falls back to its first size while it is unused", 10, 10, 10, 1, 1, 62.5, 10],
  ["is ready for a burst in a distant cluster", 200, 200, 200, 1, 1, 250, 200],
] as const)("the window %s", ([, bestMs, lastMs, delayMs, own, clusterWrites, writes, newBestMs]) => {
  const meanCost = 4_096;
  const window = { cost: 300 * meanCost, bestMs, leastMs: bestMs, lastMs, delayMs: 0, diskMs: 1 };
  const round = {
    delayMs,
    peakCost: own * meanCost,
    meanCost,
    clusterWrites,
    voterCount: 3,
    diskMs: 1,
  };
  expect(nextWindow(window, round)).toMatchObject({ cost: writes * meanCost, bestMs: newBestMs });
});

test.for([
  // name, time of a sync, window, new window
  ["grows if the disks explain it", 200, 1_000, 2_000],
  ["is at once as large as slow disks need", 200, 16, 500],
  ["shrinks if the disks are fast", 1, 1_000, 500],
] as const)("when writes turn slow, the window %s", ([, diskMs, writes, newWrites]) => {
  const meanCost = 4_096;
  const cost = writes * meanCost;
  const round = { delayMs: 400, peakCost: cost, meanCost, clusterWrites: writes, voterCount: 1, diskMs };
  const window = { cost, bestMs: 1, leastMs: 1, lastMs: 400, delayMs: 400, diskMs: 1 };
  expect(nextWindow(window, round).cost).toBe(newWrites * meanCost);
});

test("a window that a thin link has shrunk stays small while it is hardly in use", () => {
  const meanCost = 4_096;
  const window = { cost: 20 * meanCost, bestMs: 100, leastMs: 1, lastMs: 100, delayMs: 100, diskMs: 1 };
  const round = { delayMs: 100, peakCost: meanCost, meanCost, clusterWrites: 1, voterCount: 3, diskMs: 1 };
  expect(nextWindow(window, round).cost).toBe(window.cost);
});

test("the window allows at once for disks that have become slower, but not again for those that it knows", () => {
  const halved = {
    cost: admissionFigures.costMin,
    bestMs: 1,
    leastMs: 1,
    lastMs: 900,
    delayMs: 900,
    diskMs: 100,
  };
  expect(windowForDisks(halved, 100).cost).toBe(halved.cost);
  const wider = windowForDisks(halved, 300);
  expect(wider.cost).toBe(2 * 200 * admissionFigures.burstCostPerMs);
  expect(windowForDisks(wider, 300).cost).toBe(wider.cost);
});
