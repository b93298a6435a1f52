/**
 * One slice of a compaction: reads the heads of some blocks, decides which blocks to rewrite, and returns the change. A block of
 * long values is only read if some of them stay and others go. All such blocks of a slice are read together, and written in one batch.
 */
import type { Revision } from "../../base/brand.js";
import { limits } from "../../base/limits.js";
import { reusedMemory } from "../../base/reused-memory.js";
import type { RevisionId } from "../../core/mvcc/contract.js";
import type { RevisionAlive } from "../../core/ports/revision-store.js";
import type { Block } from "./block-codec.js";
import type { BlockIndex } from "./block-index.js";
import { packBlocks } from "./block-packer.js";
import type { BlockSplice } from "./block-table.js";
import { damagedStore } from "./damage.js";
import { type DurableContent, headsPart } from "./durable-content.js";
import { decodeStoredKey, endOfKind, lowestBlockKey, recordKinds, startOfKind } from "./keys.js";
import type { KeyRange } from "./ordered-store.js";
import { RevisionColumns } from "./revision-columns.js";
import { blocksWithoutHeads, storedEntries } from "./stored-entries.js";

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

/** About the size of the heads of a block with one pair. */
const loneHeadBytes = 256;

interface CompactionStep {
  readonly from: CompactionCursor;
  readonly upTo: Revision;
  readonly alive: RevisionAlive;
  /** The slice ends when it has about so many bytes of blocks to copy. */
  readonly copyBytesMax: number;
  /** See RevisionStoreDeps. */
  readonly yieldTurn: () => Promise<unknown>;
}

/** No other batch may run between this call and the write of the splices. */
export async function compactSlice(content: DurableContent, step: CompactionStep): Promise<CompactionSlice> {
  const { index } = content.blocks;
  const from = Math.max(index.floor(step.from.main, step.from.sub), 0);
  const heads = await readHeads(content, from, sliceEnd(index, from, step.upTo));
  if (heads.length === 0) return { splices: [], dropped: 0, next: undefined };
  const { runs, dropped, to } = await planCompaction(content, { from, heads }, step);
  const splices = await repack(content, runs, step);
  const atEnd = to === index.length || index.at(to).main > step.upTo;
  return { splices, dropped, next: atEnd ? undefined : index.at(to) };
}

/** The end of a slice with about limits.blockReadBytesMax of heads. */
function sliceEnd(index: BlockIndex, from: number, upTo: Revision): number {
  let to = from;
  let bytes = 0;
  while (to < index.length && bytes < limits.blockReadBytesMax) {
    const { main, sizeBytes, location } = index.at(to);
    if (main > upTo) break;
    // Larger blocks have one pair.
    const isLone = sizeBytes > limits.blockBytesMax;
    bytes += location === undefined ? sizeBytes : isLone ? loneHeadBytes : sizeBytes * headsPart;
    to++;
  }
  return to;
}

/** Reads fewer blocks if they have no heads. */
async function readHeads(content: DurableContent, from: number, to: number): Promise<Block[]> {
  const { blocks, ordered, files } = content;
  const { index } = blocks;
  const read: Block[] = [];
  let bytes = 0;
  if (from === to) return read;
  const pass = { needs: blocksWithoutHeads, view: undefined };
  for await (const entries of storedEntries(ordered, files, keyRange(index, from, to), pass)) {
    for (const [encodedKey, value] of entries) {
      const key = decodeStoredKey(encodedKey);
      const expected = from + read.length < to ? index.at(from + read.length) : undefined;
      if (key === undefined || key.main !== expected?.main || key.sub !== expected.sub) {
        throw damagedStore(ordered.location, "its blocks are not those that it had when it was opened");
      }
      read.push(blocks.verified(value, expected, key.location !== undefined));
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

/** Neighbouring blocks that are replaced, from the position `from` on, each with the positions of its records that stay. */
interface Run {
  readonly from: number;
  readonly blocks: { readonly heads: Block; readonly living: readonly number[] }[];
}

/**
 * Finds each run of neighbouring blocks that are small or hold dead records. Keeps every other block, and also a single small block between
 * such blocks. Ends early, at the position `to`, when there is enough to copy.
 */
async function planCompaction(
  { blocks: { index } }: DurableContent,
  { from, heads }: { readonly from: number; readonly heads: readonly Block[] },
  { from: first, upTo, alive, copyBytesMax, yieldTurn }: CompactionStep,
): Promise<{ readonly runs: readonly Run[]; readonly dropped: number; readonly to: number }> {
  // The slice before has decided on what a flush merged with its last block since.
  const isDecided = ({ main, sub }: RevisionId) =>
    main < first.main || (main === first.main && sub < first.sub);
  const runs: Run[] = [];
  let dropped = 0;
  let looked = 0;
  let copiedBytes = 0;
  let at = from;
  for (const block of heads) {
    if (copiedBytes >= copyBytesMax) break;
    looked += block.count;
    // A block of short revisions has thousands of them.
    if (looked >= limits.sliceKeysMax) {
      looked = 0;
      await yieldTurn();
    }
    const living: number[] = [];
    block.records().forEach((record, position) => {
      if (record.main > upTo || isDecided(record) || alive(record)) living.push(position);
    });
    const { sizeBytes } = index.at(at);
    if (living.length < block.count || sizeBytes < limits.blockInFileBytesMin) {
      const last = runs.at(-1);
      if (last === undefined || last.from + last.blocks.length < at) runs.push({ from: at, blocks: [] });
      runs.at(-1)!.blocks.push({ heads: block, living });
      dropped += block.count - living.length;
      if (living.length > 0) copiedBytes += sizeBytes;
    }
    at++;
  }
  const changes = ({ blocks }: Run) => blocks.length > 1 || blocks[0]!.living.length < blocks[0]!.heads.count;
  return { runs: runs.filter(changes), dropped, to: at };
}

/** Packs the live records of each run into full blocks. */
async function repack(
  { blocks }: DurableContent,
  runs: readonly Run[],
  { yieldTurn }: CompactionStep,
): Promise<readonly BlockSplice[]> {
  const unread = runs.flatMap((run) =>
    run.blocks.flatMap(({ heads, living }, at) => (heads.isHead && living.length > 0 ? [run.from + at] : [])),
  );
  const { buffer, blockAt } = await blocks.loadAll(unread);
  let bytes = 0;
  const isTurnOver = ({ sizeBytes }: Block): boolean => {
    bytes = (bytes >= limits.blockReadBytesMax ? 0 : bytes) + sizeBytes;
    return bytes >= limits.blockReadBytesMax;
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
    for (const block of packBlocks(kept)) {
      packed.push(block);
      if (isTurnOver(block)) await yieldTurn();
    }
    splices.push({ from, to: from + replaced.length, blocks: packed });
  }
  reusedMemory.giveBack(buffer);
  return splices;
}
