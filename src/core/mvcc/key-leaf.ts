/**
 * A leaf of the key tree: up to `leafKeysMax` keys in byte order, with their revisions.
 *
 * A million keys must not be a million objects for the garbage collector to trace. So the newest revisions of
 * all keys in a leaf lie in one flat array, with five numbers for each key (a *cell*). Only a key that was
 * written more than once since the last compaction has an array for its older revisions, oldest first, with
 * the same five numbers for each. One of them is the size of key and value, so that the bytes of a range are known without its values.
 *
 * Worked example: put k at 4.0, put k at 6.1, delete k at 7.0, put k at 9.0. The cell of k is
 *   main 9, sub 0, create 9, version 1
 * and its older revisions are (without their sizes)
 *   4,0,4,1 | 6,1,4,2 | 7,0,0,0
 * Version 0 marks a tombstone. A tombstone ends a generation, and the next put begins a new one at version 1.
 * A read at revision 6 sees version 2, a read at 7 or 8 sees no key, and a read at 9 sees version 1.
 *
 * A compaction at 6 leaves 6,1,4,2 | 7,0,0,0 and the cell. A compaction at 7 leaves the tombstone and the
 * cell; the tombstone stays as long as 7 is the compacted revision. A compaction at 8 leaves only the cell.
 *
 * A full member must be able to delete all its keys. So the tombstone of a key with one revision takes no memory: that revision
 * is *folded* into the three numbers that a tombstone does not need. A negative version marks such a cell.
 */
import { assert } from "../../base/assert.js";
import type { Revision } from "../../base/brand.js";

/** Large enough for few inner nodes, small enough for cheap inserts. */
export const leafKeysMax = 64;

/**
 * A list of older revisions with at most this many numbers is copied when it grows. V8 would give it room for 16 numbers
 * more than it needs.
 */
const shortListNumbers = 32;

/** Numbers of a cell: main, sub, create, version, size. */
export const cellSize = 5;

/** Two numbers share a place of a folded cell: version and sub, and size and the distance from create to main. Both stay below 2^53. */
const foldBase = 2 ** 26;

/**
 * The cells of this many leaves share one allocation of 80 KiB. Each leaf needs its part for a long time.
 * Allocated one by one between short-lived objects, they would keep the freed memory around them from going
 * back to the system (10 MB with 200,000 keys).
 */
const leavesPerBuffer = 32;
let buffer = new Float64Array(0);
let bufferUsed = 0;

function allocateCells(): Float64Array {
  if (bufferUsed === buffer.length) {
    buffer = new Float64Array(leavesPerBuffer * leafKeysMax * cellSize);
    bufferUsed = 0;
  }
  const start = bufferUsed;
  bufferUsed += leafKeysMax * cellSize;
  return buffer.subarray(start, bufferUsed);
}

/** What the revisions of one key take, in bytes of keys and values. `KeyLeaf.useAt` sets it. */
export class KeyUse {
  /** Of the newest revision; 0 if the key does not exist. */
  bytes = 0;
  /** Of the revisions before it, which the next compaction drops. */
  olderBytes = 0;
  /** The newest revision, which may be a tombstone. */
  main: Revision = 0;
  exists = false;
}

export interface KeyRevision {
  readonly main: Revision;
  readonly sub: number;
  /** The revision that began the generation; 0 for a tombstone. */
  readonly create: Revision;
  /** 1 for the first revision of a generation; 0 for a tombstone. */
  readonly version: number;
}

/** Gets each revision that a compaction removes from the index. */
export type Dropped = (main: Revision, sub: number) => void;

export class KeyLeaf {
  /** In ascending order in the slots 0 to size − 1. The other slots are unused. */
  readonly keys: string[] = new Array<string>(leafKeysMax);
  readonly cells = allocateCells();
  /** Older revisions by slot. The whole array is absent while no key of the leaf has any. */
  older: (number[] | undefined)[] | undefined;
  size = 0;
  /** Number of keys whose newest revision is not a tombstone. */
  live = 0;
  /** Sum of the sizes of these keys. */
  bytes = 0;
  /**
   * At this main revision and later ones, exactly `live` keys of the leaf exist: none was created or deleted
   * after it.
   */
  changedMain: Revision = 0;
  previous: KeyLeaf | undefined;
  next: KeyLeaf | undefined;

