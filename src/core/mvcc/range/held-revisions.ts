/**
 * The revisions that long answers read. An answer takes as long as its client reads, and a compaction may be decided
 * meanwhile. New reads below the compacted revision are refused at once, but the store keeps the revisions until the
 * answer is over, its reader has stalled, or its time is up (member/upkeep/compactor.ts).
 */
import type { Revision } from "../../../base/brand.js";
import { limits } from "../../../base/limits.js";

export interface Hold {
  readonly revision: Revision;
  /** True for a watch, whose client resumes it. A range would fail, so it may pause for all its time. */
  readonly yieldsIfStalled: boolean;
}

export class HeldRevisions {
  /** How long compactions have waited for each hold since its last read, ms. */
  private readonly holds = new Map<Hold, number>();
  /** A compaction has begun to free what only reads below this revision see. */
  private freedBelow: Revision = -1;

  /**
   * Call it in the same step in which the read at `revision` was allowed. End it with `release`. A hold that comes after the compaction
   * has stopped waiting holds nothing.
   */
  hold(revision: Revision, { yieldsIfStalled = false } = {}): Hold {
    const hold = { revision, yieldsIfStalled };
    if (revision >= this.freedBelow) this.holds.set(hold, 0);
    return hold;
  }

  release(hold: Hold): void {
    this.holds.delete(hold);
  }

  /** Call it before each read, which counts as progress. False after `release`, and once a compaction has waited too long for it. */
  renew(hold: Hold): boolean {
    if (!this.holds.has(hold)) return false;
    this.holds.set(hold, 0);
    return true;
  }

  /** True if an answer needs revisions that a compaction at `compacted` removes. */
  holdsBelow(compacted: Revision): boolean {
    for (const { revision } of this.holds.keys()) if (revision < compacted) return true;
    return false;
  }

  /** The compaction at `compacted` has waited `waitedMs` more. Ends the watches in its way whose readers have stalled. */
  releaseStalled(compacted: Revision, waitedMs: number): void {
    for (const [hold, idleMs] of this.holds) {
      if (hold.revision >= compacted || !hold.yieldsIfStalled) continue;
      if (idleMs + waitedMs >= limits.heldRevisionsIdleMsMax) this.holds.delete(hold);
      else this.holds.set(hold, idleMs + waitedMs);
    }
  }

  /** Ends the answers that a compaction at `compacted` no longer waits for. Call it before that frees anything. */
  releaseBelow(compacted: Revision): void {
    this.freedBelow = compacted;
    for (const hold of this.holds.keys()) if (hold.revision < compacted) this.holds.delete(hold);
  }
}
