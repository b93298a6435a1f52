/** If these fail, a member waits for ever for the stalled disk of a distant leader, or that leader risks an election for nothing. */

import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { silentLogger } from "../../../src/base/logger.js";
import { healthFigures } from "../../../src/core/health/detector.js";
import { HealthMonitor } from "../../../src/member/health/health-monitor.js";
import { network } from "../../core/raft/network.js";
import { testLoop } from "../../support/fakes/test-loop.js";
import { testMemory } from "../../support/fakes/test-memory.js";
import { idleOutput } from "../fakes.js";

/** Leads three members that are 600 ms apart. Its write to the log has begun at time 0, and does not end. */
async function stalledLeader(degradedMitigation = true, otherDeps: object = {}) {
  const cluster = network(3);
  cluster.elect(1);
  const raft = cluster.node(1);
  const seen = { transfers: 0 };
  let nowMs = 0;
  let tick = (_nowMs: number): void => {};
  let hear = (_from: bigint): void => {};
  const applied = raft.state.log.committed;
  const vitals = { syncMs: 1, diskMs: 0, cpuWaitMs: 0, applied, hasLeader: true, wasDegraded: false };
  const nothing = (): void => {};
  const deps = {
    memory: testMemory,
    loop: testLoop(),
    core: { raft, applied, state: { records: { pendingBytes: 0 } } },
    driver: {
      onTick: (listener: typeof tick) => (tick = listener),
      onHeartbeat: (listener: typeof hear) => (hear = listener),
      on: nothing,
      stayAwake: nothing,
      guard: (work: () => void) => work(),
    },
    peers: { about: () => ({ isActive: true, roundTripMs: 600 }), ask: async () => vitals },
    output: idleOutput,
    backlog: { writing: [{ startedMs: 0 }] },
    requests: { overload: { hasWaits: false }, longestWaitMs: () => 0 },
    intake: { isPaused: false },
    health: { update: nothing },
    cluster: { handOver: async () => seen.transfers++ },
    logger: silentLogger,
    ...otherDeps,
  };
  const options = { memberId: 1n, heartbeatMs: 100, electionTicks: 10, degradedMitigation };
  const monitor = new HealthMonitor(options as never, deps as never);
  const step = async (): Promise<void> => {
    for (const id of [2n, 3n]) hear(id);
    nowMs += 100;
    tick(nowMs);
    await nextTurn();
  };
  for (let steps = 0; steps < 2 * healthFigures.diskTransferSteps; steps++) await step();
  return { monitor, raft, step, seen };
}

test("a distant leader with a stalled disk leaves when a member needs a snapshot", async () => {
  const { raft, step, seen } = await stalledLeader();
  expect(seen.transfers).toBe(0);
  raft.state.tracker.progress.get(3n)!.becomeSnapshot(1);
  await step();
  expect(seen.transfers).toBe(1);
});

test.each([
  [true, 1],
  [false, 0],
])(
  "with the mitigation %s, it makes %i transfers for other work that needs its disk",
  async (isOn, count) => {
    const { monitor, seen } = await stalledLeader(isOn);
    expect(seen.transfers).toBe(0);
    await monitor.leaveStalledDisk();
    expect(seen.transfers).toBe(count);
  },
);

test.each([
  [false, 1],
  [true, 0],
])("with an overloaded event loop (%s), writes of 200 ms cause %i transfers", async (isOverloaded, count) => {
  const syncsMs = { min: () => 200 };
  const vitals = { syncMs: 1, diskMs: 0, cpuWaitMs: 0, applied: 0, hasLeader: true, wasDegraded: false };
  const { seen } = await stalledLeader(true, {
    loop: { isOverloaded },
    peers: { about: () => ({ isActive: true, roundTripMs: 1 }), ask: async () => vitals },
    output: { syncsMs },
    backlog: { writing: [] },
  });
  expect(seen.transfers).toBe(count);
});
