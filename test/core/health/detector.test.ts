/** If these fail, clients keep going to a member that cannot serve, or a cluster elects leaders and redirects clients for nothing. */
import { describe, expect, test } from "vitest";
import { servesDespite } from "../../../src/core/health/degradation.js";
import { HealthDetector, healthFigures, type Symptoms } from "../../../src/core/health/detector.js";
import type { ProbedPeer, Vitals } from "../../../src/core/health/vitals.js";

const { enterSteps, exitSteps, diskTransferSteps, silentSteps, probationSteps } = healthFigures;

const follower: Symptoms = {
  isLeader: false,
  isVoter: true,
  leader: 3n,
  hasContact: true,
  syncMs: 1,
  writeAgeMs: 0,
  isNearBound: false,
  cpuWaitMs: 0,
  isPaused: false,
  waitSteps: 0,
  applied: 100,
};
const leader: Symptoms = { ...follower, isLeader: true, leader: 1n };

function peer(id: bigint, vitals: Partial<Vitals> = {}): ProbedPeer {
  const healthy = { syncMs: 1, diskMs: 0, cpuWaitMs: 0, applied: 100, hasLeader: true, wasDegraded: false };
  return {
    id,
    silentSteps: 0,
    delaySteps: 0,
    isDistant: false,
    isCallable: true,
    vitals: { ...healthy, degradation: undefined, ...vitals },
  };
}
const silent = (id: bigint): ProbedPeer => ({ ...peer(id), silentSteps });
const healthy = [peer(2n), peer(3n)];

function after(
  steps: number,
  own: Symptoms,
  peers: readonly ProbedPeer[],
  detector = new HealthDetector(),
): HealthDetector {
  for (let step = 0; step < steps; step++) detector.step(own, peers);
  return detector;
}

test("a member without a symptom probes nobody", () => {
  expect(new HealthDetector().wantsProbes(follower)).toBe(false);
});

describe.each([
  ["slowDisk", { syncMs: 100 }, { syncMs: 100 }],
  ["stalledDisk", { writeAgeMs: 5_000 }, { syncMs: 5_000 }],
  ["starved", { cpuWaitMs: 70 }, { cpuWaitMs: 70 }],
] as const)("%s", (degradation, symptom, vitals) => {
  test("is reported if the others are clearly better off, and ends after a calm time", () => {
    const detector = after(enterSteps - 1, { ...follower, ...symptom }, healthy);
    expect(detector.degradation).toBeUndefined();
    expect(after(1, { ...follower, ...symptom }, healthy, detector)).toMatchObject({
      degradation,
      healthyPeers: [3n, 2n],
    });
    expect(after(exitSteps - 1, follower, healthy, detector).degradation).toBe(degradation);
    expect(after(1, follower, healthy, detector)).toMatchObject({
      degradation: undefined,
      healthyPeers: [],
      wasDegraded: true,
    });
    expect(after(probationSteps, follower, [], detector).wasDegraded).toBe(false);
  });

  test("that is over moves nothing", () => {
    const detector = after(100, { ...follower, ...symptom }, healthy);
    expect(after(1, leader, healthy, detector)).toMatchObject({ degradation, successors: [] });
  });

  test("leaves the calls where they are", () => {
    expect(servesDespite(degradation)).toBe(true);
  });

  test("at all members degrades nobody and moves nothing", () => {
    const detector = after(100, { ...leader, ...symptom }, [peer(2n, vitals), peer(3n, vitals)]);
    expect(detector).toMatchObject({ degradation: undefined, successors: [] });
  });

  test("moves leadership, but not to a member that was degraded a moment ago", () => {
    const peers = [peer(2n, { wasDegraded: true }), peer(3n)];
    expect(after(diskTransferSteps, { ...leader, ...symptom }, peers).successors).toEqual([3n]);
  });
});

test("an overloaded member blames its disk only for a stall", () => {
  const overloaded = { ...leader, isOverloaded: true };
  expect(after(50, { ...overloaded, syncMs: 100 }, healthy).degradation).toBeUndefined();
  expect(after(50, { ...overloaded, writeAgeMs: 5_000 }, healthy).degradation).toBe("stalledDisk");
});

test("a disk that stalls for a second every three seconds is reported once, and causes no election", () => {
  const detector = new HealthDetector();
  for (let step = 0; step < 600; step++) {
    detector.step({ ...leader, writeAgeMs: step % 30 < 10 ? 50 + 100 * (step % 30) : 0 }, healthy);
    expect(detector.successors).toEqual([]);
    if (step >= 10) expect(detector.degradation).toBe("slowDisk");
  }
});

