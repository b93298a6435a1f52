/** Reads of the keys that this member holds. They are past states unless the leader was confirmed before. */

import { assert } from "../base/assert.js";
import type { Steps, Wait } from "../base/async/steps.js";
import { intervalOf, isSingleKey, type KeySpan } from "../base/collections/key-interval.js";
import { limits } from "../base/limits.js";
import { admissionFigures } from "../core/admission/figures.js";
import { checkCurrent } from "../core/auth/access.js";
import type { Caller } from "../core/auth/caller.js";
import { hasRevisionFilters, isDefaultOrdering, isTxnReadOnly } from "../core/mvcc/checks.js";
import type { RangeCursor } from "../core/mvcc/range/range-cursor.js";
import type { RangeResult } from "../core/mvcc/range/range-result.js";
import { type RangeRequest, SortTarget, type TxnRequest, wholeRange } from "../core/mvcc/requests.js";
import type { TxnResult } from "../core/mvcc/results.js";
import type { MvccStore } from "../core/mvcc/store.js";
import type { TxnReading } from "../core/mvcc/txn-reading.js";
import type { WatchHub } from "../core/mvcc/watch/watch-hub.js";
import type { WatchOutlet, WatchStream } from "../core/mvcc/watch/watch-stream.js";
import type { PartContext } from "./context.js";
import type { KeyNames, Keys } from "./contract.js";
import type { RunningLists } from "./requests/running-lists.js";
import type { Settings } from "./settings.js";
import type { StoreKeeper } from "./store/store-keeper.js";

export class LocalKeys implements Keys {
  constructor(
    private readonly options: Settings<"quotaBytes">,
    private readonly deps: PartContext<"core"> & {
      readonly keeper: StoreKeeper;
      readonly hub: WatchHub;
      readonly lists: RunningLists;
    },
  ) {}

  /** Dead revisions do not count: the store drops them by itself, and no client could make it do so. */
  get spaceLeftBytes(): number {
    const { quotaBytes } = this.options;
    if (quotaBytes < 0) return Number.POSITIVE_INFINITY;
    const { store } = this.deps.keeper;
    return quotaBytes - store.sizeInUseBytes - store.pendingBytes;
  }

  range(request: RangeRequest, caller: Caller): RangeResult {
    return this.readableBy(caller).range(short(request));
  }

  rangeOrWait(request: RangeRequest, caller: Caller): RangeResult | Wait {
    return this.readableBy(caller).rangeOrWait(short(request));
  }

  openRange(request: RangeRequest, caller: Caller): RangeCursor {
    return this.readableBy(caller).openRange(request);
  }

  admitList<Result>(caller: Caller, read: () => Result, isLong?: () => boolean) {
    return this.deps.lists.admit(caller, read, isLong);
  }

  areLong(reads: readonly (KeySpan & Partial<RangeRequest>)[]): boolean {
    if (this.deps.keeper.busy) return false;
    const { index, revision, compactedRevision } = this.deps.core.state.mvcc;
    let looked = 0;
    return reads.some((partial) => {
      const read = { ...wholeRange, ...partial };
      const isOld = read.revision > 0 && read.revision >= compactedRevision && read.revision < revision;
      const count = read.countOnly ? 0 : index.count(intervalOf(read), isOld ? read.revision : revision);
      const returned = read.limit > 0 ? Math.min(read.limit, count) : count;
      const isSorted = read.sortTarget !== SortTarget.Key && !isDefaultOrdering(read);
      looked += isSorted || hasRevisionFilters(read) ? count : returned;
      return looked > limits.sliceKeysMax || (!read.keysOnly && returned > admissionFigures.shortListKeysMax);
    });
  }

  sizeOf(key: string): number {
    return this.deps.keeper.busy ? 0 : this.deps.core.state.mvcc.index.sizeOf(key);
  }

  names(caller: Caller): KeyNames {
    return this.readableBy(caller);
  }

  readTxn(request: TxnRequest, caller: Caller): Steps<TxnResult | TxnReading> {
    assert(isTxnReadOnly(request), "a transaction outside the log only reads");
    const { compares, success, failure } = request;
    // As in etcd, it needs no permission, and so no name either.
    const isEmpty = compares.length + success.length + failure.length === 0;
    return (isEmpty ? this.readable() : this.readableBy(caller)).readTxn(request);
  }

  get watchStreams(): ReadonlySet<WatchStream> {
    return this.deps.hub.openStreams;
  }

  watch(outlet: WatchOutlet): WatchStream {
    this.deps.keeper.checkJoined();
    return this.deps.hub.open(outlet);
  }

  private readableBy({ identity }: Caller): MvccStore {
    checkCurrent(this.deps.core.state.auth, identity);
    return this.readable();
  }

  private readable(): MvccStore {
    this.deps.keeper.checkReadable();
    return this.deps.core.state.mvcc;
  }
}

function short(request: RangeRequest): RangeRequest {
  assert(request.countOnly || isSingleKey(request), "many keys are read in steps");
  return request;
}
