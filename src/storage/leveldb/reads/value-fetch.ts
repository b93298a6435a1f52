/**
 * Reads values in the thread pool (`Fetch` in core/mvcc/contract.ts). A long pair costs one read of its own size, and is verified by the
 * checksum in its head. Short pairs are read with their block.
 *
 * What is read goes into the cache (cache-reads.ts), except for a scan, which reads in disk order into one pooled buffer. In a store that is
 * larger than the cache, it reads its pairs that way, and caches blocks only in free space. In a smaller store, it reads whole blocks that
 * way once it has cached `cachedFetchesMax` full fetches, unless its pairs are scattered. All scans share a bounded amount of memory. Without it,
 * a scan reads a few values at a time through the cache. One that rests for long loses its memory, and fetches again.
 *
 * Any number of requests may fetch at once, so theirs share limits.fetchedValuesMax. Beyond it, each takes one value at a time.
 */
import type { Revision } from "../../../base/brand.js";
import { limits } from "../../../base/limits.js";
import type { Fetch, FetchPurpose, RevisionId } from "../../../core/mvcc/contract.js";
import type { MemoryPort } from "../../../memory/port.js";
import { blockHeaderBytes, directoryEntryBytes } from "../blocks/block-codec.js";
import type { BlockFiles } from "../blocks/block-files.js";
import type { IndexedBlock } from "../blocks/block-index.js";
import {
  type BlockTable,
  cachedValue,
  isIntact,
  locationOf,
  pairToRead,
  valueIn,
} from "../blocks/block-table.js";
import { type PairExtent, pairCount } from "../blocks/pair-directory.js";
import { type CacheRead, CacheReads } from "./cache-reads.js";
import type { FilePart } from "./file-runs.js";

interface WantedValue extends RevisionId {
  /** Only the whole block will do. */
  readonly needsBlock: boolean;
  /** The value that a scan has asked for, once it is read. */
  value: Uint8Array | undefined;
}

interface WantedPair extends FilePart {
  readonly wanted: WantedValue;
  readonly indexed: IndexedBlock;
  readonly extent: PairExtent;
}

interface WantedRead extends CacheRead {
  readonly served: readonly WantedValue[];
}

interface Plan {
  readonly pairs: readonly WantedPair[];
  readonly whole: ReadonlyMap<IndexedBlock, WantedValue[]>;
}

/** What the fetches of one store share. */
export class Fetches {
  /** Fetches that keep their values, and whether each was used since the last `dropUnused`. */
  readonly scans = new Map<ValueFetch, boolean>();
  /** Values of the fetches that are reading. */
  valuesUnderWay = 0;
  readonly toCache: CacheReads;
  /** Blocks that were fetched as history since the last `dropUnused`. */
  private readonly replayed = new Set<IndexedBlock>();

  constructor(
    readonly blocks: BlockTable,
    readonly files: BlockFiles,
    readonly memory: MemoryPort,
    readonly isPending: (main: Revision, sub: number) => boolean,
  ) {
    this.toCache = new CacheReads(blocks, files, memory.pool);
  }

  /** A range needs two fetches, however small the cache is. */
  get hasRoomForScan(): boolean {
    const bytesMax = this.blocks.cache.bytesMax * limits.readAheadCachePart;
    return this.scans.size < Math.max(2, bytesMax / this.memory.shares.fetchBytesMax);
  }

