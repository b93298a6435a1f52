/** If these fail, a member with few requests stays slow for an hour after its start, or a busy one waits for V8's compiler. */
import "../../support/vitest/own-modules.js";
import { execFileSync } from "node:child_process";
import { afterEach, expect, it, vi } from "vitest";
import type { Thresholds } from "../../../src/base/runtime/early-optimizer.js";
import { startEarlyOptimization } from "../../../src/server/process/early-optimization.js";
import { testLoop } from "../../support/fakes/test-loop.js";

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

/**
 * Prints how often a new function runs until V8 has optimised it, with early and with usual thresholds. It runs in a separate process,
 * because other tests leave V8 with other counts.
 */
const script = `
import { setFlagsFromString } from "node:v8";
import { setOptimization } from "${new URL("../../../dist/base/runtime/early-optimizer.js", import.meta.url)}";

let functions = 0;

// V8 shares the code of functions with the same text.
function callsUntilOptimized() {
  const statusOf = new Function("of", "return %GetOptimizationStatus(of)");
  const optimized = 0b110000; // by Maglev or TurboFan
  const work = new Function("a", "b", "let s = a * b; s ^= a; s += b | 1; return s + " + functions++);
  let calls = 0;
  do {
    for (let repeat = 0; repeat < 50; repeat++) work(calls++, 3);
  } while ((statusOf(work) & optimized) === 0 && calls < 10_000_000);
  return calls;
}

setFlagsFromString("--allow-natives-syntax");
// Otherwise the function runs on while a thread optimises it, or becomes a part of the function that calls it.
setFlagsFromString("--no-concurrent-recompilation");
new Function("of", "%NeverOptimizeFunction(of)")(callsUntilOptimized);
const callsWith = (thresholds) => {
  setOptimization(thresholds);
  return callsUntilOptimized();
};
console.log(JSON.stringify([callsWith("early"), callsWith("usual")]));
`;

it("V8 optimises a function after fewer calls", () => {
  // With --predictable, the counts are the same in each run.
  const args = ["--predictable", "--input-type=module", "--eval", script];
  const [early, usual] = JSON.parse(execFileSync(process.execPath, args, { encoding: "utf8" }));
  expect(early).toBeLessThan(usual / 2);
});

it("a member optimises early, but not while it is busy or other programs are", () => {
  let cpuMs = 0;
  let waitedMs = 0;
  vi.useFakeTimers();
  const { samples } = testLoop({ cpuMs: () => cpuMs, cpuWaitMs: () => waitedMs });
  const seen: Thresholds[] = [];
  const stop = startEarlyOptimization((thresholds) => seen.push(thresholds), samples);
  const intervals = [
    { used: 0.1, waited: 0 },
    { used: 0.9, waited: 0 },
    { used: 0.9, waited: 0 },
    { used: 0.1, waited: 0.1 },
    { used: 0.2, waited: 0.5 },
  ];
  for (const { used, waited } of intervals) {
    cpuMs += 500 * used;
    waitedMs += 500 * waited;
    vi.advanceTimersByTime(500);
  }
  stop();
  expect(seen).toEqual(["early", "usual", "early", "usual"]);
});
