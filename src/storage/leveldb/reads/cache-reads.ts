/** Reads pairs and blocks into the cache. Whoever asks for one that is being read waits for that read. */
import { allocateBytes, copyBytes } from "../../../base/bytes.js";
import type { BufferPool } from "../../../memory/port.js";
import { cachedPair } from "../blocks/block-cache.js";
import type { BlockFiles } from "../blocks/block-files.js";
import type { IndexedBlock } from "../blocks/block-index.js";
import { type BlockTable, isIntact, locationOf } from "../blocks/block-table.js";
import type { PairExtent } from "../blocks/pair-directory.js";
import type { BlockLocation } from "../keys.js";
import { fileRuns } from "./file-runs.js";

/** Blocks that lie side by side are read in calls of at most this size. All reads that may be under way then take 16 MiB. */
const runBytesMax = 256 * 1024;

/** A read of one pair, or without `extent` of its whole block. */
export interface CacheRead {
  readonly indexed: IndexedBlock;
  readonly extent: PairExtent | undefined;
}

export class CacheReads {
  /** Reads that are under way: of a whole block, or of the pair at a place in the files. */
  private readonly reading = new Map<IndexedBlock | number, Promise<void>>();

  constructor(
    private readonly blocks: BlockTable,
    private readonly files: BlockFiles,
    private readonly pool: BufferPool,
  ) {}

  /** Resolves when all have ended, whether they have failed or not. None begins once `isWanted` returns false. */
  run(
    reads: readonly CacheRead[],
    urgency: { readonly isUrgent: boolean },
    isWanted: () => boolean,
  ): Promise<void> {
    return this.files.reads.run(reads.length === 1 ? [reads] : neighbours(reads), urgency, (group) => {
      if (!isWanted() || group.every(isCached)) return undefined;
      return group.length === 1 ? this.cacheOne(group[0]!) : this.cacheBlocks(group);
    });
  }

  private cacheOne({ indexed, extent }: CacheRead): Promise<void> {
    const name = extent === undefined ? indexed : placeOf(locationOf(indexed, extent));
    return this.reading.getOrInsertComputed(name, () =>
      this.readOne(indexed, extent).finally(() => this.reading.delete(name)),
    );
  }

  private async readOne(indexed: IndexedBlock, extent: PairExtent | undefined): Promise<void> {
    const { blocks, files } = this;
    if (extent === undefined) return blocks.keep(indexed, await blocks.loadFromDisk(indexed));
    const pair = await files.read(locationOf(indexed, extent), allocateBytes(extent.sizeBytes));
    if (isIntact(pair, extent)) blocks.keepPair(indexed, extent, pair);
  }

  private async cacheBlocks(group: readonly CacheRead[]): Promise<void> {
    const { reading } = this;
    const wanted = group.map(({ indexed }) => indexed);
    const missing = wanted.filter((indexed) => indexed.cached === undefined && !reading.has(indexed));
    if (missing.length > 0) {
      const read = this.readBlocks(missing).finally(() => {
        for (const indexed of missing) reading.delete(indexed);
      });
      for (const indexed of missing) reading.set(indexed, read);
    }
    await Promise.allSettled(new Set(wanted.map((indexed) => reading.get(indexed))));
  }

  /** The blocks lie in one file, in this order. Each is copied, because the cache evicts them one by one. */
  private async readBlocks(missing: readonly IndexedBlock[]): Promise<void> {
    const { blocks, files, pool } = this;
    const [first, last] = [missing[0]!.location!, missing.at(-1)!];
    const sizeBytes = last.location!.offset + last.sizeBytes - first.offset;
    const buffer = pool.take(sizeBytes);
    try {
      const read = await files.read(first, buffer.subarray(0, sizeBytes));
      for (const indexed of missing) {
        const start = indexed.location!.offset - first.offset;
        const bytes = copyBytes(read.subarray(start, start + indexed.sizeBytes));
        blocks.keep(indexed, blocks.verified(bytes, indexed));
      }
    } finally {
      pool.giveBack(buffer);
    }
  }
}

/** Groups the blocks that one read can get. */
function neighbours(reads: readonly CacheRead[]): readonly (readonly CacheRead[])[] {
  const isInFile = ({ indexed, extent }: CacheRead): boolean =>
    extent === undefined && indexed.location !== undefined;
  const parts = reads
    .filter(isInFile)
    .map((read) => ({ read, location: read.indexed.location!, sizeBytes: read.indexed.sizeBytes }));
  return [
    ...reads.filter((read) => !isInFile(read)).map((read) => [read]),
    ...fileRuns(parts, runBytesMax).runs.map((run) => run.parts.map(({ read }) => read)),
  ];
}

function isCached({ indexed, extent }: CacheRead): boolean {
  return (indexed.cached ?? (extent && cachedPair(indexed, extent.main, extent.sub))) !== undefined;
}

/** The same only for files whose numbers are millions apart. A fetch that joins the wrong read costs time, and changes no result. */
function placeOf({ file, offset }: BlockLocation): number {
  return offset * 2 ** 21 + (file % 2 ** 21);
}
