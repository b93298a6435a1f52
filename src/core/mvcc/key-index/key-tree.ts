/**
 * A counted B-tree. Its leaves hold the keys in byte order and are linked both ways. Each inner node knows
 * how many live keys are below it. So the count of a range takes two descents and no walk over the keys.
 *
 * Example with two keys in a leaf: (a, b) (c, d†) (e). d is deleted and not yet compacted, so the leaves have
 * 2, 1 and 1 live keys, and the root has 4. To count the keys from b on, the tree looks into the first leaf,
 * which has one of them, and adds the known 1 + 1 of the other leaves: 3.
 *
 * A deleted key keeps its slot until a compaction drops it, so nodes shrink only in `pruneLeaf`. Small neighbours
 * with the same parent are joined. Only the root may be an empty leaf.
 */
import { assert } from "../../../base/assert.js";
import type { Revision } from "../../../base/brand.js";
import { bytesToLatin1, latin1ToBytes } from "../../../base/bytes.js";
import type { KeyId } from "../contract.js";
import { Arena } from "./arena.js";
import { KeyBranch, type KeyNode, separatorBytesMax } from "./key-branch.js";
import { type DropListener, KeyLeaf } from "./key-leaf.js";
import { entriesBytesMax, KeyPage, pageKeysMax } from "./key-page.js";
import type { KeyRevision, SizedRevision } from "./key-revisions.js";
import { KeyTable } from "./key-table.js";

const childrenMax = 64;
/** Joined leaves fill at most this part of one, so that the next insert does not split it again. */
const joinedPartMax = 3 / 4;

export class KeyTree {
  readonly arena = new Arena();
  /** The leaves by their numbers, which begin at 1. */
  private readonly leaves: (KeyLeaf | undefined)[] = [undefined];
  private readonly freeNumbers: number[] = [];
  /** The number of each key's leaf. */
  private readonly leafOfKey = new KeyTable(1, this.arena);
  /** The result of the last seek: a leaf, and in it the first slot with a key ≥ the sought one. */
  leaf = this.newLeaf();
  slot = 0;
  root: KeyNode = this.leaf;
  /** The last revision at which a key was deleted whose ID has been freed. */
  freedMain: Revision = 0;

  /** Sets `leaf` and `slot`. Returns true if the tree has `key`, alive or deleted. Fastest near the last seek. */
  seek(key: string): boolean {
    let found = this.leaf.page.search(key, this.slot);
    if (found === ~0 || (found === ~this.leaf.page.size && this.leaf.next !== undefined)) {
      let node = this.root;
      while (node instanceof KeyBranch) node = node.children[node.childFor(key)]!;
      this.leaf = node as KeyLeaf;
      found = this.leaf.page.search(key);
    }
    this.slot = found < 0 ? ~found : found;
    return found >= 0;
  }

  /** The same by ID. Returns the leaf. */
  seekId(id: KeyId): KeyLeaf {
    const { page } = this.leaf;
    if (this.slot < page.size && page.idAt(this.slot) === id) return this.leaf;
    const leaf = this.leafOf(id);
    this.slot = leaf.page.slotOf(id, leaf === this.leaf ? this.slot : 0);
    this.leaf = leaf;
    return leaf;
  }

  /** Seeks the live key that has `rank` live keys before it. There must be one. */
  seekRank(rank: number): void {
    let node = this.root;
    let rest = rank;
    while (node instanceof KeyBranch) {
      let child = 0;
      while (rest >= node.children[child]!.live) rest -= node.children[child++]!.live;
      node = node.children[child]!;
    }
    this.leaf = node as KeyLeaf;
    for (this.slot = 0; !this.leaf.isLive(this.slot) || rest-- > 0;) this.slot++;
  }

  /** Compares two keys by their positions in the tree. */
  compare(a: KeyId, b: KeyId): number {
    let left: KeyNode = this.leafOf(a);
    let right: KeyNode = this.leafOf(b);
    if (left === right) return left.firstPage.slotOf(a, 0) - left.firstPage.slotOf(b, 0);
    while (left.parent !== right.parent) {
      left = left.parent!;
      right = right.parent!;
    }
    return left.position - right.position;
  }

