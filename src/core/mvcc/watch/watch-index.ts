/**
 * Finds the watches of a key: in a map if they watch one key, in an interval tree if they watch a range.
 * Watches of the same key or range form one group, so that each write is looked up and encoded once for all
 * of them.
 */

import { assert } from "../../../base/assert.js";
import type { PreviousWatches } from "../fetch-values.js";
import { IntervalTree } from "./interval-tree.js";
import { type Watch, WatchGroup } from "./watch.js";
import { WatchOption } from "./watch-options.js";

export class WatchIndex implements PreviousWatches {
  private readonly keys = new Map<string, WatchGroup>();
  private readonly ranges = new IntervalTree<WatchGroup>();
  private count = 0;
  /** Number of the watches that want the pair before each write. */
  private previousWanted = 0;

  get size(): number {
    return this.count;
  }

  get wantAny(): boolean {
    return this.previousWanted > 0;
  }

  wantsPrevious(key: string): boolean {
    let isWanted = false;
    this.visit(key, (group) => {
      isWanted ||= group.previousWanted > 0;
    });
    return isWanted;
  }

  add(watch: Watch): void {
    assert(watch.group === undefined, "a watch is in one index at most");
    const group = this.groupOf(watch);
    watch.group = group;
    watch.slot = group.watches.length;
    group.watches.push(watch);
    if (watch.has(WatchOption.PrevKv)) {
      group.previousWanted++;
      this.previousWanted++;
    }
    this.count++;
  }

  remove(watch: Watch): void {
    const { group, slot } = watch;
    assert(group?.watches[slot] === watch, "only a watch in the index can be removed");
    const last = group.watches.pop()!;
    if (last !== watch) {
      group.watches[slot] = last;
      last.slot = slot;
    }
    watch.group = undefined;
    if (watch.has(WatchOption.PrevKv)) {
      group.previousWanted--;
      this.previousWanted--;
    }
    this.count--;
    if (group.watches.length === 0) this.drop(group);
  }

  /** Visits each group that watches `key` once. */
  visit(key: string, visit: (group: WatchGroup) => void): void {
    // V8 internalises a string even to look it up in an empty map, which costs more than all the rest.
    const group = this.keys.size === 0 ? undefined : this.keys.get(key);
    if (group !== undefined) visit(group);
    this.ranges.containing(key, visit);
  }

  private groupOf({ key, rangeEnd }: Watch): WatchGroup {
    const known = rangeEnd === "" ? this.keys.get(key) : this.ranges.get(key, endOf(rangeEnd));
    if (known !== undefined) return known;
    const group = new WatchGroup(key, rangeEnd);
    if (rangeEnd === "") this.keys.set(key, group);
    else this.ranges.add(key, endOf(rangeEnd), group);
    return group;
  }

  private drop({ key, rangeEnd }: WatchGroup): void {
    if (rangeEnd === "") this.keys.delete(key);
    else this.ranges.remove(key, endOf(rangeEnd));
  }
}

/** The range end "\0" means that the range has no end (see KeySpan). */
function endOf(rangeEnd: string): string | undefined {
  return rangeEnd === "\0" ? undefined : rangeEnd;
}
