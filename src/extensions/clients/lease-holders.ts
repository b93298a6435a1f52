/** Which connection keeps each lease alive: the one that has renewed it last. Some clients open a stream for each renewal. */

import type { Steps } from "../../base/async/steps.js";
import type { LeaseId } from "../../base/brand.js";
import { limits } from "../../base/limits.js";
import type { Leases } from "../../member/contract.js";

export class LeaseHolders {
  /** Connections by their numbers, so that a closed one is not kept in memory. */
  private readonly holders = new Map<LeaseId, number>();
  private unchecked = this.holders.keys();

  get size(): number {
    return this.holders.size;
  }

  /** Nothing reports the end of a lease. So each new one has two others checked, which bounds the map by about twice the live leases. */
  renewed(lease: LeaseId, connection: number, leases: Pick<Leases, "has">): void {
    const { size } = this.holders;
    if (this.holders.set(lease, connection).size === size) return;
    this.checkNext(leases);
    this.checkNext(leases);
  }

  /** The number of live leases, by the number of their connection. */
  *counts(leases: Pick<Leases, "has">): Steps<ReadonlyMap<number, number>> {
    const counts = new Map<number, number>();
    let looked = 0;
    for (const [lease, connection] of this.holders) {
      if (leases.has(lease)) counts.set(connection, (counts.get(connection) ?? 0) + 1);
      if (++looked % limits.sliceKeysMax === 0) yield;
    }
    return counts;
  }

  private checkNext(leases: Pick<Leases, "has">): void {
    const { done, value: lease } = this.unchecked.next();
    if (done) this.unchecked = this.holders.keys();
    else if (!leases.has(lease)) this.holders.delete(lease);
  }
}
