/** Steps that bring values into memory before they are read (`Fetch` in contract.ts). They change nothing. */

import type { Revision } from "../../base/brand.js";
import type { KeyInterval } from "../../base/key-interval.js";
import type { Steps } from "../../base/steps.js";
import type { Fetch, RevisionLog } from "./contract.js";
import type { KeyIndex, KeyVisitor } from "./key-index.js";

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
