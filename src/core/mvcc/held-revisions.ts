/**
 * The revisions that long answers read. An answer takes as long as its client reads, and a compaction may be decided
 * meanwhile. New reads below the compacted revision are refused at once, but the store keeps the revisions until the
 * answer is over, or until its time is up (member/upkeep/compactor.ts).
 */
import type { Revision } from "../../base/brand.js";

export interface Hold {
  readonly revision: Revision;
}

export class HeldRevisions {
  private readonly holds = new Set<Hold>();
  /** A compaction has begun to free what only reads below this revision see. */
  private freedBelow: Revision = -1;

  /**
   * Call it in the same step in which the read at `revision` was allowed. End it with `release`. A hold that comes after the compaction
   * has stopped waiting holds nothing.
   */
  hold(revision: Revision): Hold {
    const hold = { revision };
    if (revision >= this.freedBelow) this.holds.add(hold);
    return hold;
  }

  release(hold: Hold): void {
    this.holds.delete(hold);
  }

  /** False after `release`, and once a compaction has waited too long for it. */
  isHeld(hold: Hold): boolean {
    return this.holds.has(hold);
  }

  /** True if an answer needs revisions that a compaction at `compacted` removes. */
  holdsBelow(compacted: Revision): boolean {
    for (const { revision } of this.holds) if (revision < compacted) return true;
    return false;
  }

  /** Ends the answers that a compaction at `compacted` no longer waits for. Call it before that frees anything. */
  releaseBelow(compacted: Revision): void {
    this.freedBelow = compacted;
    for (const hold of this.holds) if (hold.revision < compacted) this.holds.delete(hold);
  }
}
