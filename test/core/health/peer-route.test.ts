import { expect, test } from "vitest";
import { direct, PeerRoute, type Route } from "../../../src/core/health/peer-route.js";
import { EntryType } from "../../../src/core/raft/types.js";

const relay = 2n;
const addressed = { from: 1n, to: 3n, term: 1, context: new Uint8Array(0) };

/** A leader's route to a follower. Probes are answered within their tick, or time out with the next. */
class Leader {
  carries: (route: Route, size: "small" | "large") => boolean = () => true;
  isQueued = false;
  /** Probes take so many ticks longer. */
  delayTicks = 0;
  distanceMs = 0;
  probeCount = 0;
  goneCount = 0;
  private nowMs = 0;
  private readonly answers = new Map<() => void, number>();
  readonly route = new PeerRoute(
    { heartbeatMs: 100, electionTicks: 10 },
    {
      relays: () => [relay],
      isConnected: () => true,
      distanceMs: () => this.distanceMs,
      probe: (route, size, done) => {
        this.probeCount++;
        this.answers.set(
          () => done(this.carries(route, size) && !(this.isQueued && route === direct)),
          this.nowMs + 100 * this.delayTicks,
        );
      },
      changed: () => {},
      gone: () => this.goneCount++,
    },
  );

  /** Returns the ticks until the route changes, or `ticksMax`. */
  run(ticksMax: number): number {
    const { route } = this;
    const before = route.current;
    for (let ticks = 1; ticks < ticksMax; ticks++) {
      this.nowMs += 100;
      route.tick(this.nowMs);
      route.sent({ type: "MsgHeartbeat", ...addressed, commit: 0 });
      if (this.carries(route.current, "small")) route.received({ type: "MsgHeartbeatResp", ...addressed });
      for (const [answer, dueMs] of [...this.answers])
        if (dueMs <= this.nowMs && this.answers.delete(answer)) answer();
      if (route.current !== before) return ticks;
    }
    return ticksMax;
  }
}

test("a healthy link is never probed", () => {
  const leader = new Leader();
  expect([leader.run(100), leader.probeCount]).toEqual([100, 0]);
});

test("a busy link is not probed for a message that is in flight at each tick, but is left when it breaks", () => {
  const leader = new Leader();
  const { route } = leader;
  for (let tick = 0; tick < 10; tick++) {
    leader.run(2);
    route.sent({ type: "MsgHeartbeat", ...addressed, commit: 0 });
  }
  expect(leader.probeCount).toBe(0);
  leader.carries = (each) => each === relay;
  expect(leader.run(100)).toBe(3);
});

test("a relay takes over in three ticks, and a flapping link must work for longer each time", () => {
  const leader = new Leader();
  for (const trialTicks of [10, 20, 40]) {
    leader.carries = (route) => route === relay;
    expect(leader.run(100)).toBe(3);
    leader.carries = () => true;
    expect(leader.run(100)).toBe(trialTicks);
  }
});

test("a link that drops large packets is not used again", () => {
  const leader = new Leader();
  leader.carries = (route, size) => route === relay || size === "small";
  leader.route.broke(direct);
  expect([leader.run(100), leader.run(100), leader.route.current]).toEqual([1, 100, relay]);
  leader.route.broke(direct);
  expect(leader.route.current).toBe(relay);
});

test.each([true, false])(
  "a follower's proposal has arrived only if its own entry comes back: %s",
  (arrives) => {
    const follower = new Leader();
    const { route } = follower;
    const entryOf = (id: number) => ({ term: 1, index: id, type: EntryType.Normal, data: Uint8Array.of(id) });
    const append = (id: number) =>
      route.received({
        type: "MsgApp",
        ...addressed,
        index: 0,
        logTerm: 1,
        commit: 0,
        entries: [entryOf(id)],
      });
    // The probe queues behind the proposal that is stuck.
    follower.carries = (each) => arrives || each === relay;
    for (const id of [1, 2]) route.sent({ type: "MsgProp", ...addressed, entries: [entryOf(id)] });
    append(1);
    for (let tick = 0; tick < 3; tick++) {
      append(arrives ? 2 : 9);
      route.received({ type: "MsgHeartbeatResp", ...addressed });
      follower.run(2);
    }
    expect([route.current, follower.probeCount > 0]).toEqual(arrives ? [direct, false] : [relay, true]);
  },
);

const entry = (index: number, bytes: number) => ({
  term: 1,
  index,
  type: EntryType.Normal,
  data: new Uint8Array(bytes).fill(index),
});
const appendOf = (index: number, bytes: number) =>
  ({
    type: "MsgApp",
    ...addressed,
    index: 0,
    logTerm: 1,
    commit: 0,
    entries: [entry(index, bytes)],
  }) as const;
