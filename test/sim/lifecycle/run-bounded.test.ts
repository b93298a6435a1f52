/** If these fail, a busy loop in the product hangs the simulation, which then names no seed. */
import { expect, test } from "vitest";
import { outsidePromises, Scheduler } from "../scheduler.js";
import { runBounded } from "./run-bounded.js";

function run(start: () => unknown, sliceMsMax?: number): Promise<void> {
  const scheduler = new Scheduler(() => {});
  scheduler.after(0, undefined, start);
  return outsidePromises(() => runBounded(scheduler, () => false, sliceMsMax));
}

test("a loop that only yields its turn is a violation", async () => {
  const loop = () => setImmediate(loop);
  await expect(run(loop)).rejects.toThrow("events in a second");
});

test("a loop of promises is a violation", async () => {
  const loop = async () => {
    for (;;) await Promise.resolve();
  };
  await expect(run(loop, 50)).rejects.toThrow("an event does not end");
});

test("a wait for nothing is a violation", async () => {
  await expect(run(() => {})).rejects.toThrow("has not ended");
});
