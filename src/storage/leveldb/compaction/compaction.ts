/**
 * Marks the dead revisions of a compaction (dead-records.ts), in ascending order and in slices. It reads only the heads of long pairs, and
 * writes nothing. A block that an earlier compaction has examined is skipped, unless one of its revisions has died since.
 */
import type { Revision } from "../../../base/brand.js";
import { limits } from "../../../base/limits.js";
import { type LiveRun, liveRunOf } from "../../../core/mvcc/compaction-hash.js";
import type { RevisionId, RevisionRecord } from "../../../core/mvcc/contract.js";
import type { RevisionAlive } from "../../../core/ports/revision-store.js";
import type { Block } from "../blocks/block-codec.js";
import type { BlockIndex, IndexedBlock } from "../blocks/block-index.js";
import { pairCount } from "../blocks/pair-directory.js";
import { damagedStore } from "../damage.js";
import type { DurableContent } from "../durable-content.js";
import { decodeStoredKey, endOfKind, lowestBlockKey, recordKinds, startOfKind } from "../keys.js";
import type { KeyRange } from "../level/ordered-store.js";
import { blocksWithoutHeads, type NeedsBlock, storedEntries } from "../stored-entries.js";
import { isDead, withDead } from "./dead-records.js";
import { mayBeNoted } from "./noted-dead.js";

interface CompactionOptions {
  readonly upTo: Revision;
  readonly alive: RevisionAlive;
  /** See `RevisionStore.compact`. */
  readonly skipped?: ((run: LiveRun) => void) | undefined;
  /** The revisions that `noteDead` has not named are alive. */
  readonly isOnlyNoted?: true;
}

/** The approximate size of the head of a pair. */
const pairHeadBytes = 256;
/** A pass over LevelDB ends before so many blocks that are skipped. To begin another one costs as much as their keys. */
const gapBlocksMax = 32;

export class Compaction {
  /** The revisions that it has found alive so far, and those that it has marked. */
  readonly counts = { live: 0, dead: 0 };
  /** The first revision of the next slice. It is the first of a block, unless that block was replaced since the last slice. */
  private from: RevisionId = { main: 0, sub: 0 };
  private readonly index: BlockIndex;

  constructor(
    private readonly content: DurableContent,
    private readonly options: CompactionOptions,
  ) {
    this.index = content.blocks.index;
  }

  /** Returns false after the last slice. No batch may run meanwhile. */
  async markSlice(): Promise<boolean> {
    const { index } = this;
    const first = Math.max(index.floor(this.from.main, this.from.sub), 0);
    let at = first;
    let bytes = 0;
    while (!this.isEnd(at)) {
      if (bytes >= limits.compactionSliceBytes || at - first >= limits.sliceBlocksMax) {
        this.from = index.at(at);
        return true;
      }
      const group = this.isSkipped(at)
        ? [undefined]
        : await readHeads(this.content, at, this.groupEnd(at), (position) => this.isSkipped(position));
      for (const heads of group) {
        await this.content.nextStep();
        if (heads === undefined) this.skip(index.at(at));
        else this.examine(index.at(at), heads);
        bytes += heads?.sizeBytes ?? 0;
        at++;
      }
    }
    index.compactedRevision = this.options.upTo;
    return false;
  }

  private skip(indexed: IndexedBlock): void {
    const { liveRun } = indexed;
    if (liveRun === undefined || liveRun.count === 0 || this.isDecided(indexed)) return;
    this.counts.live += liveRun.count;
    this.options.skipped?.(liveRun);
  }

  private examine(indexed: IndexedBlock, heads: Block): void {
    const { upTo, alive, skipped, isOnlyNoted } = this.options;
    const living: RevisionRecord[] = [];
    const died: number[] = [];
    const end = heads.firstFrom(upTo + 1);
    for (let position = 0; position < end; position++) {
      if (isDead(indexed.dead, position)) continue;
      if (isOnlyNoted && !mayBeNoted(indexed, heads.mainAt(position), heads.subAt(position))) continue;
      const record = heads.recordAt(position);
      if (this.isDecided(record)) continue;
      if (alive(record)) living.push(record);
      else died.push(position);
    }
    this.counts.live += living.length;
    this.counts.dead += died.length;
    this.index.mark(indexed, withDead(indexed.dead, heads, died, this.index.compactedRevision));
    const isWhole = end === heads.count && !this.isDecided(indexed);
    indexed.liveRun = isWhole && skipped !== undefined ? liveRunOf(living) : undefined;
    indexed.noted = undefined;
  }

  /** True if an earlier slice has decided on the revision. */
  private isDecided({ main, sub }: RevisionId): boolean {
    return (main - this.from.main || sub - this.from.sub) < 0;
  }

  private isSkipped(position: number): boolean {
    const { noted, liveRun } = this.index.at(position);
    const { isOnlyNoted, skipped } = this.options;
    return noted === undefined && (isOnlyNoted ?? (skipped !== undefined && liveRun !== undefined));
  }

  private isEnd(position: number): boolean {
    return position === this.index.length || this.index.at(position).main > this.options.upTo;
  }

  /** The end of the blocks from `first` on whose heads are read in one pass. */
  private groupEnd(first: number): number {
    let end = first;
    let bytes = 0;
    const bytesMax = Math.min(limits.blockReadBytesMax, limits.compactionSliceBytes);
    for (let at = end; !this.isEnd(at) && at - end < gapBlocksMax && bytes < bytesMax; at++) {
      if (this.isSkipped(at)) continue;
      bytes += headBytesOf(this.index.at(at));
      end = at + 1;
    }
    return end;
  }
}

/** Estimates the bytes that are read to decide on a block. */
function headBytesOf({ sizeBytes, location, directory }: IndexedBlock): number {
  return location === undefined || directory === undefined ? sizeBytes : pairCount(directory) * pairHeadBytes;
}

/** Undefined stands for a block that is skipped. Reads fewer blocks if they have no heads. */
async function readHeads(
  content: DurableContent,
  from: number,
  to: number,
  isSkipped: (position: number) => boolean,
): Promise<(Block | undefined)[]> {
  const { blocks, ordered, files } = content;
  const { index } = blocks;
  const read: (Block | undefined)[] = [];
  let bytes = 0;
  const needs: NeedsBlock = (key, heads) =>
    blocksWithoutHeads(key, heads) && !isSkipped(index.floor(key.main, key.sub));
  const pass = { needs, view: undefined, pool: content.memory.pool };
  for await (const entries of storedEntries(ordered, files, keyRange(index, from, to), pass)) {
    for (const [encodedKey, value] of entries) {
      const key = decodeStoredKey(encodedKey);
      const expected = from + read.length < to ? index.at(from + read.length) : undefined;
      if (key === undefined || key.main !== expected?.main || key.sub !== expected.sub) {
        throw damagedStore(ordered.location, "its blocks are not those that it had when it was opened");
      }
      read.push(
        isSkipped(from + read.length)
          ? undefined
          : blocks.verified(value, expected, key.location !== undefined),
      );
      bytes += value.length;
    }
    if (bytes >= limits.blockReadBytesMax) return read;
  }
  if (read.length !== to - from) {
    throw damagedStore(ordered.location, `a pass over ${to - from} blocks found ${read.length}`);
  }
  return read;
}

function keyRange(index: BlockIndex, from: number, to: number): KeyRange {
  const bound = (position: number) => lowestBlockKey(index.at(position));
  return {
    from: from === 0 ? startOfKind(recordKinds.block) : bound(from),
    to: to === index.length ? endOfKind(recordKinds.block) : bound(to),
  };
}
