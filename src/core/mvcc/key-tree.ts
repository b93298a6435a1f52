/**
 * A counted B-tree. Its leaves hold the keys in byte order and are linked both ways. Each inner node knows
 * how many live keys are below it. So the count of a range takes two descents and no walk over the keys.
 *
 * Example with two keys in a leaf: (a, b) (c, d†) (e). d is deleted and not yet compacted, so the leaves have
 * 2, 1 and 1 live keys, and the root has 4. To count the keys from b on, the tree looks into the first leaf,
 * which has one of them, and adds the known 1 + 1 of the other leaves: 3.
 *
 * A deleted key keeps its slot until a compaction drops it, so nodes shrink only in `pruneLeaf`. A leaf that
 * became small is joined with its right neighbour if they have the same parent. An empty leaf is removed.
 */
import { assert } from "../../base/assert.js";
import type { Revision } from "../../base/brand.js";
import { isExternal } from "../../base/bytes.js";
import { storeError } from "../../base/etcd/errors.js";
import { pageGapBytes } from "../../base/heap-pages.js";
import { KeyBranch, type Node } from "./key-branch.js";
import { type Dropped, KeyLeaf, leafKeysMax } from "./key-leaf.js";

const childrenMax = 64;

export class KeyTree {
  /** The result of the last `seek`: a leaf, and in it the first slot with a key ≥ the sought one. */
  leaf = new KeyLeaf();
  slot = 0;
  /** Of the keys, alive or deleted, that are too long for the heap. */
  externalBytes = 0;
  /** What the others leave empty in the pages of the heap. */
  gapBytes = 0;
  private root: Node = this.leaf;
  /** Number of branch levels above the leaves. */
  private height = 0;
  /** The path of the last `seek` from the root: the branches, and the index of the child taken in each. */
  private readonly path: KeyBranch[] = [];
  private readonly pathChildren: number[] = [];

  /** Number of keys that exist now. */
  get live(): number {
    return this.root.live;
  }

  /** The last revision at which a key was created or deleted. */
  get changedMain(): Revision {
    return this.root.changedMain;
  }

  /** Sets `leaf` and `slot`. Returns true if the tree has `key`, alive or deleted. */
  seek(key: string): boolean {
    let node = this.root;
    for (let level = 0; level < this.height; level++) {
      const branch = node as KeyBranch;
      const child = branch.childFor(key);
      this.path[level] = branch;
      this.pathChildren[level] = child;
      node = branch.children[child]!;
    }
    const leaf = node as KeyLeaf;
    this.leaf = leaf;
    this.slot = leaf.lowerBound(key);
    return this.slot < leaf.size && leaf.keys[this.slot] === key;
  }

  /** Like `seek`, but faster if `key` belongs in the leaf of the last `seek`. */
  seekNear(key: string): boolean {
    const { leaf } = this;
    const { keys, size } = leaf;
    if (size === 0 || key < keys[size - 1]!) {
      if (size === 0 || key < keys[0]!) return this.seek(key);
      this.slot = leaf.lowerBound(key);
      return keys[this.slot] === key;
    }
    const isLast = key === keys[size - 1];
    if (!isLast && leaf.next !== undefined) return this.seek(key);
    this.slot = isLast ? size - 1 : size;
    return isLast;
  }

  /**
   * Inserts `key` where the last `seek` for it ended. That `seek` must have returned false. The caller sets
   * the cell.
   */
  insert(key: string): void {
    if (this.leaf.size === leafKeysMax) {
      this.splitLeaf();
      this.seek(key);
    }
    this.leaf.insert(this.slot, key);
    this.countLong(key, 1);
  }

  /** Counts a key that was created (+1) or deleted (−1) at `main`, in all nodes on the path of the last `seek`. */
  changeLive(delta: 1 | -1, main: Revision): void {
    this.leaf.live += delta;
    this.leaf.changedMain = Math.max(this.leaf.changedMain, main);
    for (let level = 0; level < this.height; level++) {
      const branch = this.path[level]!;
      branch.live += delta;
      branch.changedMain = Math.max(branch.changedMain, main);
    }
  }