  /** See `RevisionHistory.fetchHistory`. */
  ofHistory(fromMain: Revision, fromSub: number, bytes: number): Fetch | undefined {
    const { index } = this.blocks;
    const first = Math.max(index.floor(fromMain, fromSub), 0);
    let isMissing = false;
    // The walk may begin at the end of the first block. It ends at the first record of a later revision.
    for (
      let at = first, seen = 0, lastMain = Number.POSITIVE_INFINITY;
      at < index.length && !isMissing;
      at++
    ) {
      const { main, sizeBytes, cached } = index.at(at);
      isMissing = cached === undefined;
      if (main > lastMain || seen > Math.max(this.memory.shares.fetchBytesMax, 2 * bytes)) break;
      // The walk counts only the values.
      if (at > first) seen += sizeBytes - blockHeaderBytes - (cached?.count ?? 0) * directoryEntryBytes;
      if (seen >= bytes) lastMain = Math.min(lastMain, index.at(Math.min(at + 1, index.length - 1)).main);
    }
    if (!isMissing) return undefined;
    const fetch = new ValueFetch(this, "member");
    for (
      let at = first, seen = 0;
      at < index.length && seen < 2 * this.memory.shares.fetchBytesMax && !fetch.isFull;
      at++
    ) {
      if (index.at(at).cached === undefined) this.replayed.add(index.at(at));
      fetch.addBlock(index.at(at));
      seen += index.at(at).sizeBytes;
    }
    return fetch.isOver ? undefined : fetch;
  }

  /** See `RevisionHistory.evictHistory`. */
  evictHistory(beforeMain: Revision): void {
    const { index, cache } = this.blocks;
    for (let at = index.floor(beforeMain, 0) - 1; at >= 0 && this.replayed.delete(index.at(at)); at--)
      cache.remove(index.at(at));
  }

  /** Takes the memory from scans that were not used since the last call. */
  dropUnused(): void {
    this.replayed.clear();
    for (const [scan, wasUsed] of this.scans) {
      if (wasUsed || !scan.isOver) this.scans.set(scan, false);
      else scan.release();
    }
  }
}

/** One scan caches at most 32 MiB. New memory costs page faults, and V8 marks the whole heap after each 64 MB of it. */
const cachedFetchesMax = 16;
/** A scan whose pairs are a smaller part of their blocks would read each block many times, so it caches them. */
const passingPartMin = 1 / 4;

/** A flush or a compaction may replace a block while it is read. Then the new one is read. */
const attemptsMax = 3;

export class ValueFetch implements Fetch {
  bytes = 0;
  private wanted: WantedValue[] = [];
  /** The blocks that `bytes` counts as a whole. */
  private counted: Set<IndexedBlock> | undefined;
  private state: "open" | "reading" | "over" = "open";
  private isScan = false;
  /** What its scan has fetched before. */
  private earlierBytes = 0;
  private isReleased = false;
  private readonly listeners: (() => void)[] = [];
  private buffer: Uint8Array | undefined;
  /** `borrow` has passed so many of `wanted`. */
  private borrowed = 0;

  constructor(
    private readonly shared: Fetches,
    private readonly purpose: FetchPurpose,
  ) {}

  get isOver(): boolean {
    return this.state === "over" || this.bytes === 0;
  }

  get isFull(): boolean {
    const { length } = this.wanted;
    const isBounded = this.purpose === "client" && length > 0;
    if (isBounded && length + this.shared.valuesUnderWay >= limits.fetchedValuesMax) return true;
    const isShort = this.isScan && !this.shared.hasRoomForScan;
    return this.bytes >= (isShort ? limits.fetchShortBytesMax : this.shared.memory.shares.fetchBytesMax);
  }

  add(main: Revision, sub: number): void {
    const { blocks, isPending } = this.shared;
    const indexed = isPending(main, sub) ? undefined : blocks.index.holderOf(main, sub);
    if (indexed === undefined || cachedValue(indexed, main, sub) !== undefined) return;
    this.wanted.push({ main, sub, needsBlock: false, value: undefined });
    const extent = this.readsBlocks ? undefined : pairToRead(indexed, main, sub);
    if (extent === undefined) this.count(indexed);
    else this.bytes += extent.sizeBytes;
  }

  addBlock(indexed: IndexedBlock): void {
    indexed.wasRead = true;
    if (indexed.cached !== undefined) return;
    this.wanted.push({ main: indexed.main, sub: indexed.sub, needsBlock: true, value: undefined });
    this.count(indexed);
  }

