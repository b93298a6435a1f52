/**
 * The revisions of every key: key → generations of revisions, in byte order of keys. key-leaf.ts explains
 * generations, with an example. The index lives in memory and is rebuilt at start.
 */
import { assert } from "../../base/assert.js";
import type { Revision } from "../../base/brand.js";
import { isLongKey } from "../../base/heap-pages.js";
import type { KeyInterval } from "../../base/key-interval.js";
import type { RevisionRecord } from "./contract.js";
import { type Dropped, type KeyRevision, KeyUse } from "./key-leaf.js";
import { ClosedTree, KeyTree } from "./key-tree.js";
import { storedKey } from "./key-value.js";

/** Gets a key that exists at the requested revision. Return false to end the visit. */
export type KeyVisitor = (key: string, revision: KeyRevision) => boolean;

/** Gets each key that takes space. `use` is another object's state in the next call: copy what you keep. */
export type KeyUseVisitor = (key: string, use: Readonly<KeyUse>) => void;

export class KeyIndex {
  private tree = new KeyTree();
  /** Bytes of all keys that puts have added. It never falls. */
  addedKeyBytes = 0;
  /** Bytes of the keys that `live` counts. */
  liveKeyBytes = 0;

  /** Number of keys that exist now, after the part of a transaction that has run. */
  get live(): number {
    return this.tree.live;
  }

  /** All memory outside the heap that is held for the index and the keys of leases. Takes constant time. */
  get pageBytes(): number {
    return this.tree.externalBytes;
  }

  /** Bytes of the keys that lie outside the heap. */
  get externalBytes(): number {
    return this.tree.externalBytes;
  }

  /** What long keys leave empty in the pages of the heap. */
  get gapBytes(): number {
    return this.tree.gapBytes;
  }

  /** The string under which others may keep `key`. */
  shared(key: string): string {
    const { tree } = this;
    return isLongKey(key) && tree.seek(key) ? tree.leaf.keys[tree.slot]! : key;
  }

  /** True if all keys are deleted, and some still take memory. */
  get hasOnlyTombstones(): boolean {
    return this.live === 0 && this.tree.leaf.size > 0;
  }

  get isClosed(): boolean {
    return this.tree instanceof ClosedTree;
  }

  /** Frees the keys, because two full indexes do not fit into one heap. Reads then fail with StoreError Stopped. */
  close(): void {
    this.tree = new ClosedTree();
  }

  /** True if the keys that exist now are those that exist at `atMain`. */
  hasSameKeysSince(atMain: Revision): boolean {
    return this.tree.changedMain <= atMain;
  }

  /** Returns the revision of `key` that a read at `atMain` sees; undefined if the key does not exist there. */
  get(key: string, atMain: Revision): KeyRevision | undefined {
    const revision = this.newestUpTo(key, atMain);
    return revision === undefined || revision.version === 0 ? undefined : revision;
  }

  /** Returns the newest revision of `key` at or below `atMain`, which may be a tombstone. */
  newestUpTo(key: string, atMain: Revision): KeyRevision | undefined {
    if (!this.tree.seek(key)) return undefined;
    return this.tree.leaf.revisionAt(this.tree.slot, atMain);
  }

  /** True if `key` exists now. Fast for keys that are asked for in ascending order. */
  has(key: string): boolean {
    return this.tree.seekNear(key) && this.tree.leaf.isLive(this.tree.slot);
  }

  /** True if `key` was not written after the revision. Fast for keys that are asked for in ascending order. */
  isNewest(key: string, main: Revision, sub: number): boolean {
    const { tree } = this;
    if (!tree.seekNear(key)) return false;
    const newest = tree.leaf.newest(tree.slot);
    return newest.main === main && newest.sub === sub;
  }

  /**
   * Returns true if the compaction at `upTo` must keep a stored revision: it is newer than `upTo`, or a read
   * at `upTo` sees it. A tombstone is kept only at `upTo` itself (as in etcd since 3.5.16), so that a watch
   * that starts there gets the delete event.
   */
  keeps(record: RevisionRecord, upTo: Revision): boolean {
    if (record.main > upTo) return true;
    if (record.tombstone && record.main < upTo) return false;
    const newest = this.newestUpTo(storedKey(record.keyValue), upTo);
    return newest !== undefined && newest.main === record.main && newest.sub === record.sub;
  }

