/** If this fails, admission control takes a slow disk for a queue, or the long turns of a flood for a slow disk. */

import { expect, test } from "vitest";
import { DiskGauge } from "../../../src/member/health/gauges.js";
import { testLoop } from "../../support/fakes/test-loop.js";

test.for([
  // name, idle time, turns, handovers, the disk's part
  ["an idle member", 300, 2, 2, 300],
  ["a busy member with short turns", 0, 30, 2, 280],
  ["a busy member with long turns", 0, 2, 2, 0],
  ["a busy member that wrote and synced in one call", 0, 2, 1, 150],
  ["a member that cannot count its turns", 100, 0, 2, 100],
] as const)("a write of 300 ms at %s", ([, idleMs, turnCount, handovers, diskMs]) => {
  let loop = { idleMs: 0, turnCount: 0 };
  const gauge = new DiskGauge({
    loop: testLoop({ idleMs: () => loop.idleMs, turnCount: () => loop.turnCount }),
  });
  gauge.begin(0);
  loop = { idleMs, turnCount };
  gauge.end(300, handovers);
  expect(gauge.diskMs(300)).toBe(diskMs);
});

test.for([
  ["a little slower", 150, 100],
  ["much slower", 300, 300],
  ["faster", 1, 100],
] as const)("after writes of 100 ms, one is %s", ([, lastMs, diskMs]) => {
  let nowMs = 0;
  const gauge = new DiskGauge({ loop: testLoop({ idleMs: () => nowMs }) });
  for (const tookMs of [100, 100, 100, 100, lastMs]) {
    gauge.begin(nowMs);
    nowMs += tookMs;
    gauge.end(nowMs, 1);
  }
  expect(gauge.diskMs(nowMs)).toBe(diskMs);
});
