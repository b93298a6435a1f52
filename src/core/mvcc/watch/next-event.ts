/**
 * Lets a watch skip the revisions that have nothing for it. The key index knows when a few keys have changed, so their watch need not read
 * the history of all the others. Most watches that clients resume after a restart have missed nothing, and are live at once.
 */
import type { Revision } from "../../../base/brand.js";
import type { MvccStore } from "../store.js";
import { type Watch, watchedInterval } from "./watch.js";

/** A watch skips to its next event if at most so many of its keys have changed. The search takes up to 0.3 µs for each. */
export const skippingKeysMax = 16;

/**
 * Returns a revision from `next` on, below which the watch has no event; at most the one after the store's, or the first one of a gap. It is `next` itself if the watch
 * has more than `keysMax` keys or many changed ones, and if it must end for a compaction or a gap.
 */
export function nextEventRevision(store: MvccStore, watch: Watch, next: Revision, keysMax: number): Revision {
  const { revision } = store;
  if (next > revision || store.watchableFrom(next) !== next) return next;
  const first = store.index.firstChangeFrom(watchedInterval(watch), next, keysMax, skippingKeysMax);
  return Math.min(first, revision + 1, store.gaps.lastBeforeGap(next) + 1);
}
