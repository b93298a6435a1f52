/** If this fails, a member is healthy while all writes time out, or unhealthy while they complete. */
import { expect, test } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { StalledWrites } from "../../../src/member/health/stalled-writes.js";
import { fakeDriver, type Parts } from "../fakes.js";

test("writes are stalled from a request timeout without an applied entry until the next one", () => {
  const state = { leader: 0n, log: { committed: 0, lastIndex: () => 2 } };
  const core = { applied: 0, raft: { state } };
  const driver = fakeDriver();
  const space = { holdsWrites: false };
  const deps = { core, space, driver, keeper: { busy: false }, logger: silentLogger } as unknown as Parts;
  const stall = new StalledWrites({ heartbeatMs: 100, requestTimeoutMs: 1_000 }, deps);
  const after = (ticks: number): string | undefined => {
    for (let count = 0; count < ticks; count++) driver.passTick();
    return stall.reason;
  };
  expect(after(20)).toBeUndefined();
  state.leader = 1n;
  expect([after(9), after(1)]).toEqual([undefined, expect.stringContaining("quorum")]);
  [core.applied, state.log.committed] = [1, 2];
  expect([after(1), after(10)]).toEqual([undefined, expect.stringContaining("store")]);
  core.applied = 2;
  expect(after(20)).toBeUndefined();
  space.holdsWrites = true;
  expect(after(10)).toContain("disk space");
});