  /**
   * Adds a put, which must be newer than all revisions in the index. Returns the revision before it;
   * undefined if the key did not exist. `sizeBytes`: of key and value.
   */
  put(key: string, main: Revision, sub: number, sizeBytes = 0): KeyRevision | undefined {
    const { tree } = this;
    let previous: KeyRevision | undefined;
    let sizeBefore = 0;
    if (tree.seek(key)) {
      sizeBefore = tree.leaf.sizeAt(tree.slot);
      previous = this.newestBefore(main, sub);
      tree.leaf.retire(tree.slot);
      if (previous.version === 0) previous = undefined;
    } else {
      tree.insert(key);
      this.addedKeyBytes += key.length;
    }
    if (previous === undefined) {
      tree.leaf.set(tree.slot, main, sub, main, 1, sizeBytes);
      this.changeLive(key, 1, main);
    } else {
      tree.leaf.set(tree.slot, main, sub, previous.create, previous.version + 1, sizeBytes);
    }
    tree.changeBytes(sizeBytes - sizeBefore);
    return previous;
  }

  /**
   * Adds a tombstone, which must be newer than all revisions in the index. The key must exist. Returns the
   * revision before it.
   */
  tombstone(key: string, main: Revision, sub: number): KeyRevision {
    const { tree } = this;
    // The keys of a range come in order.
    assert(tree.seekNear(key), "only an existing key can be deleted");
    const previous = this.newestBefore(main, sub);
    assert(previous.version > 0, "only an existing key can be deleted");
    const sizeBytes = tree.leaf.sizeAt(tree.slot);
    tree.leaf.delete(tree.slot, main, sub);
    this.changeLive(key, -1, main);
    tree.changeBytes(-sizeBytes);
    return previous;
  }

  /**
   * Adds a stored revision; `version` is 0 for a tombstone. The revisions of one key must come in ascending
   * order. This is fast if the key belongs near the key of the last call, or at the end (see restore.ts).
   */
  restore(
    key: string,
    main: Revision,
    sub: number,
    create: Revision,
    version: number,
    sizeBytes: number,
  ): void {
    const { tree } = this;
    let wasLive = false;
    let sizeBefore = 0;
    if (tree.seekNear(key)) {
      sizeBefore = tree.leaf.sizeAt(tree.slot);
      wasLive = this.newestBefore(main, sub).version > 0;
      if (version === 0) tree.leaf.delete(tree.slot, main, sub);
      else {
        tree.leaf.retire(tree.slot);
        tree.leaf.set(tree.slot, main, sub, create, version, sizeBytes);
      }
    } else {
      tree.insert(key);
      tree.leaf.set(tree.slot, main, sub, create, version, sizeBytes);
    }
    if (wasLive !== version > 0) this.changeLive(key, wasLive ? -1 : 1, main);
    tree.changeBytes(sizeBytes - sizeBefore);
  }

  /** Returns the bytes of a key and its value, by default the newest one; 0 if the key does not exist. */
  sizeOf(key: string, atMain: Revision = Number.POSITIVE_INFINITY): number {
    return this.tree.seek(key) ? this.tree.leaf.sizeAtRevision(this.tree.slot, atMain) : 0;
  }

  /** Returns the bytes of the keys of the interval and their newest values. */
  bytesOf({ start, end }: KeyInterval): number {
    return this.tree.bytesOf(start, end);
  }

  /** Returns how many keys of the interval exist at `atMain`, which must not be below the compacted revision. */
  count({ start, end }: KeyInterval, atMain: Revision): number {
    return this.tree.count(start, end, atMain);
  }

  /**
   * Visits the keys of the interval that exist at `atMain`, in order, and looks at no more than `examinedMax`
   * keys. Returns the key to continue at; undefined if the interval is done. With `subEnd`, the
   * writes of `atMain` from that sub-revision on are not seen.
   */
  visit(
    { start, end }: KeyInterval,
    atMain: Revision,
    examinedMax: number,
    visitor: KeyVisitor,
    subEnd?: number,
  ): string | undefined {
    this.tree.seek(start);
    let { leaf, slot } = this.tree;
    let left = examinedMax;
    for (;;) {
      // Comparing `end` with the leaf's last key saves comparing it with each key. Key strings are spread
      // over the heap.
      const isWhole = end === undefined || leaf.size === 0 || leaf.keys[leaf.size - 1]! < end;
      const inRange = isWhole ? leaf.size : leaf.lowerBound(end);
      // A leaf of deleted keys counts as one key: each operation of a transaction may pass the same thousands.
      if (leaf.live === 0 && leaf.changedMain <= atMain && subEnd === undefined && left > 0) {
        slot = Math.max(slot, inRange);
        left--;
      }
      const stop = Math.min(inRange, slot + left);
      left -= Math.max(stop - slot, 0);
      for (; slot < stop; slot++) {
        const revision =
          subEnd === undefined ? leaf.revisionAt(slot, atMain) : leaf.revisionBefore(slot, atMain, subEnd);
        if (revision === undefined || revision.version === 0) continue;
        const key = leaf.keys[slot]!;
        if (!visitor(key, revision)) return `${key}\0`;
      }
      if (slot < inRange) return leaf.keys[slot]!;
      if (!isWhole || leaf.next === undefined) return undefined;
      leaf = leaf.next;
      slot = 0;
    }
  }

