/** Brings values into memory before they are read (`Fetch` in contract.ts). Nothing here changes the store. */

import type { Revision } from "../../base/brand.js";
import { bytesToLatin1 } from "../../base/bytes.js";
import { intervalOf, isSingleKey, type KeyInterval, keyAlone } from "../../base/key-interval.js";
import { limits } from "../../base/limits.js";
import type { Steps } from "../../base/steps.js";
import type { Fetch, RevisionId, RevisionLog } from "./contract.js";
import type { KeyIndex, KeyVisitor } from "./key-index.js";
import {
  type Compare,
  CompareTarget,
  type DeleteRangeRequest,
  type PutRequest,
  type RangeRequest,
  type TxnRequest,
  withoutPrevKv,
} from "./requests.js";

/**
 * Fetches the values of the first keys of an interval, as far as `isWanted` asks for them. Looks at no more than `keysMax` keys. Returns
 * the key at which it stopped; undefined if the interval is done.
 */
export function* fetchValues(
  { index, log }: { readonly index: KeyIndex; readonly log: RevisionLog },
  interval: KeyInterval,
  {
    atMain,
    subEnd,
    keysMax,
  }: { readonly atMain: Revision; readonly subEnd?: number | undefined; readonly keysMax: number },
  isWanted: KeyVisitor = () => true,
): Steps<string | undefined> {
  let fetch: Fetch | undefined;
  const add: KeyVisitor = (key, revision) => {
    const { main, sub } = revision;
    if (!isWanted(key, revision) || log.isInMemory(main, sub)) return true;
    fetch ??= log.fetch();
    fetch.add(main, sub);
    return !fetch.isFull;
  };
  const next = index.visit(interval, atMain, keysMax, add, subEnd);
  if (fetch !== undefined) yield fetch;
  return next;
}

/** The live watches that get the pair before each write (watch/watch-index.ts). */
export interface PreviousWatches {
  /** False if there is no such watch. */
  readonly wantAny: boolean;
  wantsPrevious(key: string): boolean;
}

export const noPreviousWatches: PreviousWatches = { wantAny: false, wantsPrevious: () => false };

/** The state in which a write looks for the pair that it replaces. */
interface WriteSource {
  readonly index: KeyIndex;
  readonly log: RevisionLog;
  readonly watches: PreviousWatches;
}

/** Returns the revision that a put replaces, if the put or a watch needs that pair and it is not in memory. */
export function missingForPut(
  { index, log, watches }: WriteSource,
  request: PutRequest,
): RevisionId | undefined {
  const isRead = request.prevKv || request.ignoreValue || request.ignoreLease;
  if (!isRead && !watches.wantAny) return undefined;
  const key = bytesToLatin1(request.key);
  if (!isRead && !watches.wantsPrevious(key)) return undefined;
  const previous = index.get(key, Number.POSITIVE_INFINITY);
  return previous === undefined || log.isInMemory(previous.main, previous.sub) ? undefined : previous;
}

export function fetchOne(log: RevisionLog, { main, sub }: RevisionId): Fetch {
  const fetch = log.fetch();
  fetch.add(main, sub);
  return fetch;
}

/**
 * Guesses the values that entries will need when they are applied, so that their reads run side by side, and while the log is synced.
 * It assumes that the compares of a transaction hold, and looks at the first keys of a range only.
 */
export class ValueGuess {
  readonly fetch: Fetch;

  constructor(private readonly source: WriteSource) {
    this.fetch = source.log.fetch();
  }

  put(request: PutRequest): void {
    const missing = missingForPut(this.source, request);
    if (missing !== undefined && !this.fetch.isFull) this.fetch.add(missing.main, missing.sub);
  }

  deleteRange(request: DeleteRangeRequest): void {
    this.keys(intervalOf(request), request.prevKv);
  }

  /** A key of a lease that ends. */
  deleteKey(key: string): void {
    this.keys(keyAlone(key), false);
  }

  /** `isAwaited` false: its responses are not read. */
  txn({ compares, success }: TxnRequest, isAwaited: boolean): void {
    for (const compare of compares) if (readsPairs(compare)) this.keys(intervalOf(compare), true);
    for (const op of success) {
      if (op.kind === "put") this.put(isAwaited ? op.request : withoutPrevKv(op.request));
      else if (op.kind === "deleteRange")
        this.deleteRange(isAwaited ? op.request : withoutPrevKv(op.request));
      else if (op.kind === "txn") this.txn(op.request, isAwaited);
      else if (op.kind === "range" && isAwaited && isOfOneValue(op.request))
        this.keys(intervalOf(op.request), true);
    }
  }

  /** `isRead` false: only for watches. */
  private keys(interval: KeyInterval, isRead: boolean): void {
    const { fetch, source } = this;
    if (fetch.isFull || !(isRead || source.watches.wantAny)) return;
    source.index.visit(interval, Number.POSITIVE_INFINITY, limits.txnKeysAtOnceMax, (key, { main, sub }) => {
      if (isRead || source.watches.wantsPrevious(key)) fetch.add(main, sub);
      return !fetch.isFull;
    });
  }
}

function isOfOneValue(range: RangeRequest): boolean {
  return isSingleKey(range) && range.revision === 0 && !range.countOnly && !range.keysOnly;
}

/** True if the key index does not have what is compared. */
export function readsPairs({ target }: Compare): boolean {
  return target === CompareTarget.Value || target === CompareTarget.Lease;
}
