/**
 * One slice of a compaction: reads the heads of some blocks, decides which blocks to rewrite, and returns the change. A block of
 * long values is only read if some of them stay and others go. All such blocks of a slice are read together, and written in one batch. A
 * block that was all alive at the last compaction is skipped, unless one of its revisions has died since.
 */
import { limits } from "../../base/limits.js";
import type { RevisionId } from "../../core/mvcc/contract.js";
import type { Block } from "./block-codec.js";
import type { BlockIndex } from "./block-index.js";
import { packBlocks } from "./block-packer.js";
import type { BlockSplice } from "./block-table.js";
import { type CompactionStep, type Run, SlicePlan } from "./compaction-plan.js";
import { damagedStore } from "./damage.js";
import type { DurableContent } from "./durable-content.js";
import { decodeStoredKey, endOfKind, lowestBlockKey, recordKinds, startOfKind } from "./keys.js";
import type { KeyRange } from "./ordered-store.js";
import { RevisionColumns } from "./revision-columns.js";
import { blocksWithoutHeads, type NeedsBlock, storedEntries } from "./stored-entries.js";

/**
 * The first revision of the next slice. It is the first of a block, unless a flush has merged that block with the one before.
 */
export type CompactionCursor = RevisionId;

export interface CompactionSlice {
  readonly splices: readonly BlockSplice[];
  /** The number of revisions that they remove. */
  readonly dropped: number;
  /** Undefined after the last slice. */
  readonly next: CompactionCursor | undefined;
}

/** No other batch may run between this call and the write of the splices. */
export async function compactSlice(content: DurableContent, step: CompactionStep): Promise<CompactionSlice> {
  const { index } = content.blocks;
  const plan = new SlicePlan(index, step);
  while (!plan.isAtEnd && !plan.isFull) {
    if (plan.isSkipped(plan.at)) await plan.take(undefined);
    else {
      for (const heads of await readHeads(content, plan.at, plan.groupEnd(), (at) => plan.isSkipped(at))) {
        if (plan.hasEnoughToCopy) break;
        await plan.take(heads);
      }
    }
  }
  const next = plan.isAtEnd ? undefined : index.at(plan.at);
  return { splices: await repack(content, plan.changedRuns, step), dropped: plan.dropped, next };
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

/**
 * Splits the whole store into ranges of about limits.storeReclaimBytes of live blocks. The last range includes the
 * state records.
 */
export function reclaimRanges(index: BlockIndex): KeyRange[] {
  const bounds = [startOfKind(recordKinds.block)];
  let bytes = 0;
  for (let position = 0; position < index.length; position++) {
    const block = index.at(position);
    bytes += block.sizeBytes;
    if (bytes < limits.storeReclaimBytes) continue;
    bounds.push(lowestBlockKey(block));
    bytes = 0;
  }
  bounds.push(endOfKind(recordKinds.mark));
  return bounds.slice(1).map((to, at) => ({ from: bounds[at]!, to }));
}

/** Packs the live records of each run into full blocks. */
async function repack(
  { blocks, memory }: DurableContent,
  runs: readonly Run[],
  { yieldTurn }: CompactionStep,
): Promise<readonly BlockSplice[]> {
  const unread = runs.flatMap((run) =>
    run.blocks.flatMap(({ heads, living }, at) => (heads.isHead && living.length > 0 ? [run.from + at] : [])),
  );
  const { buffer, blockAt } = await blocks.loadAll(unread, memory.pool);
  let bytes = 0;
  const isTurnOver = ({ sizeBytes }: Block): boolean => {
    bytes = (bytes >= limits.sliceBytesMax ? 0 : bytes) + sizeBytes;
    return bytes >= limits.sliceBytesMax;
  };
  const splices: BlockSplice[] = [];
  for (const { from, blocks: replaced } of runs) {
    const kept = new RevisionColumns(replaced.reduce((count, { living }) => count + living.length, 1));
    for (const [at, { heads, living }] of replaced.entries()) {
      if (!heads.isHead) blocks.pin(from + at, heads);
      if (living.length === 0) continue;
      const whole = heads.isHead ? await blockAt(from + at) : heads;
      kept.appendAll(living.map((position) => whole.recordAt(position)));
      if (isTurnOver(whole)) await yieldTurn();
    }
    const packed: Block[] = [];
    for (const block of packBlocks(kept, memory.pool)) {
      packed.push(block);
      if (isTurnOver(block)) await yieldTurn();
    }
    splices.push({ from, to: from + replaced.length, blocks: packed });
  }
  memory.pool.giveBack(buffer);
  return splices;
}
