/**
 * The revisions of every key: key → generations of revisions, in byte order of keys. key-revisions.ts explains
 * generations, with an example. The index lives in pages outside V8's heap and is rebuilt at start.
 *
 * A key as a string is a copy. So whoever passes over many keys, or keeps them, uses their IDs.
 */
import { assert } from "../../../base/assert.js";
import type { Revision } from "../../../base/brand.js";
import { allocatePooledBytes } from "../../../base/bytes.js";
import { type KeyInterval, keyAfter } from "../../../base/collections/key-interval.js";
import { storeError } from "../../../base/etcd/errors.js";
import type { KeyId, KeySource, RevisionRecord } from "../contract.js";
import { storedKey } from "../key-value.js";
import { type DropListener, type KeyLeaf, KeyUse } from "./key-leaf.js";
import type { KeyRevision } from "./key-revisions.js";
import { KeyTable } from "./key-table.js";
import { KeyTree } from "./key-tree.js";

/** Gets a key that exists at the requested revision. It must not change the index. Return false to end the visit. */
export type KeyVisitor = (id: KeyId, revision: KeyRevision) => boolean;

/** Gets each key that takes space. `use` is another object's state in the next call: copy what you keep. */
export type KeyUseVisitor = (key: string, use: Readonly<KeyUse>) => void;

/** So many bytes of a long key count as one more examined key. */
const examinedKeyBytes = 1024;
/** So many revisions that a compaction drops count as one more examined key. */
const examinedKeyRevisions = 16;

export class KeyIndex implements KeySource {
  /** Both are undefined after `close`. */
  private openTree: KeyTree | undefined = new KeyTree();
  private openLeaseRows: KeyTable | undefined = new KeyTable(4, this.tree.arena);
  /** Bytes of the keys that `live` counts. */
  liveKeyBytes = 0;

  /** Number of keys that exist now, after the part of a transaction that has run. */
  get live(): number {
    return this.openTree?.root.live ?? 0;
  }

  /** The memory outside the heap that the index and the keys of leases take. Takes constant time. */
  get pageBytes(): number {
    return this.openTree?.arena.sizeBytes ?? 0;
  }

  /** The table of leased-keys.ts. It shares the memory of the index, and is freed with it. */
  get leaseRows(): KeyTable {
    return this.openLeaseRows ?? stopped();
  }

  /** True if all keys are deleted, and some still take memory. */
  get hasOnlyTombstones(): boolean {
    return this.live === 0 && this.pageBytes > 0;
  }

  get isClosed(): boolean {
    return this.openTree === undefined;
  }

  /** Frees the keys, because two full indexes do not fit into memory. Reads then fail with StoreError Stopped. */
  close(): void {
    this.openTree = undefined;
    this.openLeaseRows = undefined;
  }

  /** True if the keys that exist now are those that exist at `atMain`. */
  hasSameKeysSince(atMain: Revision): boolean {
    return this.tree.root.changedMain <= atMain;
  }

  /** True if all keys that exist at `atMain` still have their IDs. */
  hasIdsOf(atMain: Revision): boolean {
    return this.tree.freedMain <= atMain;
  }

  /** The index must have the key, alive or deleted. */
  idOf(key: string): KeyId {
    const { tree } = this;
    assert(tree.seek(key), "only a key in the index has an ID");
    return tree.leaf.page.idAt(tree.slot);
  }

  /** Returns the key in latin1. */
  keyOf(id: KeyId): string {
    return this.tree.seekId(id).page.keyAt(this.tree.slot);
  }

  keyLength(id: KeyId): number {
    return this.tree.seekId(id).page.keyLength(this.tree.slot);
  }

  keyBytes(id: KeyId): Uint8Array {
    const bytes = allocatePooledBytes(this.keyLength(id));
    this.tree.seekId(id).page.copyKey(this.tree.slot, bytes.length, bytes, 0);
    return bytes;
  }

  /** Negative if the key `a` comes before `b`. */
  compare(a: KeyId, b: KeyId): number {
    return this.tree.compare(a, b);
  }

