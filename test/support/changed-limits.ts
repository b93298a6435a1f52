/** Changes limits and shares of memory for a test, whichever of the two has the name. */
import { limits } from "../../src/base/limits.js";
import { memoryShares } from "../../src/memory/shares.js";

export type SomeLimits = Partial<Record<keyof typeof limits | keyof typeof memoryShares, number>>;

const usual = { ...limits, ...memoryShares };

export function changeLimits(some: SomeLimits): void {
  for (const [name, value] of Object.entries(some))
    Object.assign(name in memoryShares ? memoryShares : limits, { [name]: value });
}

export function restoreLimits(): void {
  changeLimits(usual);
}
