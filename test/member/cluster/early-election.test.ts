/** When a voter gives up a leader that seems dead. If it is too early, two members decide about leases at once. */
import "../../support/vitest/own-modules.js";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import type { MemberId } from "../../../src/base/brand.js";
import { silentLogger } from "../../../src/base/logger.js";
import { EarlyElection } from "../../../src/member/cluster/early-election.js";
import { electedCluster, tickMs } from "../../core/lease/core-cluster.js";
import { fakeDriver, type Parts } from "../fakes.js";

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

/** Member 2 follows member 1, and has just heard it. `events` gets what EarlyElection asks of its core, and when. */
function setUp(roundTripMs = 0) {
  const cluster = electedCluster(3);
  const { core, id } = cluster.members[1]!;
  const events: (readonly [type: string, atMs: number])[] = [];
  const peer = { heartbeat: (_: MemberId) => {}, gone: (_: MemberId) => {} };
  const driver = fakeDriver((event) => {
    events.push([event.type, Date.now()]);
    core.step(event);
  });
  driver.onHeartbeat = (listener) => Object.assign(peer, { heartbeat: listener });
  driver.onPeerGone = (listener) => Object.assign(peer, { gone: listener });
  const after = (delayMs: number, fire: () => void): (() => void) => {
    const timer = setTimeout(fire, delayMs);
    return () => clearTimeout(timer);
  };
  const clock = { monotonicMs: () => Date.now(), after };
  const deps = {
    core,
    driver,
    clock,
    logger: silentLogger,
    peers: { about: () => ({ roundTripMs }) },
  };
  const options = { memberId: id, heartbeatMs: tickMs, preVote: true, degradedMitigation: true };
  new EarlyElection(options, deps as unknown as Parts);
  peer.heartbeat(1n);
  return { peer, events };
}

test("EarlyElection outwaits the lease window of the leader", () => {
  const windowMs = 80;
  const { peer, events } = setUp();
  peer.gone(1n);
  // The leader's clock may be 15 % slow, and this one as much too fast.
  vi.advanceTimersByTime(Math.floor((windowMs * 1.15) / 0.85));
  expect(events).toEqual([]);
  vi.advanceTimersByTime(15);
  expect(events.map(([type]) => type)).toEqual(["forgetLeader", "campaign"]);
});

test("EarlyElection counts the wait from the last heartbeat, not from the evidence", () => {
  const { peer, events } = setUp();
  vi.advanceTimersByTime(1_000);
  peer.heartbeat(1n);
  vi.advanceTimersByTime(60);
  peer.gone(1n);
  vi.advanceTimersByTime(50);
  expect(events).toEqual([["forgetLeader", 1_110]]);
});

test("EarlyElection leaves each of the two voters two round trips for its campaign", () => {
  const { peer, events } = setUp(300);
  peer.gone(1n);
  vi.advanceTimersByTime(115 + 2 * 600);
  expect(events.map(([type]) => type)).toEqual(["forgetLeader", "campaign"]);
});

test("EarlyElection drops the evidence when the leader is heard again, and ignores that about a follower", () => {
  const { peer, events } = setUp();
  peer.gone(1n);
  vi.advanceTimersByTime(100);
  peer.heartbeat(1n);
  peer.gone(3n);
  vi.advanceTimersByTime(1_000);
  expect(events).toEqual([]);
});
