/** Small limits for the simulator. A simulated cluster would never reach the real ones. */
import { limits } from "../../src/base/limits.js";
import { memoryShares } from "../../src/base/memory-shares.js";
import type { Dice } from "./dice.js";

const small = {
  appendMessageBytesMax: 16 * 1024,
  logOverlapBytesMin: 0,
  applyBatchBytesMax: 16 * 1024,
  inflightMessagesMax: 16,
  logAppendsUnmergedMax: 4,
  blockInFileBytesMin: 600,
  blockFileBytes: 4 * 1024,
  blockFileBytesMin: 1024,
  restoreRunRevisions: 20,
  watchSliceBytes: 2_000,
  watchNearRevisions: 30,
  watchSendsPerStep: 4,
  leaseStartsPerTickMax: 3,
  leaseRevokesPerTurnMax: 2,
  leaseRevokesInFlightMax: 3,
} satisfies Partial<Record<keyof typeof limits, number>>;

const smallShares = {
  inflightBytesMax: 64 * 1024,
  unsyncedBytesMax: 256 * 1024,
} satisfies Partial<typeof memoryShares>;

/** Most transactions of the simulated clients write one to three keys. */
const stepKeysMax = 4;

/**
 * Sets the small limits. Each step of a log entry has another size, as members with different limits must agree, too. Call the
 * result to restore the real limits.
 */
export function makeLimitsSmall(dice: Dice): () => void {
  const usual = { ...limits };
  const usualShares = { ...memoryShares };
  Object.assign(limits, small);
  Object.assign(memoryShares, smallShares);
  const steps = { configurable: true, enumerable: true };
  Object.defineProperty(limits, "applyStepKeys", { ...steps, get: () => 1 + dice.below(stepKeysMax) });
  return () => {
    Object.defineProperty(limits, "applyStepKeys", { ...steps, value: usual.applyStepKeys, writable: true });
    Object.assign(limits, usual);
    Object.assign(memoryShares, usualShares);
  };
}