  /** Returns the first slot with a key ≥ `key`; `size` if there is none. */
  lowerBound(key: string): number {
    const { keys } = this;
    let low = 0;
    let high = this.size;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (keys[middle]! < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Makes room for `key` at `slot`. The leaf must not be full. The caller sets the cell. */
  insert(slot: number, key: string): void {
    const { keys, cells, older, size } = this;
    assert(size < leafKeysMax && slot <= size, "a key is inserted into a leaf with a free slot");
    if (slot < size) {
      for (let at = size; at > slot; at--) keys[at] = keys[at - 1]!;
      cells.copyWithin((slot + 1) * cellSize, slot * cellSize, size * cellSize);
    }
    keys[slot] = key;
    older?.splice(slot, 0, undefined);
    this.size = size + 1;
  }

  /** `sizeBytes`: of key and value; 0 for a tombstone. */
  set(slot: number, main: Revision, sub: number, create: Revision, version: number, sizeBytes = 0): void {
    const { cells } = this;
    const at = slot * cellSize;
    cells[at] = main;
    cells[at + 1] = sub;
    cells[at + 2] = create;
    cells[at + 3] = version;
    cells[at + 4] = sizeBytes;
  }

  /** Returns the size of the key and its newest value; 0 if the key was deleted. */
  sizeAt(slot: number): number {
    return this.isLive(slot) ? this.cells[slot * cellSize + 4]! : 0;
  }

  /** False if the newest revision is a tombstone. */
  isLive(slot: number): boolean {
    return this.cells[slot * cellSize + 3]! > 0;
  }

  /** Adds a tombstone as the newest revision of `slot`. */
  delete(slot: number, main: Revision, sub: number): void {
    const last = this.newest(slot);
    const sizeBytes = this.sizeAt(slot);
    const age = last.main - last.create;
    const fits = age >= 0 && Math.max(last.sub, last.version, sizeBytes, age / 2) < foldBase;
    if (last.version > 0 && fits && this.older?.[slot] === undefined) {
      this.set(slot, main, sub, last.main, -(last.version * foldBase + last.sub), age * foldBase + sizeBytes);
      return;
    }
    this.retire(slot);
    this.set(slot, main, sub, 0, 0);
  }

  /** The older revisions of `slot`. A folded one gets a new list. */
  private olderOf(slot: number): number[] | undefined {
    const { cells } = this;
    const at = slot * cellSize;
    const folded = -cells[at + 3]!;
    if (folded <= 0) return this.older?.[slot];
    const main = cells[at + 2]!;
    const create = main - Math.floor(cells[at + 4]! / foldBase);
    return [main, folded % foldBase, create, Math.floor(folded / foldBase), cells[at + 4]! % foldBase];
  }

  /** Returns the sum of these sizes. */
  sizeOf(firstSlot: number, endSlot: number): number {
    let bytes = 0;
    for (let slot = firstSlot; slot < endSlot; slot++) bytes += this.sizeAt(slot);
    return bytes;
  }

  /** Moves the newest revision of `slot` to the older ones. The caller then sets the new cell. */
  retire(slot: number): void {
    const { cells } = this;
    const at = slot * cellSize;
    this.older ??= new Array<number[] | undefined>(this.size).fill(undefined);
    const list = this.olderOf(slot);
    const revision = this.isLive(slot)
      ? [cells[at]!, cells[at + 1]!, cells[at + 2]!, cells[at + 3]!, cells[at + 4]!]
      : [cells[at]!, cells[at + 1]!, 0, 0, 0];
    if (list === undefined) this.older[slot] = revision;
    else if (list.length > shortListNumbers) list.push(...revision);
    else this.older[slot] = list.concat(revision);
  }

  newest(slot: number): KeyRevision {
    return revisionIn(this.cells, slot * cellSize);
  }

  /** Returns the newest revision of `slot` at or below `atMain`, which may be a tombstone. */
  revisionAt(slot: number, atMain: Revision): KeyRevision | undefined {
    if (this.cells[slot * cellSize]! <= atMain) return this.newest(slot);
    const list = this.olderOf(slot);
    if (list === undefined) return undefined;
    const count = olderUpTo(list, atMain);
    return count === 0 ? undefined : revisionIn(list, (count - 1) * cellSize);
  }

  /** The same among the revisions before `main`.`sub`. */
  revisionBefore(slot: number, main: Revision, sub: number): KeyRevision | undefined {
    const list = this.olderOf(slot) ?? [];
    let found = this.revisionAt(slot, main);
    for (let count = olderUpTo(list, main); found?.main === main && found.sub >= sub; count--)
      found = count === 0 ? undefined : revisionIn(list, (count - 1) * cellSize);
    return found;
  }

  /** Returns the size of the key and its value at `atMain`; 0 if the key does not exist there. */
  sizeAtRevision(slot: number, atMain: Revision): number {
    if (this.cells[slot * cellSize]! <= atMain) return this.sizeAt(slot);
    const list = this.olderOf(slot) ?? [];
    return list[olderUpTo(list, atMain) * cellSize - 1] ?? 0;
  }

  /** Returns how many keys of these slots exist at `atMain`. */
  liveAt(firstSlot: number, endSlot: number, atMain: Revision): number {
    let live = 0;
    for (let slot = firstSlot; slot < endSlot; slot++) if (this.isLiveAt(slot, atMain)) live++;
    return live;
  }

  private isLiveAt(slot: number, atMain: Revision): boolean {
    const { cells } = this;
    const at = slot * cellSize;
    if (cells[at]! <= atMain) return cells[at + 3]! > 0;
    const list = this.olderOf(slot);
    if (list === undefined) return false;
    const count = olderUpTo(list, atMain);
    return count > 0 && list[count * cellSize - 2] !== 0;
  }

  /** Sets `use` to what the key of `slot` takes at `atMain`. Returns false if it was created later. */
  useAt(slot: number, atMain: Revision, use: KeyUse): boolean {
    const { cells } = this;
    const at = slot * cellSize;
    const list = this.olderOf(slot);
    const isNewest = cells[at]! <= atMain;
    const olderCount =
      list === undefined ? 0 : isNewest ? list.length / cellSize : olderUpTo(list, atMain) - 1;
    if (!isNewest && (list === undefined || olderCount < 0)) return false;
    const keyBytes = this.keys[slot]!.length;
    use.olderBytes = 0;
    for (let older = 0; older < olderCount; older++)
      use.olderBytes += list![older * cellSize + 4]! || keyBytes;
    const [numbers, newest] = isNewest ? [cells, at] : [list!, olderCount * cellSize];
    use.main = numbers[newest]!;
    use.exists = numbers[newest + 3]! > 0;
    use.bytes = use.exists ? numbers[newest + 4]! : 0;
    // A tombstone is stored with its key.
    if (!use.exists) use.olderBytes += keyBytes;
    return true;
  }

  /** Moves the slots from `from` on to `target`, which must be empty, and counts the live keys and bytes of both leaves again. */
  moveTail(from: number, target: KeyLeaf): void {
    assert(target.size === 0, "a leaf is split into an empty one");
    target.take(this, from);
    this.size = from;
    if (this.older !== undefined) this.older.length = from;
    this.recount();
    target.recount();
    target.changedMain = this.changedMain;
  }

  /** Appends all slots of `right`. Its keys must be greater than those of this leaf, and all must fit. */
  absorb(right: KeyLeaf): void {
    assert(this.size + right.size <= leafKeysMax, "joined leaves fit into one");
    assert(
      this.size === 0 || right.size === 0 || this.keys[this.size - 1]! < right.keys[0]!,
      "joined leaves are in key order",
    );
    this.take(right, 0);
    this.live += right.live;
    this.bytes += right.bytes;
    this.changedMain = Math.max(this.changedMain, right.changedMain);
  }

  /** Drops the revisions that no read at `compacted` or later can see, and the keys that have none left. */
  prune(compacted: Revision, dropped: Dropped): void {
    const { keys, cells } = this;
    let kept = 0;
    let keptOlder: (number[] | undefined)[] | undefined;
    for (let slot = 0; slot < this.size; slot++) {
      const at = slot * cellSize;
      const main = cells[at]!;
      // A read below the tombstone may see a folded revision, so that stays in its cell until the tombstone is compacted.
      const older = main <= compacted ? this.olderOf(slot) : this.older?.[slot];
      const list = main <= compacted ? undefined : prunedOlder(older, compacted);
      for (let gone = 0; gone < (older?.length ?? 0) - (list?.length ?? 0); gone += cellSize)
        dropped(older![gone]!, older![gone + 1]!);
      if (!this.isLive(slot) && main < compacted) {
        dropped(main, cells[at + 1]!);
        continue;
      }
      if (!this.isLive(slot) && main === compacted) cells.fill(0, at + 2, at + cellSize);
      if (kept < slot) {
        keys[kept] = keys[slot]!;
        cells.copyWithin(kept * cellSize, at, at + cellSize);
      }
      if (list !== undefined) {
        keptOlder ??= [];
        keptOlder[kept] = list;
      }
      kept++;
    }
    keys.fill("", kept, this.size);
    if (keptOlder !== undefined) keptOlder.length = kept;
    this.older = keptOlder;
    this.size = kept;
    assert(this.live <= kept, "a compaction drops no key that exists");
  }

  private take(source: KeyLeaf, from: number): void {
    const moved = source.size - from;
    for (let slot = 0; slot < moved; slot++) {
      this.keys[this.size + slot] = source.keys[from + slot]!;
      source.keys[from + slot] = "";
    }
    this.cells.set(source.cells.subarray(from * cellSize, source.size * cellSize), this.size * cellSize);
    if (source.older !== undefined || this.older !== undefined) {
      const mine = this.older ?? new Array<number[] | undefined>(this.size).fill(undefined);
      for (let slot = 0; slot < moved; slot++) mine.push(source.older?.[from + slot]);
      this.older = mine;
    }
    this.size += moved;
  }

  private recount(): void {
    let live = 0;
    for (let slot = 0; slot < this.size; slot++) if (this.isLive(slot)) live++;
    this.live = live;
    this.bytes = this.sizeOf(0, this.size);
  }
}

/** `numbers`: cells, or older revisions. */
function revisionIn(numbers: ArrayLike<number>, at: number): KeyRevision {
  const version = Math.max(numbers[at + 3]!, 0);
  return { main: numbers[at]!, sub: numbers[at + 1]!, create: version === 0 ? 0 : numbers[at + 2]!, version };
}

/** Returns how many of the revisions in `list` have a main revision at or below `atMain`. */
function olderUpTo(list: readonly number[], atMain: Revision): number {
  let low = 0;
  let high = list.length / cellSize;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (list[middle * cellSize]! <= atMain) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Returns the revisions that reads at `compacted` or later need. A tombstone at `compacted` itself stays, as
 * in etcd.
 */
function prunedOlder(list: number[] | undefined, compacted: Revision): number[] | undefined {
  if (list === undefined) return undefined;
  let first = olderUpTo(list, compacted) - 1;
  if (first < 0) return list;
  const isTombstone = list[first * cellSize + 3] === 0;
  if (isTombstone && list[first * cellSize]! < compacted) first++;
  if (first === 0) return list;
  const kept = list.slice(first * cellSize);
  return kept.length === 0 ? undefined : kept;
}
