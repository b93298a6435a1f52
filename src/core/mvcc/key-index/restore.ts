/**
 * Fills the key index from the stored revisions at start. Revisions are stored in the order of their writes, so their keys come in
 * random order, and to find a random key in the tree is slow. So this adds them in sorted runs: most keys then lie near the one before.
 */

import { assert } from "../../../base/assert.js";
import { finish, type Steps } from "../../../base/async/steps.js";
import type { Revision } from "../../../base/brand.js";
import { limits } from "../../../base/limits.js";
import type { RevisionSlice } from "../contract.js";
import { KeyValueHead } from "../key-value.js";
import type { KeyIndex } from "./key-index.js";
import type { DropListener } from "./key-leaf.js";
import type { LeasedKeys } from "./leased-keys.js";
import { RevisionRun } from "./revision-run.js";

/** The keys that were deleted before an unfinished compaction are dropped whenever the index has grown by this factor. */
const prunedGrowth = 9 / 8;

export class Restore {
  /** Main revision of the newest record so far. */
  newestMain: Revision = 0;
  private readonly head = new KeyValueHead();
  private readonly run = new RevisionRun();
  /** The size of the index after it was last pruned. */
  private prunedBytes = 0;

  constructor(
    private readonly index: KeyIndex,
    private readonly leased: LeasedKeys,
    /**
     * A compaction whose revisions are still on disk. The last process had dropped them from its index, and may have filled their
     * memory with other keys.
     */
    private readonly unfinished: Revision | undefined,
    /** Gets each of them. */
    private readonly dropped: DropListener,
  ) {}

  /** Takes the next revisions, which must be in ascending order. */
  take(slice: RevisionSlice): void {
    const { head, run } = this;
    const { count, bytes } = slice;
    let start = slice.valueStart(0);
    for (let position = 0; position < count; position++) {
      const end = slice.valueStart(position + 1);
      const main = slice.mainAt(position);
      assert(main >= this.newestMain, "stored revisions come in ascending order");
      this.newestMain = main;
      const keyStart = head.readNumbers(bytes, start, end);
      start = end;
      // Etcd's `snapshot restore --bump-revision` has written a record without key and version, which counts as a key.
      head.version = slice.isTombstone(position) ? 0 : Math.max(1, head.version);
      if (!run.fits(head.keyLength)) finish(this.moveToIndex({ isLast: false }));
      run.add(main, slice.subAt(position), head, bytes, keyStart);
    }
  }

  /** Call it after the last revision. */
  *moveToIndex({ isLast }: { readonly isLast: boolean }): Steps<void> {
    const { index, unfinished } = this;
    const records = yield* this.run.takeSorted();
    for (let from = 0; from < records.length; from += limits.sliceKeysMax) {
      this.add(records.subarray(from, from + limits.sliceKeysMax));
      yield;
    }
    if (unfinished === undefined || (!isLast && index.pageBytes <= this.prunedBytes * prunedGrowth)) return;
    for (let from: string | undefined = ""; from !== undefined; yield)
      from = index.prune(from, unfinished, limits.sliceKeysMax, this.dropped);
    this.prunedBytes = index.pageBytes;
  }

  private add(records: Int32Array): void {
    const { index, leased, run, unfinished = -1 } = this;
    for (const record of records) {
      const { main, sub, create, version, sizeBytes } = run.revisionOf(record);
      const replaced = main <= unfinished ? this.dropped : undefined;
      const id = index.restore(run.keyOf(record), main, sub, create, version, sizeBytes, replaced);
      leased.restore(id, version === 0 ? 0n : run.leaseOf(record));
    }
  }
}