test("a leader with a stalled disk stays if the election would need its vote", () => {
  const detector = after(100, { ...leader, writeAgeMs: 5_000 }, [peer(2n), silent(3n)]);
  expect(detector).toMatchObject({ degradation: "stalledDisk", successors: [] });
});

test("a distant leader with a stalled disk risks no election until its clients would wait", () => {
  const peers = [peer(2n), { ...peer(3n), isDistant: true }];
  const stalled = { ...leader, writeAgeMs: 5_000 };
  const detector = after(100, stalled, peers);
  expect(detector).toMatchObject({ degradation: "stalledDisk", successors: [] });
  expect(after(enterSteps, { ...stalled, isNearBound: true }, peers, detector).successors).toEqual([2n, 3n]);
});

describe("a member is cut off", () => {
  const alone = { ...follower, hasContact: false };

  test("if it reaches no quorum", () => {
    expect(after(1, alone, [silent(2n), silent(3n)])).toMatchObject({
      degradation: "cutOff",
      healthyPeers: [],
    });
    expect(after(1, { ...leader, hasContact: false }, [silent(2n), silent(3n)]).degradation).toBe("cutOff");
  });

  test("if only its link to the leader is down; it can forward then", () => {
    expect(after(silentSteps, alone, [peer(2n), silent(3n)])).toMatchObject({
      degradation: "cutOff",
      healthyPeers: [2n],
    });
  });

  test("if it hears the leader and nothing gets back", () => {
    expect(after(1, follower, [silent(2n), silent(3n)]).degradation).toBe("cutOff");
  });

  test("only when answers are overdue for their round trip", () => {
    const distant = (steps: number) =>
      healthy.map((each) => ({ ...each, delaySteps: 8, silentSteps: steps }));
    expect(after(100, follower, distant(silentSteps + 7)).degradation).toBeUndefined();
    expect(after(1, follower, distant(silentSteps + 8)).degradation).toBe("cutOff");
  });

  test("not while the vitals of distant members still tell of the last leader", () => {
    const distant = healthy.map((each) => ({ ...each, delaySteps: 8 }));
    expect(after(silentSteps + 7, alone, distant).degradation).toBeUndefined();
    expect(after(silentSteps + 8, alone, distant).degradation).toBe("cutOff");
  });

  test("not in an election", () => {
    const peers = [peer(2n, { hasLeader: false }), silent(3n)];
    expect(after(100, { ...alone, leader: 0n }, peers).degradation).toBeUndefined();
  });

  test("not because a firewall lets only the leader open connections", () => {
    const peers = [peer(2n), { ...silent(3n), isCallable: false }];
    expect(after(100, follower, peers).degradation).toBeUndefined();
  });

  test("not among members that answer without vitals, as etcd does", () => {
    const peers = [{ ...peer(2n), vitals: undefined }, silent(3n)];
    expect(after(100, alone, peers).degradation).toBeUndefined();
  });
});

describe("a member lags", () => {
  test("if it stays behind the others, not if it follows them closely", () => {
    const [stuck, close] = [new HealthDetector(), new HealthDetector()];
    for (let applied = 200; applied < 1_200; applied += 100) {
      const peers = [peer(2n, { applied }), peer(3n, { applied })];
      stuck.step(follower, peers);
      close.step({ ...follower, applied: applied - 150 }, peers);
    }
    expect([stuck.degradation, close.degradation]).toEqual(["lagging", undefined]);
  });

  test("later at a distance, where a new leader needs round trips to bring it up to date", () => {
    const ahead = [2n, 3n].map((id) => ({ ...peer(id, { applied: 200 }), delaySteps: 8 }));
    expect(after(healthFigures.lagSteps + 8, follower, ahead).degradation).toBeUndefined();
    expect(after(healthFigures.lagSteps + 10, follower, ahead).degradation).toBe("lagging");
  });

  test("before its memory for unsynced entries runs out", () => {
    expect(after(2, { ...follower, writeAgeMs: 500, isNearBound: true }, healthy).degradation).toBe(
      "lagging",
    );
  });
});

test("a member that has paused replication probes the others, although no request waits", () => {
  const wants = (isPaused: boolean): boolean => new HealthDetector().wantsProbes({ ...follower, isPaused });
  expect([false, true].map(wants)).toEqual([false, true]);
});
