/**
 * Sorts millions of items in steps of some milliseconds. The items come in runs. Each one is sorted, and merged with those
 * before like the digits of a binary counter, so that each item is merged log n times at most.
 *
 * Example with runs of one item, for 3 1 4 2: the runs are (3), (1 3), (1 3)(4), (1 2 3 4).
 */

import type { Steps } from "../async/steps.js";
import { limits } from "../limits.js";

interface StepSortOptions<Item> {
  /** Items that are equal stay in the order in which they came. */
  readonly compare: (a: Item, b: Item) => number;
  /** Only the first items are kept. */
  readonly itemsMax: number;
}

export class StepSort<Item> {
  private readonly runs: Item[][] = [];

  constructor(private readonly options: StepSortOptions<Item>) {}

  /** Adds at most limits.sliceKeysMax items, and changes the list. */
  *add(items: Item[]): Steps<void> {
    const { compare, itemsMax } = this.options;
    const { runs } = this;
    let run = items.sort(compare);
    run.length = Math.min(run.length, itemsMax);
    for (
      let before = runs.at(-1);
      before !== undefined && before.length <= run.length;
      before = runs.at(-1)
    ) {
      runs.pop();
      run = yield* this.merge(before, run);
    }
    runs.push(run);
  }

  /** Returns all items in order. */
  *finish(): Steps<readonly Item[]> {
    const { runs } = this;
    let all = runs.pop() ?? [];
    for (let before = runs.pop(); before !== undefined; before = runs.pop())
      all = yield* this.merge(before, all);
    return all;
  }

  /** Merges two sorted lists. Of equal items, those of `before` come first. */
  private *merge(before: readonly Item[], after: readonly Item[]): Steps<Item[]> {
    const { compare, itemsMax } = this.options;
    const merged: Item[] = [];
    const count = Math.min(before.length + after.length, itemsMax);
    for (let left = 0, right = 0; merged.length < count;) {
      const isLeft =
        right === after.length || (left < before.length && compare(before[left]!, after[right]!) <= 0);
      merged.push(isLeft ? before[left++]! : after[right++]!);
      if (merged.length % limits.sliceKeysMax === 0) yield;
    }
    return merged;
  }
}

/** Returns the items in order. */
export function* sortInSteps<Item>(
  items: readonly Item[],
  compare: (a: Item, b: Item) => number,
): Steps<readonly Item[]> {
  const sort = new StepSort<Item>({ compare, itemsMax: Number.POSITIVE_INFINITY });
  for (let from = 0; from < items.length; from += limits.sliceKeysMax) {
    if (from > 0) yield;
    yield* sort.add(items.slice(from, from + limits.sliceKeysMax));
  }
  return yield* sort.finish();
}
