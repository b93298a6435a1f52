/**
 * Keeps blocks, or single pairs of them, in memory within a byte budget. The pairs of a block are evicted together.
 * Eviction is by second chance (the CLOCK algorithm, Corbató 1968): a
 * hit only sets a flag, so reading a cached value costs no bookkeeping.
 */
import { assert } from "../../../base/assert.js";
import type { Revision } from "../../../base/brand.js";
import type { Block } from "./block-codec.js";
import type { CachedPair, IndexedBlock } from "./block-index.js";

/** Heap of a cached pair: its array, its buffer and its `CachedPair`. */
const pairOverheadBytes = 256;

export class BlockCache {
  /** Oldest first. */
  private readonly blocks = new Set<IndexedBlock>();
  /** Stands before the oldest block. A new iterator would first pass the places of all that were removed: 30 µs in a full cache. */
  private hand: Iterator<IndexedBlock, undefined> | undefined;
  private bytes = 0;

  constructor(private readonly share: { readonly blockCacheBytesMax: number }) {}

  get bytesMax(): number {
    return this.share.blockCacheBytesMax;
  }

  get sizeBytes(): number {
    return this.bytes;
  }

  /** Keeps `block`, unless it alone exceeds the budget. `indexed` is its position in the index. */
  add(indexed: IndexedBlock, block: Block): void {
    assert(indexed.cached === undefined, "a block is cached once");
    if (block.sizeBytes > this.bytesMax) return;
    this.remove(indexed);
    assert(block.sizeBytes === indexed.sizeBytes, "a block has the size that its key states");
    while (this.bytes + block.sizeBytes > this.bytesMax) this.evictNext();
    indexed.cached = block;
    this.blocks.add(indexed);
    this.bytes += block.sizeBytes;
  }

  /** The same for one pair of a block that is not cached. Its bytes must have their memory to themselves. */
  addPair(indexed: IndexedBlock, pair: CachedPair): void {
    assert(indexed.cached === undefined, "a pair is not cached beside its block");
    const bytes = bytesOf(pair);
    if (bytes > this.bytesMax || cachedPair(indexed, pair.main, pair.sub) !== undefined) return;
    while (this.bytes + bytes > this.bytesMax) this.evictNext();
    indexed.cachedPairs = [pair].concat(indexed.cachedPairs ?? []);
    this.blocks.add(indexed);
    this.bytes += bytes;
  }

  /** No effect if the block is not cached. */
  remove(indexed: IndexedBlock): void {
    if (!this.blocks.delete(indexed)) return;
    if (indexed.cached !== undefined) this.bytes -= indexed.sizeBytes;
    for (const pair of indexed.cachedPairs ?? []) this.bytes -= bytesOf(pair);
    indexed.cached = undefined;
    indexed.cachedPairs = undefined;
  }

  /** No effect if the pair is no longer cached. */
  removePair(indexed: IndexedBlock, pair: CachedPair): void {
    const { cachedPairs } = indexed;
    if (cachedPairs?.includes(pair) !== true) return;
    cachedPairs.splice(cachedPairs.indexOf(pair), 1);
    this.bytes -= bytesOf(pair);
    if (cachedPairs.length === 0) this.remove(indexed);
  }

  /** Removes the blocks that were not read since the last call, and those beyond a share that has shrunk. */
  dropUnread(): void {
    for (const indexed of this.blocks) {
      if (!indexed.wasRead) this.remove(indexed);
      indexed.wasRead = false;
    }
    while (this.bytes > this.bytesMax) this.evictNext();
    // At rest, it keeps each table that the set has outgrown.
    this.hand = undefined;
  }

  empty(): void {
    this.hand = undefined;
    for (const indexed of this.blocks) this.remove(indexed);
  }

  /** Ends after at most two rounds, because the first one clears all flags. */
  private evictNext(): void {
    this.hand ??= this.blocks.values();
    for (;;) {
      const indexed = this.hand.next().value;
      assert(indexed !== undefined, "a cache that holds bytes has a block");
      if (!indexed.wasRead) {
        this.remove(indexed);
        return;
      }
      indexed.wasRead = false;
      // It goes behind all others.
      this.blocks.delete(indexed);
      this.blocks.add(indexed);
    }
  }
}

/** Undefined if the pair is not cached by itself. */
export function cachedPair(
  { cachedPairs }: IndexedBlock,
  main: Revision,
  sub: number,
): CachedPair | undefined {
  return cachedPairs?.find((pair) => pair.main === main && pair.sub === sub);
}

function bytesOf({ bytes }: CachedPair): number {
  return bytes.length + pairOverheadBytes;
}
