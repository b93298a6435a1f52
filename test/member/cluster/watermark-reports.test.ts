/** If these fail, the others do not notice an old volume, an idle cluster keeps writing, or a power failure raises a false alarm. */
import { expect, test } from "vitest";
import { limits } from "../../../src/base/limits.js";
import { keepsItsEntries, saveWatermarks } from "../../../src/member/cluster/watermark-reports.js";

const intervalMs = limits.watermarkSaveMs;

test.each([
  [{ fsync: true, isLearner: false }, true],
  [{ fsync: false, isLearner: false }, false],
  [{ fsync: true, isLearner: true }, false],
])("a member with %o reports its watermark: %o", ({ fsync, isLearner }, expected) => {
  const core = { raft: { state: { tracker: { progress: new Map([[1n, { isLearner }]]) } } } };
  expect(keepsItsEntries({ memberId: 1n, fsync }, core as never)).toBe(expected);
});

test("a watermark is on its peer's disk within the manual's 10 s", () => {
  expect(limits.peerProbeMs + intervalMs).toBeLessThan(10_000);
});

test("the first watermark after a pause is saved at once, and those that follow share one write in each interval", () => {
  const savedMs: number[] = [];
  let tick = (_nowMs: number): void => {};
  let nowMs = 0;
  const isReceiving = (): boolean => nowMs >= 500 && nowMs <= 500 + 2 * intervalMs;
  saveWatermarks({
    driver: { onTick: (listener: typeof tick) => (tick = listener) },
    knownPeers: { saveWatermarks: () => isReceiving() && savedMs.push(nowMs) > 0 },
  } as never);
  for (; nowMs < 5 * intervalMs; nowMs += 100) tick(nowMs);
  expect(savedMs).toEqual([500, 500 + intervalMs, 500 + 2 * intervalMs]);
});
