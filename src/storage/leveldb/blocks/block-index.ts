/** The durable blocks in order. Blocks are appended at the end; a flush or a rewrite replaces a run of them. */
import { assert } from "../../../base/assert.js";
import type { Revision } from "../../../base/brand.js";
import type { LiveRun } from "../../../core/mvcc/compaction-hash.js";
import type { RevisionId } from "../../../core/mvcc/contract.js";
import type { DeadRecords } from "../compaction/dead-records.js";
import type { BlockKey, BlockLocation, StoredBlockKey } from "../keys.js";
import type { Block } from "./block-codec.js";
import type { PairDirectory } from "./pair-directory.js";

/** What LevelDB's key says of a block, and the block itself while it is cached (block-cache.ts). */
export interface IndexedBlock extends StoredBlockKey {
  cached: Block | undefined;
  /** Its pairs that are cached without the block. They are few: a block that is much used is cached as a whole. */
  cachedPairs: CachedPair[] | undefined;
  /** Known from the first time that the heads of the block are written or read. */
  directory: PairDirectory | undefined;
  /** Set by `BlockIndex.mark`. */
  dead: DeadRecords | undefined;
  /** Set while the key index has dropped revisions that are not marked yet (noted-dead.ts). */
  noted: number[] | undefined;
  /** Its live revisions, once a compaction has examined all of them. Later ones skip the block. */
  liveRun: LiveRun | undefined;
  /** True if it was read since the cache has last looked. */
  wasRead: boolean;
}

export interface CachedPair extends RevisionId {
  readonly bytes: Uint8Array;
}

export class BlockIndex {
  /** The last compaction whose dead revisions are all marked; −1 for none. */
  compactedRevision: Revision = -1;
  private readonly blocks: IndexedBlock[] = [];
  /** Their main revisions side by side, where a search finds them faster. */
  private readonly mains: Revision[] = [];
  private bytes = 0;
  private deadBytes = 0;
  /** The last result of `floor`. A range mostly asks for the same block again. */
  private found = 0;

  get length(): number {
    return this.blocks.length;
  }

  get sizeBytes(): number {
    return this.bytes;
  }

  get liveBytes(): number {
    return this.bytes - this.deadBytes;
  }

  /** `block` is in the index. */
  mark(block: IndexedBlock, dead: DeadRecords | undefined): void {
    this.deadBytes += (dead?.bytes ?? 0) - (block.dead?.bytes ?? 0);
    block.dead = dead;
  }

  /** The present marks of all blocks, by position. */
  marks(): readonly (DeadRecords | undefined)[] {
    return this.blocks.map(({ dead }) => dead);
  }

  at(position: number): IndexedBlock {
    const block = this.blocks[position];
    assert(block !== undefined, "a block position is in the index");
    return block;
  }

  /** The position of the last block that starts at or below a revision, or -1. */
  floor(main: Revision, sub: number): number {
    if (this.startsBy(this.found, main, sub) && !this.startsBy(this.found + 1, main, sub)) return this.found;
    let low = 0;
    let high = this.mains.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.startsBy(middle, main, sub)) low = middle + 1;
      else high = middle;
    }
    this.found = Math.max(low - 1, 0);
    return low - 1;
  }

  /** True if there is a block at `position` that starts at or below a revision. */
  private startsBy(position: number, main: Revision, sub: number): boolean {
    if (position >= this.mains.length) return false;
    const first = this.mains[position]!;
    // A large transaction fills several blocks.
    return first < main || (first === main && this.blocks[position]!.sub <= sub);
  }

  /** The block that would hold a revision. */
  holderOf(main: Revision, sub: number): IndexedBlock | undefined {
    const position = this.floor(main, sub);
    return position < 0 ? undefined : this.blocks[position];
  }

  /** False once the block was replaced. */
  has(block: IndexedBlock): boolean {
    return this.holderOf(block.main, block.sub) === block;
  }

  /**
   * Returns the removed blocks. The ranges are in ascending order and do not overlap. They are joined into one, because each splice
   * moves all later blocks: thousands of them would take seconds in a large store.
   */
  replace(ranges: readonly ReplacedRange[]): readonly IndexedBlock[] {
    const start = ranges[0]?.from ?? 0;
    const joined: IndexedBlock[] = [];
    const removed: IndexedBlock[] = [];
    let end = start;
    for (const { from, to, added } of ranges) {
      assert(end <= from && from <= to, "ranges are in ascending order and do not overlap");
      while (end < from) joined.push(this.at(end++));
      while (end < to) removed.push(this.at(end++));
      for (const block of added) {
        joined.push(block);
        this.bytes += block.sizeBytes;
      }
    }
    for (const { sizeBytes, dead } of removed) {
      this.bytes -= sizeBytes;
      this.deadBytes -= dead?.bytes ?? 0;
    }
    // Only the difference in length is spliced: a call takes no unbounded number of arguments.
    const overwritten = Math.min(joined.length, end - start);
    for (let at = 0; at < overwritten; at++) {
      this.blocks[start + at] = joined[at]!;
      this.mains[start + at] = joined[at]!.main;
    }
    const [restFrom, rest] = [start + overwritten, joined.slice(overwritten)];
    this.blocks.splice(restFrom, end - restFrom, ...rest);
    this.mains.splice(restFrom, end - restFrom, ...rest.map(({ main }) => main));
    for (let at = Math.max(start, 1); at <= Math.min(start + joined.length, this.length - 1); at++) {
      const [before, block] = [this.blocks[at - 1]!, this.blocks[at]!];
      assert((block.main - before.main || block.sub - before.sub) > 0, "blocks are in ascending order");
    }
    return removed;
  }
}

/** The positions from `from` (included) to `to` (excluded), and the blocks that take their place. */
interface ReplacedRange {
  readonly from: number;
  readonly to: number;
  readonly added: readonly IndexedBlock[];
}

export function indexedBlock(
  { main, sub, sizeBytes, checksum }: BlockKey,
  location: BlockLocation | undefined,
  directory?: PairDirectory,
): IndexedBlock {
  return {
    main,
    sub,
    sizeBytes,
    checksum,
    location,
    directory,
    cached: undefined,
    cachedPairs: undefined,
    dead: undefined,
    noted: undefined,
    liveRun: undefined,
    wasRead: false,
  };
}
