/**
 * The records of a block that compactions have marked as dead. They stay on disk until the block is dropped or rewritten. The marks are
 * only in memory: a start derives them again from the compacted revision and the records that it finds.
 *
 * So the disk must always tell the truth by itself, also to the receiver of a snapshot. A dead put may go at any
 * time. But **a dead tombstone stays while an older put of its key may be on disk**, or the key would come back. Such a put *pins* it.
 *
 *   block 1: put a (2), put b (3)     block 2: delete a (4)     compaction at 5
 *
 * Block 2 is all dead, and stays until block 1 is rewritten. Dead keys take no memory, so a put pins tombstones by their revision alone.
 */
import type { Revision } from "../../../base/brand.js";
import { bytesToLatin1 } from "../../../base/bytes.js";
import type { RevisionRecord } from "../../../core/mvcc/contract.js";
import { sumInHead } from "../../../core/mvcc/key-value.js";
import { type Block, blockHeaderBytes, directoryEntryBytes } from "../blocks/block-codec.js";

/** Never changes, so a view keeps the marks of its moment. */
export interface DeadRecords {
  /** One bit for each position. A latin1 string takes less memory than a typed array. */
  readonly bits: string;
  /** The size of the dead records, with their entries in the block's directory, and with its header if all are dead. */
  readonly bytes: number;
  readonly tombstoneBytes: number;
  /** −1 without a dead tombstone. */
  readonly lastTombstone: Revision;
  /** The dead puts pin the tombstones of later blocks from this revision on; Infinity without a dead put. */
  readonly pinsFrom: Revision;
}

const noneDead: DeadRecords = {
  bits: "",
  bytes: 0,
  tombstoneBytes: 0,
  lastTombstone: -1,
  pinsFrom: Number.POSITIVE_INFINITY,
};

export function isDead(dead: DeadRecords | undefined, position: number): boolean {
  return dead !== undefined && (dead.bits.charCodeAt(position >>> 3) & (1 << (position & 7))) !== 0;
}

/**
 * Adds the records at `positions` of a block, or of its heads, to `before`. They were alive at the compaction `aliveAt`, so no tombstone
 * below that is theirs.
 */
export function withDead(
  before: DeadRecords | undefined,
  block: Block,
  positions: readonly number[],
  aliveAt: Revision,
): DeadRecords | undefined {
  if (positions.length === 0) return before;
  const dead = { ...(before ?? noneDead) };
  const bits = new Uint8Array(Math.ceil(block.count / 8));
  for (let at = 0; at < dead.bits.length; at++) bits[at] = dead.bits.charCodeAt(at);
  for (const position of positions) {
    bits[position >>> 3]! |= 1 << (position & 7);
    const main = block.mainAt(position);
    const bytes = directoryEntryBytes + pairBytes(block, position);
    dead.bytes += bytes;
    if (block.isTombstone(position)) {
      dead.tombstoneBytes += bytes;
      dead.lastTombstone = Math.max(dead.lastTombstone, main);
    } else dead.pinsFrom = Math.min(dead.pinsFrom, Math.max(main, aliveAt));
  }
  dead.bits = bytesToLatin1(bits);
  if (areAllDead(dead, block.count)) dead.bytes += blockHeaderBytes;
  return dead;
}

function pairBytes(block: Block, position: number): number {
  if (block.isHead) return sumInHead(block.valueAt(position)).sizeBytes;
  return block.valueStart(position + 1) - block.valueStart(position);
}

function areAllDead(dead: DeadRecords, count: number): boolean {
  for (let position = 0; position < count; position++) if (!isDead(dead, position)) return false;
  return true;
}

export function liveRecords(block: Block, dead: DeadRecords | undefined): RevisionRecord[] {
  const records: RevisionRecord[] = [];
  for (let position = 0; position < block.count; position++)
    if (!isDead(dead, position)) records.push(block.recordAt(position));
  return records;
}

interface MarkedBlock {
  readonly sizeBytes: number;
  readonly dead: DeadRecords | undefined;
}

/** Follows the blocks in ascending order, from the first one, and knows which tombstones are pinned. */
export class Pins {
  /** The lowest `pinsFrom` so far. */
  from: Revision = Number.POSITIVE_INFINITY;

  /** The next block stays on disk as it is. */
  pass({ dead }: MarkedBlock): void {
    if (dead !== undefined && dead.pinsFrom < this.from) this.from = dead.pinsFrom;
  }

  /** True if the dead tombstones of the next block must stay. */
  holds({ dead }: MarkedBlock): boolean {
    return dead !== undefined && dead.lastTombstone >= this.from;
  }

  /** What a rewrite of the next block would copy. */
  keptBytes(block: MarkedBlock): number {
    const { sizeBytes, dead } = block;
    if (dead === undefined) return sizeBytes;
    const liveBytes = sizeBytes - dead.bytes;
    return this.holds(block) ? Math.max(liveBytes, blockHeaderBytes) + dead.tombstoneBytes : liveBytes;
  }
}
