/** Leases at a distance and under a backlog. If this fails, live clients lose their leases, or a lease ends before its promised time. */
import { describe, expect, test } from "vitest";
import { limits } from "../../../src/base/limits.js";
import { encodeLeaseId } from "../../../src/core/apply/lease-requests.js";
import { RequestField } from "../../../src/core/apply/raft-request.js";
import type { PeerState } from "../../../src/core/ports/peer-transport.js";
import { LeaseTiming } from "../../../src/member/leases/lease-timing.js";
import { rpcCodecs } from "../../../src/net/peer/rpc-codecs.js";
import { CoreCluster, electionTimeoutMs, renewalTimeoutMs, tickMs } from "../../core/lease/core-cluster.js";
import { defaultTimers, fakeDriver, type Parts } from "../fakes.js";

const distant = { roundTripMs: 300, leaseExtensionMs: electionTimeoutMs };

/** Member 1 leads, and lease 7 has 5 s. */
function start(about: (id: bigint) => Partial<PeerState> = () => ({})) {
  const cluster = new CoreCluster(3, { leaseCheckpoints: false });
  const leader = cluster.members[0]!;
  const driver = fakeDriver();
  const waitsMs = [0, 0, 0];
  const timings: LeaseTiming[] = cluster.members.map(({ id, core }, at) => {
    const ask = async (to: bigint, _rpc: string, delayMs: number) =>
      timings[Number(to) - 1]!.hearBacklog(delayMs);
    const peers = { about, ask };
    const clock = { monotonicMs: () => cluster.nowMs };
    const deps = { core, driver, peers, clock, loop: { handshakes: { backlogMs: () => waitsMs[at] } } };
    core.leases.window.noteClock(cluster.nowMs, 0);
    return new LeaseTiming({ ...defaultTimers, memberId: id, renewalTimeoutMs }, deps as unknown as Parts);
  });
  const pass = (ms: number): void => {
    for (let passedMs = 0; passedMs < ms; passedMs += tickMs) {
      driver.passTick(cluster.nowMs + tickMs);
      cluster.pass(tickMs);
    }
  };
  const lifeMs = (id: bigint): number => {
    const sinceMs = cluster.nowMs;
    while (leader.leases.exists(id) && cluster.nowMs - sinceMs < 2 * limits.leaseExpiryDelayMsMax)
      pass(tickMs);
    return cluster.nowMs - sinceMs;
  };
  cluster.elect(leader);
  cluster.grant(7n, 5);
  pass(tickMs);
  return { cluster, leader, waitsMs, pass, lifeMs };
}

describe("the renewal window", () => {
  test.each([
    ["distant members", () => distant, 700],
    ["near members", () => ({ ...distant, roundTripMs: 5 }), 0],
    ["a near quorum", (id: bigint) => (id === 3n ? distant : { ...distant, roundTripMs: 5 }), 0],
    [
      "a shorter election timeout",
      (id: bigint) => (id === 3n ? { ...distant, leaseExtensionMs: 500 } : distant),
      300,
    ],
    ["a member that states no extension", (id: bigint) => (id === 3n ? { roundTripMs: 300 } : distant), 0],
  ])("with %s", (_name, about, expectedMs) => {
    const { cluster, leader, pass } = start(about);
    leader.cutOff = true;
    let renewsMs = 0;
    for (pass(tickMs); leader.core.renewAtOnce(7n, cluster.nowMs, 0) === 5; pass(tickMs)) renewsMs += tickMs;
    expect(renewsMs).toBe(expectedMs);
  });

  test("serves a keep-alive that waits, but never answers that a lease is gone", () => {
    const { cluster, leader } = start(() => distant);
    leader.cutOff = true;
    expect(leader.core.renewAtOnce(8n, cluster.nowMs, 0)).toBe("undecided");
    expect([cluster.renew(8n), cluster.renew(7n)]).toEqual([undefined, 5]);
  });

  test("closes when the host was suspended", () => {
    const { cluster, leader } = start(() => distant);
    expect(leader.core.renewAtOnce(7n, cluster.nowMs + 1, 60_000)).toBe("undecided");
  });

  test("closes for a revocation that a follower may have applied", () => {
    const { cluster, leader } = start(() => distant);
    leader.cutOff = true;
    cluster.submit(leader, RequestField.LeaseRevoke, encodeLeaseId(7n));
    cluster.settle();
    expect(cluster.renew(7n)).toBeUndefined();
  });

  test("is covered by the next leader, also after a renewal there", () => {
    const { cluster, leader, lifeMs } = start(() => distant);
    leader.core.step({ type: "transferLeadership", target: 2n });
    cluster.settle();
    expect(cluster.renew(7n)).toBe(5);
    cluster.pass(tickMs);
    expect(cluster.renew(7n)).toBe(5);
    expect(lifeMs(7n)).toBeGreaterThanOrEqual(5_000 + electionTimeoutMs);
  });
});

