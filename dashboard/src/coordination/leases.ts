/** Leases with what is left of them and their keys. */

import { fromBase64 } from "../api/bytes.js";
import { call } from "../api/gateway.js";
import { inBatches } from "../api/in-batches.js";

export interface LeaseView {
  /** Decimal, as the API has it. */
  readonly id: string;
  readonly grantedSeconds: number;
  readonly leftSeconds: number;
  readonly keys: readonly Uint8Array[];
}

interface Leases {
  /** The leases, sorted by their remaining time. */
  readonly leases: readonly LeaseView[];
  /** The number of all leases, of which some may not be in `leases`. */
  readonly count: number;
}

/** Loads at most `count` leases. Errors: GatewayError. */
export async function loadLeases(count: number, signal: AbortSignal): Promise<Leases> {
  const { leases: all = [] } = await call<{ leases?: readonly { ID: string }[] }>(
    "lease/leases",
    {},
    { signal },
  );
  const ids = all.slice(0, count).map(({ ID }) => ID);
  return { leases: await loadEachLease(ids, signal), count: all.length };
}

/** One call for each. Errors: GatewayError. */
export async function loadEachLease(
  ids: readonly string[],
  signal: AbortSignal,
): Promise<readonly LeaseView[]> {
  const answers = await inBatches(ids, async (ID) => ({
    ID,
    ...(await call<{ TTL: string; grantedTTL?: string; keys?: readonly string[] }>(
      "lease/timetolive",
      { ID, keys: true },
      { signal },
    )),
  }));
  return (
    answers
      // A lease that has ended meanwhile has -1.
      .filter(({ TTL }) => !TTL.startsWith("-"))
      .map(({ ID, TTL, grantedTTL = "0", keys = [] }) => ({
        id: ID,
        grantedSeconds: Number(grantedTTL),
        leftSeconds: Number(TTL),
        keys: keys.map(fromBase64),
      }))
      .sort((a, b) => a.leftSeconds - b.leftSeconds)
  );
}

/** Formats a lease id in hexadecimal, as commands print it. */
export function leaseText(id: string): string {
  return BigInt(id).toString(16).padStart(16, "0");
}
