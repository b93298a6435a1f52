/** The durable blocks for reads: an index, a cache, and behind them LevelDB and the files of large blocks. */
import type { Revision } from "../../../base/brand.js";
import { allocateBytes } from "../../../base/bytes.js";
import { crc32c } from "../../../base/crc32c.js";
import { limits } from "../../../base/limits.js";
import type { RevisionRecord } from "../../../core/mvcc/contract.js";
import type { BufferPool } from "../../../memory/port.js";
import { type DeadRecords, isDead } from "../compaction/dead-records.js";
import { damagedStore } from "../damage.js";
import { type BlockKey, type BlockLocation, encodeBlockKey, type StoredBlockKey } from "../keys.js";
import type { OrderedStore } from "../level/ordered-store.js";
import type { FilePart } from "../reads/file-runs.js";
import { BlockCache, cachedPair } from "./block-cache.js";
import { Block, decodeAt, decodeBlock } from "./block-codec.js";
import type { BlockFiles } from "./block-files.js";
import { BlockIndex, type IndexedBlock, indexedBlock } from "./block-index.js";
import { findPair, type PairExtent, pairDirectoryOf } from "./pair-directory.js";

/** Replaces the blocks from `from` (included) to `to` (excluded), positions in the index, by `blocks`. */
export interface BlockSplice {
  readonly from: number;
  readonly to: number;
  readonly blocks: readonly Block[];
  /** The marks of each of `blocks`. */
  readonly dead?: readonly (DeadRecords | undefined)[];
}

/** A new block that lies in a file. */
export interface PlacedBlock {
  readonly location: BlockLocation;
  /** Empty if it has none. */
  readonly heads: Uint8Array;
}

export class BlockTable {
  readonly index = new BlockIndex();
  readonly cache: BlockCache;

  constructor(
    options: { readonly blockCacheBytesMax: number },
    private readonly ordered: OrderedStore,
    private readonly files: BlockFiles,
  ) {
    this.cache = new BlockCache(options);
  }

  /** The value of a revision, if it is cached. */
  peek(main: Revision, sub: number): Uint8Array | undefined {
    const indexed = this.index.holderOf(main, sub);
    return indexed && cachedValue(indexed, main, sub);
  }

  /** The value of a revision; undefined if no block holds it. Blocks on the disk if it is not cached. */
  read(main: Revision, sub: number): Uint8Array | undefined {
    const indexed = this.index.holderOf(main, sub);
    if (indexed === undefined) return undefined;
    const cached = cachedValue(indexed, main, sub);
    if (cached !== undefined) return cached;
    const extent = pairToRead(indexed, main, sub);
    if (extent === undefined) return valueIn(this.blockOf(indexed), main, sub);
    const pair = this.files.readSync(locationOf(indexed, extent), extent.sizeBytes);
    if (!isIntact(pair, extent))
      throw damagedStore(this.ordered.location, `${blockName(indexed)} fails its checksum`);
    this.keepPair(indexed, extent, pair);
    return pair;
  }

  /** The length of a value, if that is known without the disk. */
  sizeOf(main: Revision, sub: number): number | undefined {
    const indexed = this.index.holderOf(main, sub);
    if (indexed === undefined) return undefined;
    return extentOf(indexed, main, sub)?.sizeBytes ?? cachedValue(indexed, main, sub)?.length;
  }

  /** Visits the live revisions from `fromMain` on, until `visit` returns false. Returns false if it did. */
  walk(fromMain: Revision, visit: (record: RevisionRecord) => boolean, fromSub = 0): boolean {
    const { index } = this;
    for (let position = Math.max(index.floor(fromMain, fromSub), 0); position < index.length; position++) {
      const indexed = index.at(position);
      const block = this.blockOf(indexed);
      for (let at = block.firstFrom(fromMain); at < block.count; at++) {
        if (!isDead(indexed.dead, at) && !visit(block.recordAt(at))) return false;
      }
    }
    return true;
  }