  /** Returns the revision of `key` that a read at `atMain` sees; undefined if the key does not exist there. */
  get(key: string, atMain: Revision): KeyRevision | undefined {
    const revision = this.newestUpTo(key, atMain);
    return revision === undefined || revision.version === 0 ? undefined : revision;
  }

  /** Returns the newest revision of `key` at or below `atMain`, which may be a tombstone. */
  newestUpTo(key: string, atMain: Revision): KeyRevision | undefined {
    if (!this.tree.seek(key)) return undefined;
    return this.tree.leaf.revisionAt(this.tree.slot, atMain)?.copy();
  }

  /** It may be a tombstone. */
  newest(id: KeyId): KeyRevision {
    return this.tree.seekId(id).newest(this.tree.slot).copy();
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
    const newest = tree.seek(key) ? tree.leaf.newest(tree.slot) : undefined;
    if (newest !== undefined && newest.version > 0)
      return tree.add({ main, sub, create: newest.create, version: newest.version + 1, sizeBytes });
    const first = { main, sub, create: main, version: 1, sizeBytes };
    if (newest === undefined) tree.insert(key, first);
    else tree.add(first);
    this.liveKeyBytes += key.length;
    return undefined;
  }

  /**
   * Adds a tombstone, which must be newer than all revisions in the index. The key must exist. Returns the
   * revision before it.
   */
  tombstone(id: KeyId, main: Revision, sub: number): KeyRevision {
    const { tree } = this;
    assert(tree.seekId(id).isLive(tree.slot), "only an existing key can be deleted");
    this.liveKeyBytes -= tree.leaf.page.keyLength(tree.slot);
    return tree.add({ main, sub, create: 0, version: 0, sizeBytes: 0 });
  }

  /**
   * Adds a stored revision; `version` is 0 for a tombstone. The revisions of one key must come in ascending order.
   * Pass `replaced` for all revisions up to the compacted one, or for none: each of them drops the one before it.
   */
  restore(
    key: string,
    main: Revision,
    sub: number,
    create: Revision,
    version: number,
    sizeBytes: number,
    replaced?: DropListener,
  ): KeyId {
    const { tree, live } = this;
    const revision = { main, sub, create, version, sizeBytes: version === 0 ? 0 : sizeBytes };
    if (tree.seek(key)) tree.add(revision, replaced);
    else tree.insert(key, revision);
    this.liveKeyBytes += (this.live - live) * key.length;
    return tree.leaf.page.idAt(tree.slot);
  }

  /** Returns the bytes of a key and its value, by default the newest one; 0 if the key does not exist. */
  sizeOf(key: string, atMain: Revision = Number.POSITIVE_INFINITY): number {
    const { tree } = this;
    return tree.seek(key) ? this.sizeAt(tree.leaf.page.idAt(tree.slot), atMain) : 0;
  }

  sizeAt(id: KeyId, atMain: Revision): number {
    return this.tree.seekId(id).revisionAt(this.tree.slot, atMain)?.sizeBytes ?? 0;
  }

  /** Returns the bytes of the keys of the interval and their newest values. */
  bytesOf({ start, end }: KeyInterval): number {
    return end !== undefined && end <= start ? 0 : (this.openTree?.root.bytesOf(start, end) ?? 0);
  }

