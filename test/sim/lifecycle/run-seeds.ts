/** Runs seeds of the life cycle in worker processes. */
import { forEachSeed, type SeedRange } from "../workers/each-seed.js";
import { type LifecycleOverrides, lifecycleOptionsOf } from "./options.js";
import { plantedLifecycleBugs } from "./planted-bugs.js";
import type { LifecycleResult } from "./simulate-lifecycle.js";
import { bundleProduct } from "./system/product.js";
import type { LifecycleJob } from "./worker.js";

/** One seed in this many runs twice. Both runs must have the same trace. */
const twiceEvery = 20;

/** No further seed starts once `isLast` has returned true. */
export async function runLifecycleSeeds(
  range: SeedRange,
  overrides: LifecycleOverrides,
  isLast: (result: LifecycleResult) => boolean,
): Promise<readonly LifecycleResult[]> {
  const { bug } = overrides;
  const source = await bundleProduct(bug === undefined ? {} : { [bug]: plantedLifecycleBugs[bug] });
  const results: LifecycleResult[] = [];
  let isOver = false;
  await forEachSeed<LifecycleJob, LifecycleResult>(range, {
    program: "lifecycle/worker.ts",
    jobOf: (seed) => ({
      options: lifecycleOptionsOf(seed, overrides),
      source,
      twice: seed % twiceEvery === 0,
    }),
    done: (result) => {
      results.push(result);
      if (isLast(result)) isOver = true;
    },
    isOver: () => isOver,
  });
  return results;
}