  /** Returns the block from the cache, or else from disk, synchronously. It is then verified and cached. */
  private blockOf(indexed: IndexedBlock): Block {
    indexed.wasRead = true;
    if (indexed.cached !== undefined) return indexed.cached;
    const { location, sizeBytes } = indexed;
    const bytes =
      location === undefined
        ? this.ordered.getSync(encodeBlockKey(indexed))
        : this.files.readSync(location, sizeBytes);
    const block = this.verified(bytes, indexed);
    this.cache.add(indexed, block);
    return block;
  }

  /** The block at a position of the index. Does not block, and leaves the cache alone. */
  async load(position: number): Promise<Block> {
    const indexed = this.index.at(position);
    return indexed.cached ?? this.loadFromDisk(indexed);
  }

  /**
   * The same for many blocks, which are read together into pooled memory. Returns a function that verifies the block at one of the positions
   * and returns it. Give back `buffer` when they are no longer needed.
   */
  async loadAll(
    positions: readonly number[],
    pool: BufferPool,
  ): Promise<{ readonly buffer: Uint8Array; readonly blockAt: (position: number) => Promise<Block> }> {
    const parts = new Map<number, FilePart>();
    for (const position of positions) {
      const { location, sizeBytes } = this.index.at(position);
      if (location !== undefined) parts.set(position, { location, sizeBytes });
    }
    const { buffer, values } = await this.files.readParts([...parts.values()], (bytes) => pool.take(bytes));
    const blockAt = async (position: number): Promise<Block> => {
      const part = parts.get(position);
      return part === undefined
        ? this.load(position)
        : this.verified(values.get(part), this.index.at(position));
    };
    return { buffer, blockAt };
  }

  /** Reads a block even if it is cached. One in a file goes into `memory`, if that is given. */
  async loadFromDisk(key: StoredBlockKey, memory?: Uint8Array): Promise<Block> {
    const { location, sizeBytes } = key;
    const reading =
      location === undefined
        ? this.ordered.get(encodeBlockKey(key))
        : this.files.read(location, memory?.subarray(0, sizeBytes) ?? allocateBytes(sizeBytes));
    return this.verified(await reading, key);
  }

  /** Caches a block that was read for somebody, unless it was cached or replaced meanwhile. */
  keep(indexed: IndexedBlock, block: Block): void {
    if (indexed.cached === undefined && this.index.has(indexed)) this.cache.add(indexed, block);
    indexed.wasRead = true;
  }

  /** The same for a verified pair. */
  keepPair(indexed: IndexedBlock, { main, sub }: PairExtent, pair: Uint8Array): void {
    if (indexed.cached === undefined && this.index.has(indexed))
      this.cache.addPair(indexed, {
        main,
        sub,
        bytes: new Uint8Array(pair.buffer, pair.byteOffset, pair.length),
      });
    indexed.wasRead = true;
  }

  /** From now on, the pairs of this block can be read one by one. No effect if it was replaced. */
  noteHeads(key: BlockKey, heads: Block): void {
    const indexed = this.index.holderOf(key.main, key.sub);
    if (indexed?.location !== undefined && indexed.main === key.main && indexed.checksum === key.checksum)
      indexed.directory ??= pairDirectoryOf(heads, indexed.sizeBytes);
  }

  /** Decodes the block that `key` describes, or its heads. DamageError if `bytes` is something else. */
  verified(bytes: Uint8Array | undefined, key: BlockKey, isHead = false): Block {
    if (bytes === undefined) throw damagedStore(this.ordered.location, `${blockName(key)} is missing`);
    const block = isHead ? decodeAt(key, bytes, { isHead }) : decodeBlock(bytes, key);
    if (typeof block !== "string") return block;
    const name = isHead ? `the head of ${blockName(key)}` : blockName(key);
    throw damagedStore(this.ordered.location, `${name} ${block}`);
  }

