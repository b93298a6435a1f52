/**
 * How long the leases of records last. Only the leader of the cluster knows, so the answers use what it last said, and ask
 * again for leases that clients ask about.
 */
import type { LeaseId } from "../../base/brand.js";
import type { Clock } from "../../core/ports/clock.js";
import { dnsLimits } from "./limits.js";

interface LeaseTimesDeps {
  readonly clock: Pick<Clock, "monotonicMs" | "after">;
  /** Asks for the time left. The answers come to `learn`, if there are any. */
  readonly ask: (leases: readonly LeaseId[]) => void;
}

/** CoreDNS's bounds for the time that a record with a lease may be used. */
const secondsMin = 30;
const secondsMax = 86_400;
/** How long the leader's answer about a lease is cached. Clients renew leases meanwhile, so the true time left is longer. */
const freshMs = 10_000;
const leasePauseMs = 100;

interface CachedExpiry {
  askedMs: number;
  endMs: number;
}

export class LeaseTimes {
  private readonly known = new Map<LeaseId, CachedExpiry>();
  private readonly wanted = new Set<LeaseId>();
  private isPausing = false;

  constructor(private readonly deps: LeaseTimesDeps) {}

  /** Seconds for which a record with this lease may be used; the least possible while the time left is unknown. */
  seconds(lease: LeaseId): number {
    const nowMs = this.deps.clock.monotonicMs();
    const known = this.known.get(lease);
    if (known === undefined || nowMs - known.askedMs > freshMs) this.want(lease);
    if (known === undefined) return secondsMin;
    return Math.max(secondsMin, Math.min(secondsMax, Math.floor((known.endMs - nowMs) / 1_000)));
  }

  learn(lease: LeaseId, leftSeconds: number): void {
    const nowMs = this.deps.clock.monotonicMs();
    if (this.known.size >= dnsLimits.leasesKnownMax) this.known.clear();
    this.known.set(lease, { askedMs: nowMs, endMs: nowMs + leftSeconds * 1_000 });
  }

  private want(lease: LeaseId): void {
    if (this.wanted.size < dnsLimits.leasesKnownMax) this.wanted.add(lease);
    if (!this.isPausing) this.askNext();
  }

  /** Each query costs the leader a little, so there are few in each pause, however many clients ask. */
  private askNext(): void {
    const next: LeaseId[] = [];
    for (const lease of this.wanted) {
      if (next.length === dnsLimits.leasesAskedMax) break;
      next.push(lease);
      this.wanted.delete(lease);
    }
    this.isPausing = next.length > 0;
    if (!this.isPausing) return;
    this.deps.ask(next);
    this.deps.clock.after(leasePauseMs, () => this.askNext());
  }
}
