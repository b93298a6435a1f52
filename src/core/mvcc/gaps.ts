/**
 * Revisions that this store never gives to a write, because clients may have seen them elsewhere: a cluster that was lost had given them
 * to writes that are lost too (core/timelines/timelines.ts). So whoever names one of them has seen a lost write.
 *
 * Example: the last revision that survived is 7, and the next timeline begins at 1,000,007. A watch from revision 8 on has seen nothing
 * that is lost, and continues. One from revision 9 on has, and must read everything again.
 */
import type { Revision } from "../../base/brand.js";
import { storeError } from "../../base/etcd/errors.js";

/** The revisions between `last` and `next`, without both. */
export interface Gap {
  readonly last: Revision;
  readonly next: Revision;
}

/** Which revisions of a store can be read. */
export interface ReadableRevisions {
  readonly revision: Revision;
  readonly compactedRevision: Revision;
  readonly gaps: Gaps;
}

/** Checks the revision that a read names. Errors: FutureRev, Compacted. */
export function checkReadable(
  { revision, compactedRevision, gaps }: ReadableRevisions,
  asked: Revision,
): void {
  if (asked > revision) throw storeError("FutureRev");
  if (asked < compactedRevision || gaps.has(asked)) throw storeError("Compacted");
}

export class Gaps {
  constructor(private readonly list: readonly Gap[] = []) {}

  /** True if no write of this store has the revision, and one that is lost may have it. */
  has(revision: Revision): boolean {
    return this.around(revision) !== undefined;
  }

  around(revision: Revision): Gap | undefined {
    return this.list.find(({ last, next }) => revision > last && revision < next);
  }

  get isEmpty(): boolean {
    return this.list.length === 0;
  }

  /** Where a watch can begin that has everything below `next`: there, or after the gap that it is in. */
  afterLost(next: Revision): Revision {
    return this.has(next - 1) ? this.list.find((gap) => next <= gap.next)!.next : next;
  }

  /** The revision `count` writes before `revision`; 0 or less if there are not as many. Gaps do not count. */
  writesBack(revision: Revision, count: number): Revision {
    // Both ends of a gap are the same state. A compaction at the lower one keeps the watches that wait there.
    return this.list.reduceRight(
      (found, { last, next }) => (next <= revision && found <= next ? found - (next - last) : found),
      revision - count,
    );
  }

  /** The number of writes after `from`, up to `to`. Gaps do not count. */
  writesBetween(from: Revision, to: Revision): number {
    const skipped = ({ last, next }: Gap): number => Math.max(0, Math.min(next, to) - Math.max(last, from));
    return this.list.reduce((count, gap) => count - skipped(gap), Math.max(0, to - from));
  }

  /** True if there is a gap between two revisions of the store. */
  isBetween(before: Revision, after: Revision): boolean {
    return this.list.some(({ last, next }) => before <= last && next <= after);
  }
}