  /**
   * Lets reads find a block until it is replaced. LevelDB may delete it before the index knows, so call it for each block in LevelDB that
   * the next batch replaces.
   */
  pin(position: number, block: Block): void {
    const indexed = this.index.at(position);
    this.cache.remove(indexed);
    indexed.cached = block;
  }

  /**
   * Call it after the batch that makes the splices durable. They are in ascending order and do not overlap. `placed` has the new blocks
   * that lie in files. Returns the replaced blocks.
   */
  apply(splices: readonly BlockSplice[], placed: ReadonlyMap<Block, PlacedBlock>): readonly IndexedBlock[] {
    const end = this.index.length;
    const ranges = splices.map((splice) => ({
      ...splice,
      added: splice.blocks.map((block) => indexedOf(block, placed.get(block))),
    }));
    const replaced = this.index.replace(ranges);
    for (const indexed of replaced) this.cache.remove(indexed);
    for (const { to, blocks, added, dead } of ranges) {
      for (const [at, marks] of dead?.entries() ?? []) this.index.mark(added[at]!, marks);
      // The next flush may merge the small ones at the end. The others are read less often than what clients already asked for.
      blocks.forEach((block, at) => {
        if (to === end && !placed.has(block)) this.cache.add(added[at]!, block);
      });
    }
    return replaced;
  }

  /** Adds a durable block in a file. */
  insert(key: StoredBlockKey): void {
    const position = this.index.floor(key.main, key.sub) + 1;
    this.index.replace([{ from: position, to: position, added: [indexedBlock(key, key.location)] }]);
  }
}

function indexedOf(block: Block, placed: PlacedBlock | undefined): IndexedBlock {
  if (placed === undefined || placed.heads.length === 0) return indexedBlock(block, placed?.location);
  return indexedBlock(
    block,
    placed.location,
    pairDirectoryOf(new Block(placed.heads, true), block.sizeBytes),
  );
}

export function cachedValue(indexed: IndexedBlock, main: Revision, sub: number): Uint8Array | undefined {
  const { cached, cachedPairs } = indexed;
  if (cached === undefined && cachedPairs === undefined) return undefined;
  indexed.wasRead = true;
  if (cached !== undefined) return valueIn(cached, main, sub);
  // Each reader gets a view of its own, because an answer may attach its buffer to it (`ReusedMemory.lend`).
  return cachedPair(indexed, main, sub)?.bytes.subarray();
}

export function valueIn(block: Block, main: Revision, sub: number): Uint8Array | undefined {
  const position = block.find(main, sub);
  return position < 0 ? undefined : block.valueAt(position);
}

function extentOf(
  { directory, main: first }: IndexedBlock,
  main: Revision,
  sub: number,
): PairExtent | undefined {
  return directory === undefined ? undefined : findPair(directory, first, main, sub);
}

/** Undefined if the whole block is to be read: its pairs are short, or a good part of it is in use. */
export function pairToRead(indexed: IndexedBlock, main: Revision, sub: number): PairExtent | undefined {
  return isBusy(indexed) ? undefined : extentOf(indexed, main, sub);
}

function isBusy({ cachedPairs, sizeBytes }: IndexedBlock): boolean {
  if (cachedPairs === undefined || cachedPairs.length < limits.cachedPairsOfBlockMax) return false;
  return (
    cachedPairs.reduce((sum, { bytes }) => sum + bytes.length, 0) * limits.cachedPairsOfBlockMax >= sizeBytes
  );
}

export function locationOf({ location }: IndexedBlock, { offset }: PairExtent): BlockLocation {
  return { file: location!.file, offset: location!.offset + offset };
}

export function isIntact(pair: Uint8Array, { sizeBytes, checksum }: PairExtent): boolean {
  return pair.length === sizeBytes && crc32c(pair) === checksum;
}

export function blockName(key: BlockKey): string {
  return `the block at revision ${key.main}.${key.sub}`;
}
