/**
 * Revisions that this store never gives to a write, because clients may have seen them elsewhere: a cluster that was lost had given them
 * to writes that are lost too (core/timelines/timelines.ts). So whoever names one of them has seen a lost write.
 *
 * Example: the last revision that survived is 7, and the next timeline begins at 1,000,007. A watch gets the events up to 7, and then ends
 * as after a compaction at 1,000,007. That includes a watch from 8 on: it may begin at its client's own lost write, or feed a cache whose
 * clients have seen one.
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

  /** The last revision that a watch from `from` on can get; Infinity if no gap follows. */
  lastBeforeGap(from: Revision): Revision {
    return this.list.find(({ next }) => from < next)?.last ?? Number.POSITIVE_INFINITY;
  }

  /**
   * The revision to compact at for a client that asks for `asked`. A number in a gap is a lost revision, or the result of "the current
   * revision minus 10". The second meaning keeps more, so it counts. Errors: Compacted if that leaves nothing to remove.
   */
  compactionFor(asked: Revision): Revision {
    const gap = this.around(asked);
    if (gap === undefined) return asked;
    const meant = this.writesBack(gap.next, gap.next - asked);
    if (meant < 1) throw storeError("Compacted");
    return meant;
  }

  /** The revision `count` writes before `revision`; 0 or less if there are not as many. Gaps do not count. */
  writesBack(revision: Revision, count: number): Revision {
    // Both ends of a gap are the same state. After a compaction at the lower one, a watch that waits there can still prove its position.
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
