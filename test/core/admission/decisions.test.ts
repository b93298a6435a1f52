/** If these fail, overload refuses calls that would have been served, or fills the log with calls that nobody waits for. */
import { expect, test } from "vitest";
import { RecentDelay } from "../../../src/core/admission/recent-delay.js";
import { verdictOf } from "../../../src/core/admission/verdict.js";
import { firstWindow, nextWindow } from "../../../src/core/admission/window.js";

const first = { sinceMs: 1_700, marginMs: 0, untilMs: 3_700 };
const lasting = { sinceMs: -5_000, marginMs: 712.5, untilMs: 9_000 };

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

test("calls count as slow after five slow round trips, but not after a cold start or a few pauses", () => {
  const delay = new RecentDelay();
  for (let trip = 0; trip < 5; trip++) {
    expect(delay.ms).toBe(0);
    for (let call = 0; call < 8; call++) delay.note(4_000 * trip, 4_000 * (trip + 1));
  }
  expect(delay.ms).toBe(4_000);
  delay.note(20_000, 20_010);
  expect(delay.ms).toBe(10);
});

const writeCost = 4_096;

// Costs are in small writes. The shortest delay was 10 ms.
test.for([
  // name, best, delay, time of a sync, own writes, those of the cluster, new window, new best
  ["grows up to the target", 10, 55, 1, 300, 900, 600, 10],
  ["shrinks to the target", 10, 220, 1, 300, 900, 150, 10],
  ["is open again after one fast write", 10, 10, 1, 16, 48, 176, 10],
  ["keeps a share beside a member without a window", 10, 1_100, 1, 20, 6_000, 100, 10],
  ["never closes", 10, 6_000, 1, 20, 600, 16, 10],
  ["learns a longer delay in a quiet cluster, and then grows by half", 10, 400, 1, 16, 48, 24, 400],
  ["learns a shorter one at any load", 200, 100, 1, 300, 900, 600, 100],
  ["doubles if the disks explain the delay", 10, 400, 200, 1_000, 1_000, 2_000, 10],
  ["is at once as large as slow disks need", 10, 400, 200, 100, 300, 500, 10],
  ["shrinks if slow disks have a queue", 10, 1_600, 200, 100, 300, 50, 10],
] as const)("the window %s", ([, bestMs, delayMs, diskMs, ownWrites, clusterWrites, writes, newBestMs]) => {
  const window = { cost: 16 * writeCost, bestMs, leastMs: 10 };
  const sample = { delayMs, ownCost: ownWrites * writeCost, ownWrites, clusterWrites, voterCount: 3, diskMs };
  expect(nextWindow(window, sample)).toMatchObject({ cost: writes * writeCost, bestMs: newBestMs });
});

test("the window of a distant cluster is ready for a burst after one write", () => {
  const sample = {
    delayMs: 200,
    ownCost: writeCost,
    ownWrites: 1,
    clusterWrites: 1,
    voterCount: 3,
    diskMs: 1,
  };
  expect(nextWindow(firstWindow(), sample).cost).toBe(250 * writeCost);
});