describe.each([
  ["the leader", 0],
  ["a follower", 1],
])("a queue of handshakes at %s", (_name, at) => {
  test("lets a client renew late, and leaves no delay behind", () => {
    const { cluster, waitsMs, pass, lifeMs } = start();
    waitsMs[at] = 2 * electionTimeoutMs;
    pass(10_000);
    waitsMs[at] = 0;
    pass(2_000);
    expect(cluster.renew(7n)).toBe(5);
    pass(10_000);
    cluster.grant(8n, 2);
    expect(lifeMs(8n)).toBe(2_000 + 2 * tickMs);
  });

  test.each([
    [electionTimeoutMs, 0],
    [2 * electionTimeoutMs, limits.leaseExpiryDelayMsMax],
  ])("that always takes %i ms delays an expiry by %i ms", (waitMs, delayMs) => {
    const { waitsMs, lifeMs } = start();
    waitsMs[at] = waitMs;
    expect(lifeMs(7n)).toBe(5_000 + tickMs + delayMs);
  });
});

test("a keep-alive that has waited in its socket during a long turn renews its lease", () => {
  const { cluster, pass } = start();
  cluster.nowMs += 6_000;
  pass(tickMs);
  expect(cluster.renew(7n)).toBe(5);
});

test("a short backlog at one member does not cut the delay that another one needs", () => {
  const { cluster, leader, lifeMs } = start();
  for (const delayMs of [3_000, 10_000, 4_000])
    leader.core.leases.delayExpiry(delayMs, cluster.nowMs + 60_000);
  expect(lifeMs(7n)).toBe(5_000 + tickMs + 10_000);
});

test("turns that are always long keep a live holder's lease, and delay a dead one's by two of them", () => {
  const { cluster, leader, pass } = start();
  const turnMs = 2_000;
  cluster.grant(8n, 5);
  const grantedMs = cluster.nowMs;
  while (cluster.nowMs - grantedMs < 5_000 + 4 * turnMs) {
    cluster.nowMs += turnMs - tickMs;
    pass(tickMs);
    expect(cluster.renew(7n)).toBe(5);
  }
  expect(leader.leases.exists(8n)).toBe(false);
});

test("the leader learns the delay that a member asks for", () => {
  const { encodeRequest, decodeRequest } = rpcCodecs.delayExpiry;
  expect(decodeRequest(encodeRequest(2_400))).toBe(2_400);
});

test("no member can ask for more than the longest delay", () => {
  const { leader, lifeMs } = start();
  leader.core.leases.delayExpiry(2 * limits.leaseExpiryDelayMsMax, Number.POSITIVE_INFINITY);
  expect(lifeMs(7n)).toBe(5_000 + tickMs + limits.leaseExpiryDelayMsMax);
});

test("a keep-alive that needs a second long turn to be forwarded renews its lease", () => {
  const { cluster, pass } = start();
  pass(4_500);
  for (let turns = 0; turns < 2; turns++) {
    cluster.nowMs += 2_000;
    pass(tickMs);
  }
  expect(cluster.renew(7n)).toBe(5);
});
