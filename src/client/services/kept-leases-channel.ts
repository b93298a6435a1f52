/**
 * Tells the process which leases its clients keep alive. Renewals follow real time, so a cluster of `quorate/testing` with a virtual clock
 * makes them on the clients' behalf. A channel also reaches it from another copy of this package.
 */
import { channel } from "node:diagnostics_channel";

export interface KeptLeaseMessage {
  readonly lease: { readonly id: bigint; readonly ttlSeconds: number; readonly lost: AbortSignal };
  /** Where the client may send its renewals now. */
  readonly endpoints: () => readonly string[];
}

/** Gets a `KeptLeaseMessage` when a client begins to renew a lease. */
export const keptLeasesChannel = channel("quorate.internal.keptLease");
