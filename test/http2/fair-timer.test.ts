/** If these fail, a timer fires after its end, or a program that has used fake timers beside a member hangs. */
import { expect, test, vi } from "vitest";
import { fairInterval, fairTimeout } from "../../src/http2/fair-timer.js";

test.each([
  ["a timeout", fairTimeout],
  ["an interval", fairInterval],
])("%s that is ended when it is due neither fires nor clears a fake immediate", async (_, start) => {
  const [fire, clear] = [vi.fn(), vi.fn()];
  const fakes: (() => void)[] = [];
  vi.stubGlobal("clearImmediate", clear);
  vi.stubGlobal("setImmediate", (run: () => void) => ({ id: fakes.push(run) }));
  const end = start(1, fire);
  // Timers of one duration fire in the order of their start.
  await new Promise((resolve) => setTimeout(resolve, 1));
  end();
  vi.unstubAllGlobals();
  expect(fakes).not.toEqual([]);
  for (const run of fakes) run();
  expect(fire).not.toHaveBeenCalled();
  expect(clear).not.toHaveBeenCalled();
});