  bypassCache(earlierBytes: number): void {
    this.earlierBytes = earlierBytes;
    this.isScan = true;
  }

  whenOver(listener: () => void): void {
    if (this.isOver) {
      listener();
      return;
    }
    this.listeners.push(listener);
    if (this.state !== "open") return;
    this.state = "reading";
    const { length } = this.wanted;
    this.shared.valuesUnderWay += length;
    void this.read().then(() => {
      this.state = "over";
      this.shared.valuesUnderWay -= length;
      // The owner may wait long for its next step.
      if (this.isReleased || !this.shared.scans.has(this)) this.release();
      for (const waiting of this.listeners.splice(0)) waiting();
    });
  }

  borrow(main: Revision, sub: number): Uint8Array | undefined {
    const { wanted, shared } = this;
    if (!shared.scans.has(this)) return undefined;
    shared.scans.set(this, true);
    for (let at = this.borrowed; at < wanted.length; at++) {
      const next = wanted[at]!;
      if (next.main !== main || next.sub !== sub) continue;
      this.borrowed = at;
      return next.value;
    }
    return undefined;
  }

  release(): void {
    this.isReleased = true;
    // Other threads still write to the buffer.
    if (this.state === "reading") return;
    this.shared.scans.delete(this);
    if (this.buffer !== undefined) this.shared.memory.pool.giveBack(this.buffer);
    this.buffer = undefined;
    this.wanted = [];
    this.counted = undefined;
  }

  /** If the blocks fit, a scan evicts nothing, and the next one finds the blocks in the cache. */
  private get fitsInCache(): boolean {
    const { index, cache } = this.shared.blocks;
    return index.sizeBytes <= cache.bytesMax;
  }

  /** A range of a store that fits into the cache: the others of each block will be wanted too, and cost next to nothing. */
  private get readsBlocks(): boolean {
    return this.purpose !== "entries" && (this.isScan || this.wanted.length > 1) && this.fitsInCache;
  }

  private count(indexed: IndexedBlock): void {
    this.counted ??= new Set();
    if (this.counted.has(indexed)) return;
    this.bytes += indexed.sizeBytes;
    this.counted.add(indexed);
  }

  /** Sorts what is still missing by how it is read. A block is read as a whole if `blockPartMin` of it is wanted. */
  private plan(wantedNow: readonly WantedValue[], blockPartMin: number): Plan {
    const whole = new Map<IndexedBlock, WantedValue[]>();
    for (const wanted of wantedNow) {
      const indexed = this.shared.blocks.index.holderOf(wanted.main, wanted.sub);
      if (indexed === undefined || indexed.cached !== undefined) continue;
      if (whole.has(indexed)) whole.get(indexed)!.push(wanted);
      else whole.set(indexed, [wanted]);
    }
    const pairs: WantedPair[] = [];
    if (blockPartMin === 0) return { pairs, whole };
    for (const [indexed, served] of whole) {
      const own = pairsOf(indexed, served);
      const bytes = own.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
      if (own.length < served.length || bytes >= indexed.sizeBytes * blockPartMin) continue;
      pairs.push(...own);
      whole.delete(indexed);
    }
    return { pairs, whole };
  }

  private read(): Promise<void> {
    if (!this.isScan || !this.shared.hasRoomForScan) return this.readToCache();
    if (!this.fitsInCache) return this.readForScan();
    if (this.earlierBytes < cachedFetchesMax * this.shared.memory.shares.fetchBytesMax)
      return this.readToCache();
    const { whole } = this.plan(this.wanted, 0);
    return isDense(whole) ? this.readBlocksForScan(whole).catch(() => {}) : this.readToCache();
  }