  /**
   * Visits the keys of the interval that take space at `atMain`, in order. Deleted keys are among them until a compaction drops
   * their history. Looks at about `examinedMax` keys. Returns the key to continue at; undefined if the interval is done.
   */
  visitUse(
    { start, end }: KeyInterval,
    atMain: Revision,
    examinedMax: number,
    visitor: KeyUseVisitor,
  ): string | undefined {
    const use = new KeyUse();
    this.tree.seek(start);
    let { leaf, slot } = this.tree;
    for (let examined = 0; ; ) {
      const isLast = end !== undefined && leaf.size > 0 && leaf.keys[leaf.size - 1]! >= end;
      const stop = isLast ? leaf.lowerBound(end) : leaf.size;
      examined += Math.max(stop - slot, 1);
      for (; slot < stop; slot++) if (leaf.useAt(slot, atMain, use)) visitor(leaf.keys[slot]!, use);
      if (isLast || leaf.next === undefined) return undefined;
      leaf = leaf.next;
      slot = 0;
      if (examined >= examinedMax) return leaf.keys[0];
    }
  }

  /**
   * True if no key of the interval was written or deleted at `fromMain` or later, which must not be below the compacted revision. False
   * if one was, and if it has more than about `examinedMax` keys.
   */
  isUnchangedFrom({ start, end }: KeyInterval, fromMain: Revision, examinedMax: number): boolean {
    this.tree.seek(start);
    let { leaf, slot } = this.tree;
    for (let examined = 0; examined < examinedMax; examined += Math.max(leaf.size, 1)) {
      const isLast = end !== undefined && leaf.size > 0 && leaf.keys[leaf.size - 1]! >= end;
      const stop = isLast ? leaf.lowerBound(end) : leaf.size;
      for (; slot < stop; slot++) if (leaf.newest(slot).main >= fromMain) return false;
      if (isLast || leaf.next === undefined) return true;
      leaf = leaf.next;
      slot = 0;
    }
    return false;
  }

  /** Returns the existing key that has `rank` existing keys before it. `rank` must be below `live`. */
  keyAtRank(rank: number): string {
    assert(rank >= 0 && rank < this.live, "a rank is below the number of keys");
    this.tree.seekRank(rank);
    return this.tree.leaf.keys[this.tree.slot]!;
  }

  /**
   * Drops everything that no read at `compacted` or later can see. Starts at the key `from` and looks at
   * about `examinedMax` keys. Returns the key to continue at; undefined if all is done.
   */
  prune(
    from: string,
    compacted: Revision,
    examinedMax: number,
    dropped: Dropped = () => {},
  ): string | undefined {
    let next: string | undefined = from;
    for (let examined = 0; next !== undefined && examined < examinedMax; ) {
      const step: { next: string | undefined; examined: number } = this.tree.pruneLeaf(
        next,
        compacted,
        dropped,
      );
      next = step.next;
      // Removing an emptied leaf takes time too, even if no key was looked at.
      examined += Math.max(step.examined, 1);
    }
    // The tree has changed, and `seekNear` relies on the path of the last `seek`.
    this.tree.seek("");
    return next;
  }

  private changeLive(key: string, change: 1 | -1, main: Revision): void {
    this.tree.changeLive(change, main);
    this.liveKeyBytes += change * key.length;
  }

  /** The newest revision of the key of the last `seek`, which a revision at `main`.`sub` is about to follow. */
  private newestBefore(main: Revision, sub: number): KeyRevision {
    const { leaf, slot } = this.tree;
    const newest = leaf.newest(slot);
    assert(
      newest.main < main || (newest.main === main && newest.sub < sub),
      "revisions of a key are added in ascending order",
    );
    return newest;
  }
}
