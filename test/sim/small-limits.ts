/** Small limits for the simulator. A simulated cluster would never reach the real ones. */
import { limits } from "../../src/base/limits.js";
import type { Dice } from "../support/dice.js";
import { testMemory } from "../support/fakes/test-memory.js";
import { changeLimits, type SomeLimits } from "../support/vitest/changed-limits.js";

const small = {
  appendMessageBytesMax: 16 * 1024,
  logOverlapBytesMin: 0,
  applyBatchBytesMax: 16 * 1024,
  inflightMessagesMax: 16,
  logAppendsUnmergedMax: 4,
  blockInFileBytesMin: 600,
  blockFileBytes: 4 * 1024,
  blockFileBytesMin: 1024,
  // Many values are then fetched, for entries, reads and watches.
  blockCacheBytesMax: 8 * 1024,
  headPairBytesMin: 200,
  fetchBytesMax: 2 * 1024,
  compactionSliceBytes: 4 * 1024,
  sliceBlocksMax: 8,
  reclaimReadBytesMax: 4 * 1024,
  reclaimStepBytes: 1024,
  restoreRunBytes: 1_000,
  watchSliceBytes: 2_000,
  watchNearRevisions: 30,
  watchSendsPerStep: 4,
  leaseStartsPerTickMax: 3,
  leaseRevokesPerTurnMax: 2,
  leaseRevokesInFlightMax: 3,
  inflightBytesMax: 64 * 1024,
  unsyncedBytesMax: 256 * 1024,
} satisfies SomeLimits;

/** Most transactions of the simulated clients write one to three keys. */
const stepKeysMax = 4;

/**
 * Sets the small limits. Each step of a log entry has another size, as members with different limits must agree, too. Call the
 * result to restore the real limits.
 */
export function makeLimitsSmall(dice: Dice): () => void {
  const usual = { ...limits, ...testMemory.shares };
  changeLimits(small);
  const steps = { configurable: true, enumerable: true };
  Object.defineProperty(limits, "applyStepKeys", { ...steps, get: () => 1 + dice.below(stepKeysMax) });
  return () => {
    Object.defineProperty(limits, "applyStepKeys", { ...steps, value: usual.applyStepKeys, writable: true });
    changeLimits(usual);
  };
}