  private async readToCache(): Promise<void> {
    const { shared } = this;
    let { wanted } = this;
    for (let attempt = 0; attempt < attemptsMax && wanted.length > 0; attempt++) {
      const reads = this.readsOf(wanted);
      const isUrgent = this.purpose !== "client" || (reads.length === 1 && !this.isScan);
      await shared.toCache.run(reads, { isUrgent }, () => !this.isReleased);
      wanted = [];
      for (const { indexed, served } of reads) if (!shared.blocks.index.has(indexed)) wanted.push(...served);
    }
  }

  private readsOf(wanted: readonly WantedValue[]): readonly WantedRead[] {
    // Most fetches are for one value, and a plan would cost as much as its read.
    if (wanted.length === 1 && !this.isScan) {
      const { main, sub, needsBlock } = wanted[0]!;
      const indexed = this.shared.blocks.index.holderOf(main, sub);
      const extent = indexed === undefined || needsBlock ? undefined : pairToRead(indexed, main, sub);
      if (extent !== undefined && 2 * extent.sizeBytes < indexed!.sizeBytes)
        return [{ indexed: indexed!, extent, served: wanted }];
    }
    const { pairs, whole } = this.plan(wanted, this.readsBlocks ? 0 : 1 / 2);
    return [
      ...pairs.map(({ indexed, extent, wanted: one }) => ({ indexed, extent, served: [one] })),
      ...[...whole].map(([indexed, served]) => ({ indexed, extent: undefined, served })),
    ];
  }

  private async readForScan(): Promise<void> {
    const { blocks, files, scans } = this.shared;
    scans.set(this, true);
    const { pairs, whole } = this.plan(this.wanted, Number.POSITIVE_INFINITY);
    const readingBlocks = files.reads.run([...whole], { isUrgent: false }, async ([indexed, served]) => {
      const block = await blocks.loadFromDisk(indexed);
      for (const wanted of served) wanted.value = valueIn(block, wanted.main, wanted.sub);
      if (blocks.cache.sizeBytes + block.sizeBytes <= blocks.cache.bytesMax) blocks.keep(indexed, block);
    });
    const read = await files
      .readParts(pairs, (bytes) => this.shared.memory.pool.take(bytes))
      .catch(() => undefined);
    this.buffer = read?.buffer;
    for (const [{ wanted, extent }, pair] of read?.values ?? [])
      if (isIntact(pair, extent)) wanted.value = pair;
    await readingBlocks;
  }

  private async readBlocksForScan(whole: Plan["whole"]): Promise<void> {
    const { blocks, files, scans, memory } = this.shared;
    scans.set(this, true);
    const parts = [...whole].map(([indexed, served]) => {
      return { indexed, served, location: indexed.location!, sizeBytes: indexed.sizeBytes };
    });
    const { buffer, values } = await files.readParts(parts, (bytes) => memory.pool.take(bytes));
    this.buffer = buffer;
    for (const [{ indexed, served }, bytes] of values) {
      const block = blocks.verified(bytes, indexed);
      for (const wanted of served) wanted.value = valueIn(block, wanted.main, wanted.sub);
    }
  }
}

/** True if a good part of these blocks is wanted. Only blocks with a directory say how many pairs they have, and they lie in files. */
function isDense(whole: Plan["whole"]): boolean {
  let [wanted, all] = [0, 0];
  for (const [{ directory }, served] of whole) {
    if (directory === undefined) return false;
    wanted += served.length;
    all += pairCount(directory);
  }
  return wanted >= all * passingPartMin;
}

/** The wanted revisions of a block that can be read without it. */
function pairsOf(indexed: IndexedBlock, served: readonly WantedValue[]): WantedPair[] {
  const pairs: WantedPair[] = [];
  for (const wanted of served) {
    const extent = wanted.needsBlock ? undefined : pairToRead(indexed, wanted.main, wanted.sub);
    if (extent === undefined) continue;
    pairs.push({
      wanted,
      indexed,
      extent,
      location: locationOf(indexed, extent),
      sizeBytes: extent.sizeBytes,
    });
  }
  return pairs;
}
