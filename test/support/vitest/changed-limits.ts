/** Changes limits and shares of memory for a test, whichever of the two has the name. */
import { limits } from "../../../src/base/limits.js";
import type { MemoryShares } from "../../../src/memory/port.js";
import { testMemory } from "../fakes/test-memory.js";

export type SomeLimits = Partial<Record<keyof typeof limits | keyof MemoryShares, number>>;

const usual = { ...limits, ...testMemory.shares };

export function changeLimits(some: SomeLimits): void {
  for (const [name, value] of Object.entries(some))
    Object.assign(name in testMemory.shares ? testMemory.shares : limits, { [name]: value });
}

export function restoreLimits(): void {
  changeLimits(usual);
}
