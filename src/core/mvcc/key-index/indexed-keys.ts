/** Keys of the index by their IDs. Each becomes a string only while it is read, because a lease may hold more keys than fit into the heap. */

import type { Steps } from "../../../base/async/steps.js";
import type { Revision } from "../../../base/brand.js";
import { sortInSteps } from "../../../base/collections/step-sort.js";
import { storeError } from "../../../base/etcd/errors.js";
import type { KeyId } from "../contract.js";
import type { KeyIndex } from "./key-index.js";

/** Keys in latin1. An array is one. */
export interface KeyList extends Iterable<string> {
  readonly length: number;
  at(position: number): string | undefined;
  slice(from: number, to: number): KeyList;
}

/** Errors of all reads: Compacted, if keys were deleted after `atMain` and a compaction has dropped them since. */
export class IndexedKeys implements KeyList {
  /** All keys exist at `atMain`. */
  constructor(
    readonly ids: readonly KeyId[],
    private readonly atMain: Revision,
    private readonly index: KeyIndex,
  ) {}

  get length(): number {
    return this.ids.length;
  }

  at(position: number): string {
    return this.validIndex.keyOf(this.ids[position]!);
  }

  slice(from: number, to: number): IndexedKeys {
    return new IndexedKeys(this.ids.slice(from, to), this.atMain, this.index);
  }

  *sorted(): Steps<IndexedKeys> {
    if (this.length < 2) return this;
    const ids = yield* sortInSteps(this.ids, (a, b) => this.validIndex.compare(a, b));
    return new IndexedKeys(ids, this.atMain, this.index);
  }

  *[Symbol.iterator](): Generator<string> {
    for (const id of this.ids) yield this.validIndex.keyOf(id);
  }

  private get validIndex(): KeyIndex {
    if (!this.index.hasIdsOf(this.atMain)) throw storeError("Compacted");
    return this.index;
  }
}
