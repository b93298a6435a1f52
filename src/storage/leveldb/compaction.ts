/**
 * One slice of a compaction: reads the heads of some blocks, decides which blocks to rewrite, and returns the change. A block of
 * long values is only read if some of them stay and others go.
 */
import type { Revision } from "../../base/brand.js";
import { limits } from "../../base/limits.js";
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
  /** See RevisionStoreDeps. */
  readonly yieldTurn: () => Promise<unknown>;
}

/** No other batch may run between this call and the write of the splices. */
export async function compactSlice(content: DurableContent, step: CompactionStep): Promise<CompactionSlice> {
  const { index } = content.blocks;
  const from = Math.max(index.floor(step.from.main, step.from.sub), 0);
  const heads = await readHeads(content, from, sliceEnd(index, from, step.upTo));
  if (heads.length === 0) return { splices: [], dropped: 0, next: undefined };
  const { splices, dropped, to } = await planCompaction(content, { from, heads }, step);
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

/**
 * Rewrites each run of neighbouring blocks that are small or hold dead records, and packs their live records into
 * full blocks. Keeps every other block, and also a single small block between such blocks. Ends early, at the position `to`, when
 * it has copied about limits.blockReadBytesMax.
 */
async function planCompaction(
  { blocks }: DurableContent,
  { from, heads }: { readonly from: number; readonly heads: readonly Block[] },
  { from: first, upTo, alive, yieldTurn }: CompactionStep,
): Promise<{ readonly splices: readonly BlockSplice[]; readonly dropped: number; readonly to: number }> {
  const { index } = blocks;
  // The slice before has decided on what a flush merged with its last block since.
  const isDecided = ({ main, sub }: RevisionId) =>
    main < first.main || (main === first.main && sub < first.sub);
  const splices: BlockSplice[] = [];
  let dropped = 0;
  let looked = 0;
  let copiedBytes = 0;
  let run = { from, kept: new RevisionColumns(), hasDead: false };
  const closeRun = (to: number) => {
    if (to > run.from && (run.hasDead || to - run.from > 1)) {
      for (let at = run.from; at < to; at++) {
        const block = heads[at - from]!;
        if (!block.isHead) blocks.pin(at, block);
      }
      splices.push({ from: run.from, to, blocks: [...packBlocks(run.kept)] });
    }
  };
  let at = from;
  for (const block of heads) {
    if (copiedBytes >= limits.blockReadBytesMax) break;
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
    const hasDead = living.length < block.count;
    if (!hasDead && index.at(at).sizeBytes >= limits.blockInFileBytesMin) {
      closeRun(at);
      run = { from: at + 1, kept: new RevisionColumns(), hasDead: false };
    } else {
      dropped += block.count - living.length;
      run.hasDead ||= hasDead;
      if (living.length > 0) {
        const whole = block.isHead ? await blocks.load(at) : block;
        run.kept.appendAll(living.map((position) => whole.recordAt(position)));
        copiedBytes += whole.sizeBytes;
      }
    }
    at++;
  }
  closeRun(at);
  return { splices, dropped, to: at };
}
