/** If these fail, calls that hang at a stalled disk fill the thread pool, or new connections wait for that disk. */
import "../support/vitest/own-modules.js";
import { afterEach, expect, test, vi } from "vitest";
import { Later } from "../../src/base/async/later.js";
import { nextTurn } from "../../src/base/async/next-turn.js";
import { oneAtATime, readOrElse } from "../../src/base/async/one-at-a-time.js";

afterEach(() => void vi.useRealTimers());

test("calls during a run share the next run, also after a failure", async () => {
  const first = new Later<void>();
  let runs = 0;
  const run = oneAtATime(async () => {
    if (++runs > 1) return runs;
    await first;
    throw new Error("broken");
  });
  const failed = run();
  await nextTurn();
  const later = [run(), run(), run()];
  await nextTurn();
  expect(runs).toBe(1);
  first.resolve();
  await expect(failed).rejects.toThrow("broken");
  expect(await Promise.all(later)).toEqual([2, 2, 2]);
});

test("while a read hangs, callers get the fallback, and only the first ones wait", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const disk = new Later<string>();
  const answer = disk.then();
  const read = vi.fn(() => answer);
  const latest = readOrElse(read, () => "old");
  const first = latest();
  await vi.advanceTimersByTimeAsync(500);
  expect([await first, await latest(), await latest()]).toEqual(["old", "old", "old"]);
  expect(read).toHaveBeenCalledOnce();
  disk.resolve("new");
  await nextTurn();
  expect(await latest()).toBe("new");
});
