/** Fills the key index from the stored revisions at start. It takes no memory beside the index. */

import { assert } from "../../base/assert.js";
import type { Revision } from "../../base/brand.js";
import { limits } from "../../base/limits.js";
import { finish, type Steps } from "../../base/steps.js";
import type { RevisionSlice } from "./contract.js";
import type { KeyIndex } from "./key-index.js";
import type { Dropped } from "./key-leaf.js";
import { KeyValueHead } from "./key-value.js";
import type { LeasedKeys } from "./leased-keys.js";

/** The keys that were deleted before an unfinished compaction are dropped whenever the index has grown by this factor. */
const prunedGrowth = 9 / 8;

export class Restore {
  /** Main revision of the newest record so far. */
  newestMain: Revision = 0;
  private readonly head = new KeyValueHead();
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
    private readonly dropped: Dropped,
  ) {}

  /** Takes the next revisions, which must be in ascending order. */
  take(slice: RevisionSlice): void {
    const { head, index, leased } = this;
    const { count, bytes } = slice;
    let start = slice.valueStart(0);
    for (let position = 0; position < count; position++) {
      const end = slice.valueStart(position + 1);
      const main = slice.mainAt(position);
      assert(main >= this.newestMain, "stored revisions come in ascending order");
      this.newestMain = main;
      head.read(bytes, start, end);
      start = end;
      // Etcd's `snapshot restore --bump-revision` has written a record without key and version, which counts as a key.
      const version = slice.isTombstone(position) ? 0 : Math.max(1, head.version);
      const replaced = main <= (this.unfinished ?? -1) ? this.dropped : undefined;
      const sub = slice.subAt(position);
      const id = index.restore(head.key, main, sub, head.createRevision, version, head.sizeBytes, replaced);
      leased.restore(id, version === 0 ? 0n : head.lease);
    }
    if (index.pageBytes > this.prunedBytes * prunedGrowth) finish(this.prune());
  }

  /** Call it after the last revision. */
  *prune(): Steps<void> {
    const { index, unfinished } = this;
    if (unfinished === undefined) return;
    for (let from: string | undefined = ""; from !== undefined; yield)
      from = index.prune(from, unfinished, limits.sliceKeysMax, this.dropped);
    this.prunedBytes = index.pageBytes;
  }
}
