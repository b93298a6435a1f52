/** The durable blocks for reads: an index, a cache, and behind them LevelDB and the files of large blocks. */
import { assert } from "../../base/assert.js";
import type { Revision } from "../../base/brand.js";
import { limits } from "../../base/limits.js";
import type { RevisionRecord } from "../../core/mvcc/contract.js";
import { BlockCache } from "./block-cache.js";
import { type Block, blockHeaderBytes, decodeAt, decodeBlock, directoryEntryBytes } from "./block-codec.js";
import type { BlockFiles } from "./block-files.js";
import { BlockIndex, type IndexedBlock } from "./block-index.js";
import { damagedStore } from "./damage.js";
import { type BlockKey, type BlockLocation, encodeBlockKey, type StoredBlockKey } from "./keys.js";
import type { OrderedStore } from "./ordered-store.js";

/** Replaces the blocks from `from` (included) to `to` (excluded), positions in the index, by `blocks`. */
export interface BlockSplice {
  readonly from: number;
  readonly to: number;
  readonly blocks: readonly Block[];
}

export class BlockTable {
  readonly index = new BlockIndex();
  private readonly cache: BlockCache;
  private bytesLoaded = 0;

  constructor(
    options: { readonly cacheBytesMax: number },
    private readonly ordered: OrderedStore,
    private readonly files: BlockFiles,
  ) {
    this.cache = new BlockCache(options.cacheBytesMax);
  }

  /** Total bytes of the blocks that reads fetched from disk since the store was opened. */
  get loadedBytes(): number {
    return this.bytesLoaded;
  }

  get cachedBytes(): number {
    return this.cache.sizeBytes;
  }

  /** The value of a revision; undefined if no block holds it. */
  read(main: Revision, sub: number): Uint8Array | undefined {
    const position = this.index.floor(main, sub);
    if (position < 0) return undefined;
    const block = this.blockAt(position);
    const record = block.find(main, sub);
    return record < 0 ? undefined : block.valueAt(record);
  }

  /** The length of a large value, which need not be read for that; undefined for any other revision. */
  sizeOfLarge(main: Revision, sub: number): number | undefined {
    const position = this.index.floor(main, sub);
    if (position < 0) return undefined;
    const { main: first, sizeBytes } = this.index.at(position);
    if (first !== main) return undefined;
    // A block above this size has only one value.
    return sizeBytes > limits.blockBytesMax ? sizeBytes - blockHeaderBytes - directoryEntryBytes : undefined;
  }

  /** Visits the revisions from `fromMain` on, until `visit` returns false. Returns false if it did. */
  walk(fromMain: Revision, visit: (record: RevisionRecord) => boolean, fromSub = 0): boolean {
    const { index } = this;
    for (let position = Math.max(index.floor(fromMain, fromSub), 0); position < index.length; position++) {
      const block = this.blockAt(position);
      for (let at = block.firstFrom(fromMain); at < block.count; at++) {
        if (!visit(block.recordAt(at))) return false;
      }
    }
    return true;
  }

  /**
   * The block at a position of the index. It comes from the cache, or from disk, and is then verified and cached.
   */
  blockAt(position: number): Block {
    const indexed = this.index.at(position);
    if (indexed.cached !== undefined) {
      indexed.wasRead = true;
      return indexed.cached;
    }
    const bytes = this.fetch(indexed);
    if (bytes === undefined) throw damagedStore(this.ordered.location, `${blockName(indexed)} is missing`);
    this.bytesLoaded += bytes.length;
    const block = this.verified(bytes, indexed);
    this.cache.add(indexed, block);
    return block;
  }

  /** As `blockAt`, but does not block the event loop to read a file, and leaves the cache alone. */
  async load(position: number): Promise<Block> {
    const indexed = this.index.at(position);
    const isInFile = indexed.location !== undefined && indexed.cached === undefined;
    return isInFile ? this.loadFile(indexed) : this.blockAt(position);
  }

  /** Reads a block in a file, even if it is cached. */
  async loadFile(key: StoredBlockKey): Promise<Block> {
    return this.verified(await this.files.read(key.location!, key.sizeBytes), key);
  }

  private fetch(key: StoredBlockKey): Uint8Array | undefined {
    if (key.location === undefined) return this.ordered.getSync(encodeBlockKey(key));
    return this.files.readSync(key.location, key.sizeBytes);
  }

  /** Decodes the block that `key` describes, or its heads. DamageError if `bytes` is something else. */
  verified(bytes: Uint8Array, key: BlockKey, isHead = false): Block {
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
   * Call it after the batch that makes the splices durable. They are in ascending order and do not overlap. `locations` has the new blocks
   * that lie in files. Returns the replaced blocks.
   */
  apply(
    splices: readonly BlockSplice[],
    locations: ReadonlyMap<Block, BlockLocation>,
  ): readonly IndexedBlock[] {
    const replaced: IndexedBlock[] = [];
    let laterFrom = this.index.length;
    for (const { from, to, blocks } of [...splices].reverse()) {
      assert(from <= to && to <= laterFrom, "splices are in ascending order and do not overlap");
      laterFrom = from;
      const keys = blocks.map((block) => storedKeyOf(block, locations.get(block)));
      for (const indexed of this.index.replace(from, to, keys)) {
        this.cache.remove(indexed);
        replaced.push(indexed);
      }
      // The next flush may merge the small ones. The others are read less often than what clients already asked for.
      blocks.forEach((block, at) => {
        if (!locations.has(block)) this.cache.add(this.index.at(from + at), block);
      });
    }
    return replaced;
  }

  /** Adds a durable block in a file. */
  insert(key: StoredBlockKey): void {
    const position = this.index.floor(key.main, key.sub) + 1;
    this.index.replace(position, position, [key]);
  }

  /** Frees the cached blocks that were not read since the last call. */
  dropUnread(): void {
    this.cache.dropUnread();
  }
}

function storedKeyOf(
  { main, sub, sizeBytes, checksum }: Block,
  location: BlockLocation | undefined,
): StoredBlockKey {
  return { main, sub, sizeBytes, checksum, location };
}

export function blockName(key: BlockKey): string {
  return `the block at revision ${key.main}.${key.sub}`;
}
