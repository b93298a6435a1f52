/** The durable blocks in order. Blocks are appended at the end; a flush or a compaction replaces a run of them. */
import { assert } from "../../base/assert.js";
import type { Revision } from "../../base/brand.js";
import type { Block } from "./block-codec.js";
import type { StoredBlockKey } from "./keys.js";

/** What LevelDB's key says of a block, and the block itself while it is cached (block-cache.ts). */
export interface IndexedBlock extends StoredBlockKey {
  cached: Block | undefined;
  /** True if it was read since the cache has last looked. */
  wasRead: boolean;
}

export class BlockIndex {
  private readonly blocks: IndexedBlock[] = [];
  /** Their main revisions side by side, where a search finds them faster. */
  private readonly mains: Revision[] = [];
  private bytes = 0;

  get length(): number {
    return this.blocks.length;
  }

  get sizeBytes(): number {
    return this.bytes;
  }

  at(position: number): IndexedBlock {
    const block = this.blocks[position];
    assert(block !== undefined, "a block position is in the index");
    return block;
  }

  /** The position of the last block that starts at or below a revision, or -1. */
  floor(main: Revision, sub: number): number {
    let low = 0;
    let high = this.mains.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.mains[middle]! <= main) low = middle + 1;
      else high = middle;
    }
    let position = low - 1;
    // A large transaction fills several blocks.
    while (position >= 0 && this.mains[position] === main && this.blocks[position]!.sub > sub) position--;
    return position;
  }

  /** Replaces the blocks from `from` (included) to `to` (excluded) by those of `keys`. Returns the replaced ones. */
  replace(from: number, to: number, keys: readonly StoredBlockKey[]): readonly IndexedBlock[] {
    const added = keys.map(({ main, sub, sizeBytes, checksum, location }): IndexedBlock => {
      return { main, sub, sizeBytes, checksum, location, cached: undefined, wasRead: false };
    });
    const removed = this.blocks.splice(from, to - from, ...added);
    this.mains.splice(from, to - from, ...added.map(({ main }) => main));
    for (const { sizeBytes } of added) this.bytes += sizeBytes;
    for (const { sizeBytes } of removed) this.bytes -= sizeBytes;
    for (let at = Math.max(from, 1); at <= Math.min(from + added.length, this.length - 1); at++) {
      const [before, block] = [this.blocks[at - 1]!, this.blocks[at]!];
      assert((block.main - before.main || block.sub - before.sub) > 0, "blocks are in ascending order");
    }
    return removed;
  }
}
