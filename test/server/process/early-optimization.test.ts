/** If this fails, a member with few requests stays slow for an hour after its start. */
import { execFileSync } from "node:child_process";
import { expect, it } from "vitest";

/**
 * Prints how often a new function runs until V8 has optimised it, with the usual threshold and with the early one. It runs in a separate process,
 * because other tests leave V8 with other counts.
 */
const script = `
import { setFlagsFromString } from "node:v8";
import { optimizeEarly } from "${new URL("../../../dist/base/runtime/early-optimizer.js", import.meta.url)}";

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
const usual = callsUntilOptimized();
optimizeEarly();
console.log(JSON.stringify([callsUntilOptimized(), usual]));
`;

it("V8 optimises a function after fewer calls", () => {
  // With --predictable, the counts are the same in each run.
  const args = ["--predictable", "--input-type=module", "--eval", script];
  const [early, usual] = JSON.parse(execFileSync(process.execPath, args, { encoding: "utf8" }));
  expect(early).toBeLessThan(usual / 2);
});
