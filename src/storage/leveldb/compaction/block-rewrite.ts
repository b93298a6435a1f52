/** One batch that replaces blocks by what must stay of them: their live records, and the tombstones that are pinned (dead-records.ts). */
import { limits } from "../../../base/limits.js";
import type { RevisionId, RevisionRecord } from "../../../core/mvcc/contract.js";
import type { Block } from "../blocks/block-codec.js";
import { packBlocks } from "../blocks/block-packer.js";
import type { BlockSplice } from "../blocks/block-table.js";
import type { DurableContent } from "../durable-content.js";
import { RevisionColumns } from "../pending/revision-columns.js";
import { type DeadRecords, isDead, Pins, withDead } from "./dead-records.js";

/** Says whether the block at a position of the index is replaced. `keptBytes` is what that would copy. */
export type BlockChoice = (position: number, keptBytes: number) => boolean;

interface ChosenBlock {
  readonly position: number;
  readonly keepsTombstones: boolean;
  /** False for a block in a file of which nothing stays. */
  readonly isRead: boolean;
}

export interface RewriteStep {
  /** Neighbouring blocks are packed together. */
  readonly runs: readonly (readonly ChosenBlock[])[];
  readonly readBytes: number;
  readonly copyBytes: number;
  /** Where the next step begins; undefined after the last one. */
  readonly next: RevisionId | undefined;
}

/** Chooses the next blocks. No other batch may run until the step is written. */
export function planStep(content: DurableContent, from: RevisionId, isChosen: BlockChoice): RewriteStep {
  const { index } = content.blocks;
  const { reclaimStepBytes, reclaimReadBytesMax } = content.memory.shares;
  const first = index.floor(from.main, from.sub);
  const pins = new Pins();
  const runs: ChosenBlock[][] = [];
  let [count, readBytes, copyBytes] = [0, 0, 0];
  for (let position = 0; position < index.length; position++) {
    const block = index.at(position);
    if (position < first || !isChosen(position, pins.keptBytes(block))) {
      pins.pass(block);
      continue;
    }
    if (copyBytes >= reclaimStepBytes || readBytes >= reclaimReadBytesMax || count >= limits.sliceBlocksMax)
      return { runs, readBytes, copyBytes, next: block };
    const keptBytes = pins.keptBytes(block);
    const isRead = keptBytes > 0 || block.location === undefined;
    if (runs.at(-1)?.at(-1)?.position !== position - 1) runs.push([]);
    runs.at(-1)!.push({ position, keepsTombstones: pins.holds(block), isRead });
    count++;
    copyBytes += keptBytes;
    if (isRead) readBytes += block.sizeBytes;
  }
  return { runs, readBytes, copyBytes, next: undefined };
}

/** Reads the blocks of a step together, and packs what stays of each run into full blocks. */
export async function splicesOf(
  content: DurableContent,
  { runs }: RewriteStep,
): Promise<readonly BlockSplice[]> {
  const { blocks, memory, nextStep } = content;
  const { buffer, blockAt } = await blocks.loadAll(
    runs.flat().flatMap(({ position, isRead }) => (isRead ? position : [])),
    memory.pool,
  );
  const splices: BlockSplice[] = [];
  for (const run of runs) {
    const kept = new KeptRecords();
    for (const { position, keepsTombstones, isRead } of run) {
      if (!isRead) continue;
      const { location, dead } = blocks.index.at(position);
      const block = await blockAt(position);
      if (location === undefined) blocks.pin(position, block);
      kept.take(block, dead, keepsTombstones);
      await nextStep();
    }
    const packed: Block[] = [];
    for (const block of packBlocks(kept.revisions, memory.pool)) {
      packed.push(block);
      await nextStep();
    }
    const from = run[0]!.position;
    splices.push({ from, to: from + run.length, blocks: packed, dead: kept.marksOf(packed) });
  }
  memory.pool.giveBack(buffer);
  return splices;
}

class KeptRecords {
  readonly revisions = new RevisionColumns(1);
  /** The positions of the dead tombstones in `revisions`, in ascending order. */
  private readonly pinned: number[] = [];

  take(block: Block, dead: DeadRecords | undefined, keepsTombstones: boolean): void {
    const records: RevisionRecord[] = [];
    for (let position = 0; position < block.count; position++) {
      if (isDead(dead, position)) {
        if (!keepsTombstones || !block.isTombstone(position)) continue;
        this.pinned.push(this.revisions.length + records.length);
      }
      records.push(block.recordAt(position));
    }
    this.revisions.appendAll(records);
  }

  /** `blocks` hold all of `revisions`. */
  marksOf(blocks: readonly Block[]): (DeadRecords | undefined)[] {
    const { pinned } = this;
    let [first, next] = [0, 0];
    return blocks.map((block) => {
      const positions: number[] = [];
      while (next < pinned.length && pinned[next]! < first + block.count)
        positions.push(pinned[next++]! - first);
      first += block.count;
      return withDead(undefined, block, positions, 0);
    });
  }
}
