/** Brings values into memory before they are read (`Fetch` in contract.ts). Nothing here changes the store. */

import type { Steps } from "../../base/async/steps.js";
import type { Revision } from "../../base/brand.js";
import { bytesToLatin1 } from "../../base/bytes.js";
import type { KeyInterval } from "../../base/collections/key-interval.js";
import type { Fetch, FetchPurpose, RevisionId, RevisionLog } from "./contract.js";
import type { KeyIndex, KeyVisitor } from "./key-index/key-index.js";
import { type Compare, CompareTarget, type PutRequest } from "./requests.js";

interface FetchedKeys {
  readonly atMain: Revision;
  readonly subEnd?: number | undefined;
  readonly keysMax: number;
  readonly purpose: FetchPurpose;
}

/**
 * Fetches the values of the first keys of an interval, as far as `isWanted` asks for them. Looks at no more than `keysMax` keys. Returns
 * the key at which it stopped; undefined if the interval is done.
 */
export function* fetchValues(
  { index, log }: { readonly index: KeyIndex; readonly log: RevisionLog },
  interval: KeyInterval,
  { atMain, subEnd, keysMax, purpose }: FetchedKeys,
  isWanted: KeyVisitor = () => true,
): Steps<string | undefined> {
  let fetch: Fetch | undefined;
  const add: KeyVisitor = (id, revision) => {
    const { main, sub } = revision;
    if (!isWanted(id, revision) || log.isInMemory(main, sub)) return true;
    fetch ??= log.fetch(purpose);
    fetch.add(main, sub);
    return !fetch.isFull;
  };
  const next = index.visit(interval, atMain, keysMax, add, subEnd);
  if (fetch !== undefined) yield fetch;
  return next;
}

/** The watches that get the pair before each write (watch/watch-index.ts). */
export interface PreviousWatches {
  /** False if there is no such watch. */
  readonly wantAny: boolean;
  wantsPrevious(key: string): boolean;
}

/** All such watches of a store. */
export interface StoreWatches extends PreviousWatches {
  /** True while one of them lags, and so reads these pairs in a later turn. */
  readonly areBehind: boolean;
}

export const noPreviousWatches: StoreWatches = {
  wantAny: false,
  areBehind: false,
  wantsPrevious: () => false,
};

/** The state in which a write looks for the pair that it replaces. */
export interface WriteSource {
  readonly index: KeyIndex;
  readonly log: RevisionLog;
  readonly watches: StoreWatches;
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

/** A single value goes first, whoever it is for. */
export function fetchOne(log: RevisionLog, { main, sub }: RevisionId): Fetch {
  const fetch = log.fetch("client");
  fetch.add(main, sub);
  return fetch;
}

/** True if the key index does not have what is compared. */
export function readsPairs({ target }: Compare): boolean {
  return target === CompareTarget.Value || target === CompareTarget.Lease;
}