  /** Inserts `key` where the last seek has missed it. `leaf` and `slot` then name it. */
  insert(key: string, revision: SizedRevision): void {
    while (!this.makeFit(key)) this.splitFor(key);
    const id = this.leafOfKey.freeId();
    this.leafOfKey.add(id, this.leaf.number);
    this.leaf.insert(this.slot, key, id, revision, this.arena);
    this.change(Math.sign(revision.version), revision.sizeBytes, revision.main);
  }

  /** Adds a revision to the key of the last seek. Returns the one before it. With `replaced`, that one is dropped. */
  add(revision: SizedRevision, replaced?: DropListener): KeyRevision {
    const { main, sub, version, sizeBytes } = revision;
    const newest = this.leaf.newest(this.slot);
    assert(newest.isBefore(main, sub), "revisions of a key are added in ascending order");
    this.change(Math.sign(version) - Math.sign(newest.version), sizeBytes - newest.sizeBytes, main);
    const previous = newest.copy();
    if (replaced === undefined) this.leaf.add(this.slot, revision, this.arena);
    else this.leaf.replace(this.slot, revision, this.arena);
    replaced?.(previous.main, previous.sub);
    return previous;
  }

  /** See `KeyLeaf.prune`. The leaf may leave the tree; the one after it stays. */
  pruneLeaf(leaf: KeyLeaf, compacted: Revision, dropped: DropListener): void {
    const removed = (id: KeyId, main: Revision): void => {
      this.leafOfKey.remove(id);
      this.freedMain = Math.max(this.freedMain, main);
    };
    if (leaf.prunableFrom <= compacted) leaf.prune(compacted, dropped, removed, this.arena);
    if (leaf === this.root) return;
    if (leaf.page.size === 0) this.removeLeaf(leaf);
    else if (leaf.position > 0) this.joinIfSmall(leaf.previous!, leaf);
  }

  private leafOf(id: KeyId): KeyLeaf {
    const leaf = this.leaves[this.leafOfKey.get(id, 0)];
    assert(leaf !== undefined, "nobody keeps the ID of a key that a compaction has dropped");
    return leaf;
  }

  private change(live: number, bytes: number, main: Revision): void {
    if (live === 0 && bytes === 0) return;
    this.leaf.change(live, bytes, main);
    for (let node = this.leaf.parent; node !== undefined; node = node.parent) node.change(live, bytes, main);
  }

  /** Shortens the prefix of the leaf's page to what `key` shares. False if the key would not fit. */
  private makeFit(key: string): boolean {
    const { page } = this.leaf;
    if (page.size === 0) return true;
    const isInside = this.slot > 0 && this.slot < page.size;
    const shared = isInside ? page.prefixBytes : page.sharedPrefix(key);
    const entriesBytes = page.entriesBytesWith(shared) + key.length - shared;
    if (page.size === pageKeysMax || entriesBytes > entriesBytesMax) return false;
    if (shared < page.prefixBytes)
      this.replacePage(this.leaf, KeyPage.of([{ page, from: 0, to: page.size }], shared, this.arena));
    return true;
  }

  /**
   * Splits the leaf, and seeks `key` again. The split is at the key's own slot if half a leaf might not take it either, and after the
   * last key of all: keys that arrive in ascending order then fill their leaves.
   */
  private splitFor(key: string): void {
    const { leaf, slot } = this;
    const { page } = leaf;
    const isAppend = leaf.next === undefined && slot === page.size;
    const isOutlier =
      page.sharedPrefix(key) < page.prefixBytes || key.length - page.prefixBytes > entriesBytesMax / 2;
    const at = isAppend || isOutlier || page.size === 1 ? slot : page.size >>> 1;
    const keyAt = (slot: number): string => (slot < 0 || slot === page.size ? key : page.keyAt(slot));
    const low = separator(keyAt(at - 1), keyAt(at));
    const right = this.newLeaf();
    if (at === 0) [leaf.page, right.page] = [right.page, page];
    else if (at < page.size) {
      right.page = this.partOf(page, at, page.size);
      this.replacePage(leaf, this.partOf(page, 0, at));
    }
    this.adopt(right, 0, leaf);
    leaf.recount(right);
    link(right, leaf.next);
    link(leaf, right);
    this.insertSibling(leaf, right, low);
    if (right.page.size === 0) this.leaf = right;
    if (this.leaf.page.size === 0) this.slot = 0;
    else this.seek(key);
  }