  /** Returns how many keys of the interval exist at `atMain`, which must not be below the compacted revision. */
  count({ start, end }: KeyInterval, atMain: Revision): number {
    return end !== undefined && end <= start ? 0 : this.tree.root.count(start, end, atMain);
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
    const { tree } = this;
    tree.seek(start);
    let { leaf, slot } = tree;
    let left = examinedMax;
    for (;;) {
      const { page } = leaf;
      const inRange = page.lowerBound(end);
      // A leaf of deleted keys counts as one key: each operation of a transaction may pass the same thousands.
      if (leaf.live === 0 && leaf.changedMain <= atMain && subEnd === undefined && left > 0) {
        slot = Math.max(slot, inRange);
        left--;
      }
      const stop = Math.min(inRange, slot + left);
      left -= Math.max(stop - slot, 0);
      for (; slot < stop; slot++) {
        const revision = leaf.revisionAt(slot, atMain, subEnd);
        if (revision === undefined || revision.version === 0) continue;
        // What the visitor asks about this key then needs no search.
        tree.leaf = leaf;
        tree.slot = slot;
        if (!visitor(page.idAt(slot), revision.copy())) return keyAfter(page.keyAt(slot));
      }
      if (slot < inRange) return page.keyAt(slot);
      if (inRange < page.size || leaf.next === undefined) return undefined;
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
    for (let examined = 0; ;) {
      const stop = leaf.page.lowerBound(end);
      examined += Math.max(stop - slot, 1);
      for (; slot < stop; slot++) if (leaf.useAt(slot, atMain, use)) visitor(leaf.page.keyAt(slot), use);
      if (stop < leaf.page.size || leaf.next === undefined) return undefined;
      leaf = leaf.next;
      slot = 0;
      if (examined >= examinedMax) return leaf.page.keyAt(0);
    }
  }

  /**
   * Returns the first revision from `fromMain` on that wrote or deleted a key of the interval; Infinity if there is none. It gives up, and
   * returns `fromMain`, if the interval has more than `keysMax` keys, or more than `changedMax` of them have changed. `fromMain` must not be
   * below the compacted revision.
   */
  firstChangeFrom(
    { start, end }: KeyInterval,
    fromMain: Revision,
    keysMax: number,
    changedMax: number,
  ): Revision {
    let first = Number.POSITIVE_INFINITY;
    let [keys, changed] = [0, 0];
    this.tree.seek(start);
    for (let { leaf, slot } = this.tree; ; leaf = leaf.next, slot = 0) {
      const stop = leaf.page.lowerBound(end);
      keys += Math.max(stop - slot, 1);
      if (keys > keysMax) return fromMain;
      for (; slot < stop; slot++) {
        if (leaf.newest(slot).main < fromMain) continue;
        if (++changed > changedMax) return fromMain;
        first = Math.min(first, leaf.firstChangeFrom(slot, fromMain));
      }
      if (stop < leaf.page.size || leaf.next === undefined) return first;
    }
  }

  /** Returns the existing key that has `rank` existing keys before it. `rank` must be below `live`. */
  keyAtRank(rank: number): string {
    assert(rank >= 0 && rank < this.live, "a rank is below the number of keys");
    this.tree.seekRank(rank);
    return this.tree.leaf.page.keyAt(this.tree.slot);
  }

  /**
   * Drops everything that no read at `compacted` or later can see. Starts at the key `from` and looks at
   * about `examinedMax` keys. A long history takes several calls. Returns the key to continue at; undefined if all is done.
   */
  prune(
    from: string,
    compacted: Revision,
    examinedMax: number,
    dropped: DropListener = () => {},
  ): string | undefined {
    const { tree } = this;
    tree.seek(from);
    let next: KeyLeaf | undefined = tree.leaf;
    const revisionsMax = examinedMax * examinedKeyRevisions;
    let revisions = 0;
    const counted: DropListener = (main, sub) => {
      revisions++;
      dropped(main, sub);
    };
    for (let examined = 0; next !== undefined && examined + revisions / examinedKeyRevisions < examinedMax;) {
      const leaf: KeyLeaf = next;
      if (!leaf.trimHistories(compacted, revisionsMax - revisions, counted, tree.arena)) break;
      next = leaf.next;
      examined += leaf.page.size + Math.floor(leaf.page.prefixBytes / examinedKeyBytes);
      tree.pruneLeaf(leaf, compacted, counted);
    }
    return next?.page.keyAt(0);
  }

  private get tree(): KeyTree {
    return this.openTree ?? stopped();
  }
}

function stopped(): never {
  throw storeError("Stopped");
}
