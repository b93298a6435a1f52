/** The simulator of the life cycle, as the runner sees it. */
import type { Simulator } from "../runner/simulator.js";
import { describeLifecycleOptions, lifecycleOptionsOf } from "./options.js";
import { type PlantedLifecycleBug, plantedLifecycleBugs } from "./planted-bugs.js";
import type { LifecycleJob } from "./simulate-lifecycle.js";
import { bundleProduct } from "./system/product.js";

/** Its runs can plant each of `bugs`. Rejects if one no longer fits the product. */
export async function lifecycleSimulator(
  bugs: readonly PlantedLifecycleBug[],
): Promise<Simulator<LifecycleJob>> {
  const source = await bundleProduct(Object.fromEntries(bugs.map((bug) => [bug, plantedLifecycleBugs[bug]])));
  return {
    worker: "lifecycle/worker.ts",
    twiceEvery: 20,
    optionsOf: (seed, overrides) => ({ ...lifecycleOptionsOf(seed, overrides), source }),
    describe: describeLifecycleOptions,
  };
}
