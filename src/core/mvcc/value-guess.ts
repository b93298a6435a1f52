/**
 * Guesses the values that requests will need when they run, so that their reads run side by side, and while the log is synced. It takes
 * the branch of a transaction that the key index suggests now, and looks at the first keys of a range only.
 */
import { intervalOf, isSingleKey, type KeyInterval, keyAlone } from "../../base/collections/key-interval.js";
import { limits } from "../../base/limits.js";
import type { Fetch, FetchPurpose } from "./contract.js";
import { missingForPut, readsPairs, type WriteSource } from "./fetch-values.js";
import {
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type TxnRequest,
  withoutPrevKv,
} from "./requests.js";
import { failsByIndex } from "./txn-plan.js";

export class ValueGuess {
  readonly fetch: Fetch;
  /** Thousands of operations may name the same keys, which add no bytes to the fetch. */
  private keysLeft: number = limits.sliceKeysMax;

  constructor(
    private readonly source: WriteSource,
    purpose: FetchPurpose,
  ) {
    this.fetch = source.log.fetch(purpose);
  }

  /** True if it looks at no more keys. */
  get isFull(): boolean {
    return this.keysLeft <= 0 || this.fetch.isFull;
  }

  put(request: PutRequest): void {
    if (this.isFull) return;
    this.keysLeft--;
    const missing = missingForPut(this.source, request);
    if (missing !== undefined) this.fetch.add(missing.main, missing.sub);
  }

  deleteRange(request: DeleteRangeRequest): void {
    this.keys(intervalOf(request), request.prevKv);
  }

  /** A key of a lease that ends. */
  deleteKey(key: string): void {
    this.keys(keyAlone(key), false);
  }

  /** `isAwaited` false: its responses are not read. */
  txn({ compares, success, failure }: TxnRequest, isAwaited: boolean): void {
    for (const compare of compares) if (readsPairs(compare)) this.keys(intervalOf(compare), true, 1);
    const fails = compares.some((compare) => failsByIndex(this.source, compare));
    for (const op of fails ? failure : success) {
      if (op.kind === "put") this.put(isAwaited ? op.request : withoutPrevKv(op.request));
      else if (op.kind === "deleteRange")
        this.deleteRange(isAwaited ? op.request : withoutPrevKv(op.request));
      else if (op.kind === "txn") this.txn(op.request, isAwaited);
      else if (op.kind === "range" && isAwaited && isOfOneValue(op.request))
        this.keys(intervalOf(op.request), true);
    }
  }

  /** `isRead` false: only for watches. */
  private keys(interval: KeyInterval, isRead: boolean, keysMax: number = limits.txnKeysAtOnceMax): void {
    const { fetch, source } = this;
    if (this.isFull || !(isRead || source.watches.wantAny)) return;
    source.index.visit(interval, Number.POSITIVE_INFINITY, keysMax, (id, { main, sub }) => {
      if (isRead || source.watches.wantsPrevious(source.index.keyOf(id))) fetch.add(main, sub);
      this.keysLeft--;
      return !this.isFull;
    });
  }
}

function isOfOneValue(range: RangeRequest): boolean {
  return isSingleKey(range) && range.revision === 0 && !range.countOnly && !range.keysOnly;
}