  /** Adds to the bytes of the key of the last `seek`. */
  changeBytes(delta: number): void {
    if (delta === 0) return;
    this.leaf.bytes += delta;
    for (let level = 0; level < this.height; level++) this.path[level]!.bytes += delta;
  }

  /** Returns the bytes of the keys from `start` (included) to `end` (excluded; undefined: no end) with their newest values. */
  bytesOf(start: string, end: string | undefined): number {
    return this.sum(start, end, {
      ofNode: ({ bytes }) => bytes,
      ofSlots: (leaf, first, last) => leaf.sizeOf(first, last),
    });
  }

  /**
   * Returns how many keys from `start` (included) to `end` (excluded; undefined: no end) exist at `atMain`.
   * Looks into leaves only at the two borders, and where keys were created or deleted after `atMain`.
   */
  count(start: string, end: string | undefined, atMain: Revision): number {
    return this.sum(start, end, {
      ofNode: ({ live, changedMain }) => (changedMain <= atMain ? live : undefined),
      ofSlots: (leaf, first, last) => leaf.liveAt(first, last, atMain),
    });
  }

  private sum(start: string, end: string | undefined, measure: Measure): number {
    return end !== undefined && end <= start ? 0 : sumBelow(this.root, this.height, start, end, measure);
  }

  /** Seeks the live key that has `rank` live keys before it. `rank` must be below `live`. */
  seekRank(rank: number): void {
    let node = this.root;
    let rest = rank;
    for (let level = 0; level < this.height; level++) {
      const { children } = node as KeyBranch;
      let child = 0;
      while (rest >= children[child]!.live) rest -= children[child++]!.live;
      this.path[level] = node as KeyBranch;
      this.pathChildren[level] = child;
      node = children[child]!;
    }
    const leaf = node as KeyLeaf;
    let slot = 0;
    for (; ; slot++) {
      if (!leaf.isLive(slot)) continue;
      if (rest === 0) break;
      rest--;
    }
    this.leaf = leaf;
    this.slot = slot;
  }

  /**
   * Prunes the leaf that holds the first key ≥ `from` (see KeyLeaf.prune). Returns the first key of the next
   * leaf, undefined after the last one, and how many keys it looked at.
   */
  pruneLeaf(
    from: string,
    compacted: Revision,
    dropped: Dropped,
  ): { readonly next: string | undefined; readonly examined: number } {
    this.seek(from);
    const { leaf } = this;
    const examined = leaf.size;
    const hasLongKeys = this.externalBytes + this.gapBytes > 0;
    if (hasLongKeys) this.countLongIn(leaf, -1);
    leaf.prune(compacted, dropped);
    if (hasLongKeys) this.countLongIn(leaf, 1);
    const next = leaf.next?.keys[0];
    if (leaf.size === 0) this.removeLeaf();
    else if (leaf.size < examined) this.joinRight();
    return { next, examined };
  }

  private countLongIn({ keys, size }: KeyLeaf, sign: 1 | -1): void {
    for (let slot = 0; slot < size; slot++) this.countLong(keys[slot]!, sign);
  }

  private countLong(key: string, sign: 1 | -1): void {
    if (isExternal(key)) this.externalBytes += sign * key.length;
    else this.gapBytes += sign * pageGapBytes(key.length);
  }

  private splitLeaf(): void {
    const { leaf } = this;
    const right = new KeyLeaf();
    // If keys arrive in ascending order, the old leaf stays full: no key will come between its keys.
    const isAppend = leaf.next === undefined && this.slot === leaf.size;
    leaf.moveTail(isAppend ? leaf.size - 1 : leaf.size >>> 1, right);
    right.previous = leaf;
    right.next = leaf.next;
    if (leaf.next !== undefined) leaf.next.previous = right;
    leaf.next = right;
    this.insertSibling(right, right.keys[0]!);
  }

