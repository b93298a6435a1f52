/**
 * Keeps blocks in memory within a byte budget. Eviction is by second chance (the CLOCK algorithm, Corbató 1968): a
 * hit only sets a flag, so reading a cached value costs no bookkeeping.
 */
import { assert } from "../../base/assert.js";
import type { Block } from "./block-codec.js";
import type { IndexedBlock } from "./block-index.js";

export class BlockCache {
  /** Oldest first. */
  private readonly blocks = new Set<IndexedBlock>();
  private bytes = 0;

  constructor(private readonly bytesMax: number) {}

  get sizeBytes(): number {
    return this.bytes;
  }

  /** Keeps `block`, unless it alone exceeds the budget. `indexed` is its position in the index. */
  add(indexed: IndexedBlock, block: Block): void {
    assert(!this.blocks.has(indexed), "a block is cached once");
    if (block.sizeBytes > this.bytesMax) return;
    assert(block.sizeBytes === indexed.sizeBytes, "a block has the size that its key states");
    while (this.bytes + block.sizeBytes > this.bytesMax) this.evictNext();
    indexed.cached = block;
    this.blocks.add(indexed);
    this.bytes += block.sizeBytes;
  }

  /** No effect if the block is not cached. */
  remove(indexed: IndexedBlock): void {
    if (!this.blocks.delete(indexed)) return;
    indexed.cached = undefined;
    this.bytes -= indexed.sizeBytes;
  }

  /** Removes the blocks that were not read since the last call. */
  dropUnread(): void {
    for (const indexed of this.blocks) {
      if (!indexed.wasRead) this.remove(indexed);
      indexed.wasRead = false;
    }
  }

  /** Ends after at most two rounds, because the first one clears all flags. */
  private evictNext(): void {
    for (const indexed of this.blocks) {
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