  private partOf(page: KeyPage, from: number, to: number): KeyPage {
    return KeyPage.of([{ page, from, to }], page.sharedWith(from, page.keyAt(to - 1)), this.arena);
  }

  private replacePage(leaf: KeyLeaf, page: KeyPage): void {
    this.arena.free(leaf.page);
    leaf.page = page;
  }

  /** The keys of `leaf` from `firstSlot` on have come from `source`. */
  private adopt(leaf: KeyLeaf, firstSlot: number, source: KeyLeaf): void {
    for (let slot = firstSlot; slot < leaf.page.size; slot++) {
      const id = leaf.page.idAt(slot);
      this.leafOfKey.set(id, 0, leaf.number);
      leaf.takeHistory(id, source);
    }
    leaf.recount(source);
  }

  /** Inserts `right`, which was split from `left`, and splits the branches above as needed. */
  private insertSibling(left: KeyNode, right: KeyNode, low: string): void {
    const { parent } = left;
    if (parent === undefined) {
      const root = new KeyBranch();
      root.splice(0, 0, [left, right], ["", low]);
      root.recount(left);
      this.root = root;
      return;
    }
    parent.splice(left.position + 1, 0, [right], [low]);
    const { children, lows } = parent;
    if (children.length <= childrenMax) return;
    const from = right === children.at(-1) ? left.position : children.length >>> 1;
    const sibling = new KeyBranch();
    sibling.splice(0, 0, children.splice(from), lows.splice(from));
    sibling.recount(parent);
    parent.recount(sibling);
    this.insertSibling(parent, sibling, sibling.lows[0]!);
  }

  private joinIfSmall(left: KeyLeaf, right: KeyLeaf): void {
    const [first, second] = [left.page, right.page];
    if (first.size + second.size > pageKeysMax * joinedPartMax) return;
    const shared = first.sharedWith(0, second.keyAt(second.size - 1));
    const entriesBytes = first.entriesBytesWith(shared) + second.entriesBytesWith(shared);
    // A shorter prefix must not make a compaction take memory.
    if (entriesBytes > Math.min(entriesBytesMax * joinedPartMax, first.capacity + second.capacity)) return;
    const parts = [first, second].map((page) => ({ page, from: 0, to: page.size }));
    this.replacePage(left, KeyPage.of(parts, shared, this.arena));
    this.adopt(left, first.size, right);
    this.removeLeaf(right);
  }

  private newLeaf(): KeyLeaf {
    const leaf = new KeyLeaf(this.freeNumbers.pop() ?? this.leaves.length);
    this.leaves[leaf.number] = leaf;
    return leaf;
  }

  private removeLeaf(leaf: KeyLeaf): void {
    link(leaf.previous, leaf.next);
    this.leaf = (leaf.next ?? leaf.previous)!;
    this.arena.free(leaf.page);
    this.leaves[leaf.number] = undefined;
    this.freeNumbers.push(leaf.number);
    let node: KeyNode = leaf;
    while (node.parent?.children.length === 1) node = node.parent;
    assert(node.parent !== undefined, "a root branch has at least two children");
    node.parent.splice(node.position, 1);
    while (this.root instanceof KeyBranch && this.root.children.length === 1)
      this.root = this.root.children[0]!;
    this.root.parent = undefined;
  }
}

function link(left: KeyLeaf | undefined, right: KeyLeaf | undefined): void {
  if (left !== undefined) left.next = right;
  if (right !== undefined) right.previous = left;
}

/** Returns the shortest beginning of `above` that is greater than `below`. It is a new string, which keeps no long key alive. */
function separator(below: string, above: string): string {
  let length = 1;
  while (length < separatorBytesMax && below.charCodeAt(length - 1) === above.charCodeAt(length - 1))
    length++;
  return bytesToLatin1(latin1ToBytes(above.slice(0, length)));
}
