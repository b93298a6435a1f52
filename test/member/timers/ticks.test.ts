/** A member at rest counts time without a timer for each tick. If this fails, it works for nothing, or elects too late. */
import { beforeEach, expect, test } from "vitest";
import type { Clock } from "../../../src/core/ports/clock.js";
import { Ticks } from "../../../src/member/timers/ticks.js";

/** One timer, as `Ticks` never has more. */
class OneTimer implements Clock {
  nowTime = 0;
  wakes = 0;
  private timer: { intervalMs: number; dueMs: number; fire: () => void } | undefined;

  nowMs = () => this.nowTime;
  monotonicMs = () => this.nowTime;
  after = () => () => {};

  every(intervalMs: number, fire: () => void): () => void {
    const timer = { intervalMs, dueMs: this.nowTime + intervalMs, fire };
    this.timer = timer;
    return () => {
      if (this.timer === timer) this.timer = undefined;
    };
  }

  /** Moves the time in steps of 10 ms. */
  pass(ms: number): void {
    for (const untilMs = this.nowTime + ms; this.nowTime < untilMs;) {
      this.nowTime += 10;
      this.fireDue();
    }
  }

  fireDue(): void {
    const { timer } = this;
    if (timer === undefined || timer.dueMs > this.nowTime) return;
    timer.dueMs = this.nowTime + timer.intervalMs;
    this.wakes++;
    timer.fire();
  }
}

let clock: OneTimer;
let counted: number;
let mayRest: boolean;
let hearsLeader: boolean;
let ticks: Ticks;

beforeEach(() => {
  clock = new OneTimer();
  counted = 0;
  mayRest = true;
  hearsLeader = false;
  ticks = new Ticks(
    { intervalMs: 100, electionTicks: 10 },
    { clock, tick: () => void counted++, mayRest: () => mayRest, hearsLeader: () => hearsLeader },
  );
  clock.pass(3_000);
  clock.wakes = 0;
  counted = 0;
});

test("the heartbeats of a leader carry the ticks of a member at rest", () => {
  for (let heartbeat = 0; heartbeat < 100; heartbeat++) {
    clock.pass(100);
    ticks.heartbeat();
  }
  expect(counted).toBe(100);
  expect(clock.wakes).toBe(20);
});

test("a busy follower needs no timer for each tick, until it leads itself", () => {
  hearsLeader = true;
  for (let request = 0; request < 100; request++) {
    clock.pass(100);
    ticks.heartbeat();
    ticks.wake();
  }
  expect(counted).toBe(100);
  expect(clock.wakes).toBe(20);
  hearsLeader = false;
  mayRest = false;
  ticks.wake();
  clock.pass(1_000);
  expect(clock.wakes).toBe(30);
});

test("no tick is lost when the rest ends, whatever ends it", () => {
  clock.pass(370);
  ticks.wake();
  expect(counted).toBe(4);
  clock.pass(1_000);
  expect(counted).toBe(14);
});

test("each tick comes on time again as soon as the member may not rest", () => {
  mayRest = false;
  clock.pass(500);
  expect(counted).toBe(5);
  for (let tick = 6; tick <= 10; tick++) {
    clock.pass(100);
    expect(counted).toBe(tick);
  }
});

test("a leader that falls silent during the rest is noticed on time", () => {
  // As in the core: three ticks without a heartbeat end the rest.
  const heartbeat = (): void => {
    ticks.heartbeat();
    counted = 0;
  };
  for (const phaseMs of [0, 30, 70, 90]) {
    mayRest = true;
    for (let at = 0; at < 40; at++) {
      clock.pass(100);
      heartbeat();
    }
    clock.pass(phaseMs);
    heartbeat();
    const silentMs = clock.nowTime;
    while (counted < 15) {
      clock.pass(10);
      mayRest = counted < 3;
    }
    expect(Math.abs(clock.nowTime - silentMs - 1_500)).toBeLessThanOrEqual(100);
  }
});

test("a process that was suspended has time to hear its leader before it elects another", () => {
  clock.nowTime += 60_000;
  clock.fireDue();
  expect(counted).toBe(5);
});
