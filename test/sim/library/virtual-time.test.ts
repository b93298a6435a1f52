/** The timers of simulated programs. A failure means that runs would hang or differ, and nobody could tell it from a bug of the library. */
import { expect, test } from "vitest";
import { pause } from "../../../src/base/timers.js";
import { outsidePromises, Scheduler } from "../scheduler.js";
import { inVirtualTime } from "./virtual-time.js";

const usual = { wallMs: 5_000, rate: 1, random: () => 0.5 };

test("a timer outlives the member in whose event its program went on", async () => {
  const scheduler = new Scheduler(() => {});
  const member = { alive: true, pausedUntilUs: 0 };
  let hasFired = false;
  const program = async (): Promise<void> => {
    await Promise.resolve();
    await pause(50);
    hasFired = true;
  };
  // A connection breaks for a program and for a member at once. The event of the member runs all waiting microtasks.
  scheduler.after(0, undefined, () => {
    void program();
    scheduler.as(member, () => {});
    member.alive = false;
  });
  await outsidePromises(() => inVirtualTime(scheduler, usual, () => scheduler.run(100_000, () => false)));
  expect(hasFired).toBe(true);
});

test("with a slow clock, timers take longer, and a program cannot see it", async () => {
  const scheduler = new Scheduler(() => {});
  let seen: readonly number[] = [];
  const act = (): void => {
    setTimeout(() => {
      seen = [scheduler.nowUs, performance.now(), Date.now()];
    }, 100);
    scheduler.run(1_000_000, () => false);
  };
  await outsidePromises(() => inVirtualTime(scheduler, { ...usual, rate: 0.5 }, act));
  expect(seen).toEqual([200_000, 100, 5_100]);
});
