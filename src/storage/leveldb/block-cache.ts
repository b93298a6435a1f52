/**
 * Keeps blocks, or single pairs of them, in memory within a byte budget. The pairs of a block are evicted together.
 * Eviction is by second chance (the CLOCK algorithm, Corbató 1968): a
 * hit only sets a flag, so reading a cached value costs no bookkeeping.
 */
import { assert } from "../../base/assert.js";
import type { Block } from "./block-codec.js";
import type { IndexedBlock } from "./block-index.js";

/** Heap of a cached pair: its array, its buffer and its entry in a map. */
const pairOverheadBytes = 256;

export class BlockCache {
  /** Oldest first. */
  private readonly blocks = new Set<IndexedBlock>();
  /** Stands before the oldest block. A new iterator would first pass the places of all that were removed: 30 µs in a full cache. */
  private hand: Iterator<IndexedBlock, undefined> | undefined;
  private bytes = 0;

  constructor(readonly bytesMax: number) {}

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

  /** The same for one pair of a block that is not cached. `pair` must have its memory to itself. */
  addPair(indexed: IndexedBlock, position: number, pair: Uint8Array): void {
    assert(indexed.cached === undefined, "a pair is not cached beside its block");
    const bytes = pair.length + pairOverheadBytes;
    if (bytes > this.bytesMax || indexed.cachedPairs?.has(position) === true) return;
    while (this.bytes + bytes > this.bytesMax) this.evictNext();
    indexed.cachedPairs ??= new Map();
    indexed.cachedPairs.set(position, pair);
    this.blocks.add(indexed);
    this.bytes += bytes;
  }

  /** No effect if the block is not cached. */
  remove(indexed: IndexedBlock): void {
    if (!this.blocks.delete(indexed)) return;
    if (indexed.cached !== undefined) this.bytes -= indexed.sizeBytes;
    for (const { length } of indexed.cachedPairs?.values() ?? []) this.bytes -= length + pairOverheadBytes;
    indexed.cached = undefined;
    indexed.cachedPairs = undefined;
  }

  /** No effect if the pair is not cached by itself. */
  removePair(indexed: IndexedBlock, position: number): void {
    const { cachedPairs } = indexed;
    const pair = cachedPairs?.get(position);
    if (cachedPairs === undefined || pair === undefined) return;
    cachedPairs.delete(position);
    this.bytes -= pair.length + pairOverheadBytes;
    if (cachedPairs.size === 0) this.remove(indexed);
  }

  /** Removes the blocks that were not read since the last call. */
  dropUnread(): void {
    // At rest, it keeps each table that the set has outgrown.
    this.hand = undefined;
    for (const indexed of this.blocks) {
      if (!indexed.wasRead) this.remove(indexed);
      indexed.wasRead = false;
    }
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
