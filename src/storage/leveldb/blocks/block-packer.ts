/** Distributes records over blocks. */

import { limits } from "../../../base/limits.js";
import type { BufferPool } from "../../../memory/port.js";
import { RevisionColumns } from "../pending/revision-columns.js";
import {
  type Block,
  blockHeaderBytes,
  directoryEntryBytes,
  encodeBlock,
  mainDistanceMax,
} from "./block-codec.js";
import type { BlockTable } from "./block-table.js";

/** Packs the first `count` revisions into blocks of up to limits.blockBytesMax. A larger revision gets a block to itself. */
export function* packBlocks(
  revisions: RevisionColumns,
  pool: BufferPool,
  count = revisions.length,
): Generator<Block, void> {
  let start = 0;
  let size = blockHeaderBytes;
  for (let at = 0; at < count; at++) {
    const bytes = directoryEntryBytes + revisions.valueBytesAt(at);
    const distance = revisions.mainAt(at) - revisions.mainAt(start);
    const full = size + bytes > limits.blockBytesMax || distance > mainDistanceMax;
    if (full && at > start) {
      yield encodeBlock(revisions, start, at, pool);
      start = at;
      size = blockHeaderBytes;
    }
    size += bytes;
  }
  if (start < count) yield encodeBlock(revisions, start, count, pool);
}

/**
 * Returns how many of the last blocks a flush merges with its own records, which alone would make a block of
 * `flushBytes`.
 *
 * A flush every few milliseconds has less data than a block, so one block per flush would leave many tiny ones.
 * Instead, the last blocks are kept like the digits of a binary counter: the last block joins as long as it is not
 * larger than what is being written. So a record is only rewritten when its block about doubles in size: at most
 * log2(blockInFileBytesMin / flushBytes) times. The number of small blocks at the end of the store has the same bound.
 *
 * Example: flushes of 1 KiB each leave blocks of 1; 2; 2,1; 4; 4,1; 4,2; 4,2,1; 8 KiB … and so on up to 32 KiB.
 * `sizeAt(0)` is the size of the last block, `sizeAt(1)` that of the block before it.
 */
export function trailingBlocksToJoin(
  flushBytes: number,
  count: number,
  sizeAt: (fromEnd: number) => number,
): number {
  let joined = 0;
  let total = flushBytes;
  while (joined < count) {
    const size = sizeAt(joined);
    if (size >= limits.blockInFileBytesMin || size > total) break;
    total += size;
    joined++;
  }
  return joined;
}

/**
 * Returns the records of the blocks from position `from` on, and after them the first `count` of `pending`. Without a block it copies
 * nothing, so a huge delete must join none.
 */
export async function joinBlocks(
  durable: BlockTable,
  from: number,
  pending: RevisionColumns,
  count: number,
): Promise<{ readonly revisions: RevisionColumns; readonly count: number }> {
  if (from === durable.index.length) return { revisions: pending, count };
  const revisions = new RevisionColumns();
  for (let at = from; at < durable.index.length; at++) {
    const block = await durable.load(at);
    durable.pin(at, block);
    revisions.appendAll(block.records());
  }
  revisions.appendFirst(pending, count);
  return { revisions, count: revisions.length };
}
