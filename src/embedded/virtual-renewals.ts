/**
 * Renews in virtual time the leases that the clients of this process keep alive. Their own timers follow real time, so a minute of
 * virtual time would otherwise end the session of a healthy client.
 */
import { type KeptLeaseMessage, keptLeasesChannel } from "../client/services/kept-leases-channel.js";
import { ownServer } from "../core/auth/caller.js";
import type { Clock } from "../core/ports/clock.js";
import type { Member } from "../member/contract.js";

/** A client renews after a third of the TTL, and asks again after each sixth without an answer. */
const renewalsPerTtl = 6;

/** The members that answer at one of `endpoints`. */
type MembersAt = (endpoints: readonly string[]) => readonly Member[];

/** Returns a function that ends the renewals. */
export function renewKeptLeases(clock: Clock, membersAt: MembersAt): () => void {
  const renew = (kept: KeptLeaseMessage): void => {
    const { id, ttlSeconds, lost } = kept.lease;
    if (lost.aborted) return;
    // A renewal takes the same way from there as the client's own, so it fails at a member that is cut off.
    for (const { leases } of membersAt(kept.endpoints()))
      leases.renew(id, ownServer).then(undefined, () => {});
    clock.after((1_000 * ttlSeconds) / renewalsPerTtl, () => renew(kept));
  };
  const onKept = (kept: unknown): void => void clock.after(0, () => renew(kept as KeptLeaseMessage));
  keptLeasesChannel.subscribe(onKept);
  return () => void keptLeasesChannel.unsubscribe(onKept);
}