const acknowledgementOf = (index: number) =>
  ({ type: "MsgAppResp", ...addressed, index, reject: false, rejectHint: 0, logTerm: 0 }) as const;

/** Heartbeats pass, but probes of the direct link queue behind entries. */
function behindEntries(): Leader {
  const leader = new Leader();
  leader.isQueued = true;
  return leader;
}

test("large entries get the time of a narrow link, also while small ones queue behind them", () => {
  const leader = behindEntries();
  const { route } = leader;
  for (const index of [1, 2]) route.sent(appendOf(index, 300_000));
  expect(leader.run(25)).toBe(25);
  route.received(acknowledgementOf(1));
  route.sent(appendOf(3, 10));
  expect(leader.run(25)).toBe(25);
  for (const index of [2, 3]) route.received(acknowledgementOf(index));
  route.sent(appendOf(4, 10));
  expect(leader.run(100)).toBe(3);
});

test("a large entry that is stuck gets a relay after that time, whatever follows it", () => {
  const leader = behindEntries();
  for (const index of [1, 2, 3]) leader.route.sent(appendOf(index, 300_000));
  expect([leader.run(100), leader.route.current]).toEqual([32, relay]);
});

test("after a broken connection, a large entry gets no such time until one has arrived", () => {
  const leader = behindEntries();
  const { route } = leader;
  leader.carries = (each) => each === direct;
  route.sent(appendOf(1, 300_000));
  route.received(acknowledgementOf(0));
  route.broke(direct);
  route.sent(appendOf(1, 300_000));
  leader.run(5);
  expect(route.isStalled).toBe(true);
  route.received(acknowledgementOf(1));
  route.sent(appendOf(2, 300_000));
  leader.run(5);
  expect(route.isStalled).toBe(false);
});

test("a proposal gets the time for those that queue before it", () => {
  const follower = behindEntries();
  const { route } = follower;
  for (let id = 1; id <= 61; id++) route.sent({ type: "MsgProp", ...addressed, entries: [entry(id, 5_000)] });
  route.received(appendOf(1, 5_000));
  expect(follower.run(100)).toBe(32);
});

test("a relay whose calls end at once is tried again only after some ticks", () => {
  const leader = new Leader();
  leader.carries = (route) => route === relay;
  leader.run(100);
  leader.route.broke(relay);
  expect(leader.run(100)).toBe(3);
});

test("a closed port counts as an exit only when no relay reaches the peer", () => {
  const leader = new Leader();
  leader.carries = (route) => route === relay;
  leader.route.portClosed();
  leader.run(2);
  expect([leader.route.current, leader.goneCount]).toEqual([relay, 0]);
  leader.carries = () => false;
  leader.route.broke(relay);
  leader.run(5);
  expect([leader.route.current, leader.goneCount, leader.route.isStalled]).toEqual([direct, 1, true]);
});

test.each([
  ["acknowledged", (index: number) => acknowledgementOf(index)],
  ["received", (index: number) => appendOf(index, 20_000)],
])("a link that loses heartbeats is kept while large entries are %s, and no longer", (_text, messageOf) => {
  const leader = new Leader();
  leader.carries = (route) => route === relay;
  leader.route.sent(appendOf(99, 900_000));
  for (let index = 1; index < 20; index++) {
    leader.run(2);
    leader.route.received(messageOf(index));
  }
  expect([leader.route.current, leader.run(100)]).toEqual([direct, 3]);
});

test.each([
  ["a queue gives TCP the time to repeat", 0, 13],
  ["distance takes over with its first answer", 70, 5],
])("a relay that is slow because of %s", (_text, distanceMs, ticks) => {
  const leader = Object.assign(new Leader(), { delayTicks: 2, distanceMs });
  leader.carries = (route) => route === relay;
  expect(leader.run(100)).toBe(ticks);
});

test("a slow RPC does not shorten the time of large entries", () => {
  const leader = behindEntries();
  leader.route.asked();
  for (const index of [1, 2]) leader.route.sent(appendOf(index, 300_000));
  leader.route.received(acknowledgementOf(1));
  leader.route.asked();
  expect(leader.run(25)).toBe(25);
});

test("the answer to an earlier probe does not shorten the time of a large proposal", () => {
  const follower = Object.assign(new Leader(), { delayTicks: 1 });
  const propose = (id: number, bytes: number) =>
    follower.route.sent({ type: "MsgProp", ...addressed, entries: [entry(id, bytes)] });
  follower.route.asked();
  follower.run(2);
  propose(1, 300_000);
  follower.run(2);
  follower.isQueued = true;
  propose(2, 10);
  expect(follower.run(25)).toBe(25);
});
