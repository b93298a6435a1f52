/** Which connection keeps each lease alive: the one that has renewed it last. Some clients open a stream for each renewal. */

import type { Steps } from "../../../base/async/steps.js";
import type { LeaseId } from "../../../base/brand.js";
import { limits } from "../../../base/limits.js";
import type { Leases } from "../../../member/contract.js";

type LiveLeases = Pick<Leases, "has">;

const byMember = new WeakMap<LiveLeases, LeaseHolders>();

export function leaseHoldersOf(leases: LiveLeases): LeaseHolders {
  return byMember.getOrInsertComputed(leases, () => new LeaseHolders(leases));
}

export class LeaseHolders {
  /** How often a lease has left its connection: for another one, or because it had ended. Until it rises, a note need not be repeated. */
  moves = 0;
  /** Connections by their numbers, so that a closed one is not kept in memory. */
  private readonly holders = new Map<LeaseId, number>();
  private unchecked = this.holders.keys();

  constructor(private readonly leases: LiveLeases) {}

  get size(): number {
    return this.holders.size;
  }

  /** Nothing reports the end of a lease. So each new one has two others checked, which bounds the map by about twice the live leases. */
  renewed(lease: LeaseId, connection: number): void {
    const holder = this.holders.get(lease);
    if (holder === connection) return;
    this.holders.set(lease, connection);
    if (holder !== undefined) this.moves++;
    else {
      this.checkNext();
      this.checkNext();
    }
  }

  /** The number of live leases, by the number of their connection. */
  *counts(): Steps<ReadonlyMap<number, number>> {
    const counts = new Map<number, number>();
    let looked = 0;
    for (const [lease, connection] of this.holders) {
      if (this.leases.has(lease)) counts.set(connection, (counts.get(connection) ?? 0) + 1);
      if (++looked % limits.sliceKeysMax === 0) yield;
    }
    return counts;
  }

  private checkNext(): void {
    const { done, value: lease } = this.unchecked.next();
    if (done) this.unchecked = this.holders.keys();
    else if (!this.leases.has(lease)) {
      this.holders.delete(lease);
      this.moves++;
    }
  }
}
