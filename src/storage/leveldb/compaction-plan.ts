/**
 * Decides on the blocks of one slice of a compaction (compaction.ts). It replaces each run of neighbouring blocks that are small or hold
 * dead records. It keeps every other block, and also a single small block between such blocks.
 */
import type { Revision } from "../../base/brand.js";
import { limits } from "../../base/limits.js";
import { type LiveRun, liveRunOf } from "../../core/mvcc/compaction-hash.js";
import type { RevisionId } from "../../core/mvcc/contract.js";
import type { RevisionAlive } from "../../core/ports/revision-store.js";
import type { Block } from "./block-codec.js";
import type { BlockIndex, IndexedBlock } from "./block-index.js";
import { pairCount } from "./pair-directory.js";

export interface CompactionStep {
  readonly from: RevisionId;
  readonly upTo: Revision;
  readonly alive: RevisionAlive;
  /** See `RevisionStore.compact`. */
  readonly skipped: ((run: LiveRun) => void) | undefined;
  /** The slice ends when it has about so many bytes of blocks to copy, or has read so many to decide. */
  readonly copyBytesMax: number;
  /** See RevisionStoreDeps. */
  readonly yieldTurn: () => Promise<unknown>;
}

/** Neighbouring blocks that are replaced, from the position `from` on, each with the positions of its records that stay. */
export interface Run {
  readonly from: number;
  readonly blocks: { readonly heads: Block; readonly living: readonly number[] }[];
}

/** About the size of the head of a pair. */
const pairHeadBytes = 256;
/** A pass over LevelDB ends before so many blocks that are skipped. To begin another one costs as much as their keys. */
const gapBlocksMax = 32;
/** Flushes wait for a slice, so it ends after so many blocks even if all are skipped. */
const sliceBlocksMax = 4_096;

export class SlicePlan {
  /** The position of the next block. */
  at: number;
  /** The number of revisions that it removes. */
  dropped = 0;
  private readonly first: number;
  private readonly runs: Run[] = [];
  /** Records since the last turn. */
  private looked = 0;
  private headBytes = 0;
  private copiedBytes = 0;

  constructor(
    private readonly index: BlockIndex,
    private readonly step: CompactionStep,
  ) {
    this.first = Math.max(index.floor(step.from.main, step.from.sub), 0);
    this.at = this.first;
  }

  get isAtEnd(): boolean {
    return this.isEnd(this.at);
  }

  get hasEnoughToCopy(): boolean {
    return this.copiedBytes >= this.step.copyBytesMax;
  }

  get isFull(): boolean {
    return (
      this.hasEnoughToCopy ||
      this.headBytes >= this.step.copyBytesMax ||
      this.at - this.first >= sliceBlocksMax
    );
  }

  get changedRuns(): readonly Run[] {
    return this.runs.filter(
      ({ blocks }) => blocks.length > 1 || blocks[0]!.living.length < blocks[0]!.heads.count,
    );
  }

  isSkipped(position: number): boolean {
    return this.step.skipped !== undefined && this.index.at(position).liveRun !== undefined;
  }

  /** The end of the next blocks whose heads are read in one pass. The next block is not skipped. */
  groupEnd(): number {
    let end = this.at;
    let bytes = 0;
    for (let at = end; !this.isEnd(at) && at - end < gapBlocksMax && bytes < limits.blockReadBytesMax; at++) {
      if (this.isSkipped(at)) continue;
      bytes += headBytesOf(this.index.at(at));
      end = at + 1;
    }
    return end;
  }

  /** Decides on the next block. `heads` is undefined if it is skipped. */
  async take(heads: Block | undefined): Promise<void> {
    this.looked += heads?.count ?? 1;
    // A block of short revisions has thousands of them.
    if (this.looked >= limits.sliceKeysMax) {
      this.looked = 0;
      await this.step.yieldTurn();
    }
    const indexed = this.index.at(this.at);
    if (heads === undefined) this.step.skipped!(indexed.liveRun!);
    else this.examine(indexed, heads);
    this.at++;
  }

  private examine(indexed: IndexedBlock, heads: Block): void {
    const { runs, at } = this;
    const { from, upTo, alive, skipped } = this.step;
    const records = heads.records();
    const living: number[] = [];
    let confirmed = 0;
    records.forEach((record, position) => {
      // The slice before has decided on what a flush merged with its last block since.
      const isAsked = record.main <= upTo && (record.main - from.main || record.sub - from.sub) >= 0;
      if (isAsked && !alive(record)) return;
      living.push(position);
      if (isAsked) confirmed++;
    });
    this.headBytes += headBytesOf(indexed);
    if (living.length === heads.count && indexed.sizeBytes >= limits.blockInFileBytesMin) {
      if (confirmed === heads.count && skipped !== undefined) indexed.liveRun = liveRunOf(records);
      return;
    }
    const last = runs.at(-1);
    if (last === undefined || last.from + last.blocks.length < at) runs.push({ from: at, blocks: [] });
    runs.at(-1)!.blocks.push({ heads, living });
    this.dropped += heads.count - living.length;
    if (living.length > 0) this.copiedBytes += indexed.sizeBytes;
  }

  private isEnd(position: number): boolean {
    return position === this.index.length || this.index.at(position).main > this.step.upTo;
  }
}

/** About what is read to decide on a block. */
function headBytesOf({ sizeBytes, location, directory }: IndexedBlock): number {
  return location === undefined || directory === undefined ? sizeBytes : pairCount(directory) * pairHeadBytes;
}
