/** The earlier values of a key, from its newest back to its creation or to the last compaction. */
import { GatewayError } from "../api/gateway.js";
import { get, type Pair } from "../api/store.js";

interface History {
  readonly values: readonly Pair[];
  /** True if older values are gone because the store was compacted. */
  readonly isCut: boolean;
}

/** Loads at most `count` values of a key, the newest first. Errors: GatewayError. */
export async function historyOf(key: Uint8Array, newest: Pair, count: number): Promise<History> {
  const values = [newest];
  let oldest = newest;
  while (values.length < count && oldest.modRevision !== oldest.createRevision) {
    try {
      const before = await get(key, String(BigInt(oldest.modRevision) - 1n));
      if (before === undefined) break;
      values.push(before);
      oldest = before;
    } catch (error) {
      if (!(error instanceof GatewayError) || !error.message.includes("compacted")) throw error;
      return { values, isCut: true };
    }
  }
  return { values, isCut: false };
}