  /** Inserts `right` after the node at the end of the path, and splits the branches above as needed. */
  private insertSibling(right: Node, low: string): void {
    let node: Node = right;
    let nodeLow = low;
    for (let level = this.height - 1; level >= 0; level--) {
      const branch = this.path[level]!;
      const at = this.pathChildren[level]! + 1;
      branch.children.splice(at, 0, node);
      branch.lows.splice(at, 0, nodeLow);
      if (branch.children.length <= childrenMax) return;
      const isAppend = at === branch.children.length - 1;
      const from = isAppend ? branch.children.length - 2 : branch.children.length >>> 1;
      const sibling = new KeyBranch();
      nodeLow = branch.lows[from]!;
      sibling.children.push(...branch.children.splice(from));
      sibling.lows.push(...branch.lows.splice(from));
      sibling.changedMain = branch.changedMain;
      branch.recount();
      sibling.recount();
      node = sibling;
    }
    const root = new KeyBranch();
    root.children.push(this.root, node);
    root.lows.push("", nodeLow);
    root.changedMain = Math.max(this.root.changedMain, node.changedMain);
    root.recount();
    this.root = root;
    this.height++;
  }

  /** Removes the leaf of the last `seek`, which is empty, from the tree. */
  private removeLeaf(): void {
    if (this.height === 0) return;
    const { leaf } = this;
    if (leaf.previous !== undefined) leaf.previous.next = leaf.next;
    if (leaf.next !== undefined) leaf.next.previous = leaf.previous;
    let level = this.height - 1;
    while (level > 0 && this.path[level]!.children.length === 1) level--;
    assert(this.path[level]!.children.length > 1, "a root branch has at least two children");
    this.removeChild(this.path[level]!, this.pathChildren[level]!);
    this.lowerRoot();
  }

  /**
   * Joins the leaf of the last `seek` with its right neighbour if together they fill at most three quarters
   * of a leaf.
   */
  private joinRight(): void {
    if (this.height === 0) return;
    const { leaf } = this;
    const parent = this.path[this.height - 1]!;
    const at = this.pathChildren[this.height - 1]! + 1;
    const right = parent.children[at] as KeyLeaf | undefined;
    if (right === undefined || leaf.size + right.size > leafKeysMax * 0.75) return;
    leaf.absorb(right);
    leaf.next = right.next;
    if (right.next !== undefined) right.next.previous = leaf;
    this.removeChild(parent, at);
    this.lowerRoot();
  }

  private removeChild(branch: KeyBranch, at: number): void {
    branch.children.splice(at, 1);
    branch.lows.splice(at, 1);
    branch.recount();
  }

  private lowerRoot(): void {
    while (this.height > 0 && (this.root as KeyBranch).children.length === 1) {
      this.root = (this.root as KeyBranch).children[0]!;
      this.height--;
    }
  }
}

/** Stands in for a tree whose memory was freed. Whoever still reads it gets StoreError Stopped. */
export class ClosedTree extends KeyTree {
  override seek(): never {
    throw storeError("Stopped");
  }

  override count(): never {
    throw storeError("Stopped");
  }
}

/** Adds up something over a range of keys. */
interface Measure {
  /** Of all keys below a node; undefined if its children must be asked. */
  readonly ofNode: (node: Node) => number | undefined;
  readonly ofSlots: (leaf: KeyLeaf, first: number, end: number) => number;
}

/** `start` is undefined if all keys of the node are at or above it, and `end` if all of them are below it. */
function sumBelow(
  node: Node,
  level: number,
  start: string | undefined,
  end: string | undefined,
  measure: Measure,
): number {
  const whole = start === undefined && end === undefined ? measure.ofNode(node) : undefined;
  if (whole !== undefined) return whole;
  if (level === 0) {
    const leaf = node as KeyLeaf;
    const firstSlot = start === undefined ? 0 : leaf.lowerBound(start);
    return measure.ofSlots(leaf, firstSlot, end === undefined ? leaf.size : leaf.lowerBound(end));
  }
  const branch = node as KeyBranch;
  const first = start === undefined ? 0 : branch.childFor(start);
  const last = end === undefined ? branch.children.length - 1 : branch.childFor(end);
  let sum = 0;
  for (let child = first; child <= last; child++) {
    const [from, to] = [child === first ? start : undefined, child === last ? end : undefined];
    sum += sumBelow(branch.children[child]!, level - 1, from, to, measure);
  }
  return sum;
}
