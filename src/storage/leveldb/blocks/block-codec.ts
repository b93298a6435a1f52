/**
 * A block: consecutive revisions in one LevelDB record. Numbers are little endian.
 *
 *   header     0 crc32c of everything after it   4 format version   8 count of records
 *             12 sub of the first revision      16 main of the first revision (low, high)
 *   directory  per record: main − first main, sub | tombstone << 31, end of its value in the value area
 *   values     one after the other
 *
 * Directory entries have a fixed width, so a revision is found by search without decoding the directory.
 *
 * Example: puts at 7.0 (5 bytes) and 7.1 (3 bytes) and a tombstone at 9.0 (2 bytes). The header has count 3 and first
 * revision 7.0; the directory is (0,0,5) (0,1,8) (2,2^31,10); ten bytes of values follow. Size: 24 + 36 + 10 = 70
 * bytes.
 */
import { assert } from "../../../base/assert.js";
import type { Revision } from "../../../base/brand.js";
import { allocateBytes, viewOf } from "../../../base/bytes.js";
import { crc32c } from "../../../base/crc32c.js";
import { limits } from "../../../base/limits.js";
import type { RevisionId, RevisionRecord, RevisionSlice } from "../../../core/mvcc/contract.js";
import type { BufferPool } from "../../../memory/port.js";
import { unknownFormat } from "../damage.js";
import type { BlockKey } from "../keys.js";
import { type RevisionColumns, subMax, tombstoneBit } from "../pending/revision-columns.js";

export const blockHeaderBytes = 24;
export const directoryEntryBytes = 12;
/** The largest difference between the main revisions in one block. */
export const mainDistanceMax = 2 ** 32 - 1;
const formatVersion = 1;

export class Block implements BlockKey, RevisionSlice {
  readonly main: Revision;
  readonly sub: number;
  readonly count: number;
  readonly checksum: number;
  private readonly view: DataView;
  private readonly recordsPerRevision: number;
  readonly bytes: Uint8Array;

  /**
   * `bytes` must come from `encodeBlock` or have passed `decodeBlock`. `isHead`: the block has only the heads of its pairs
   * (block-heads.ts).
   */
  constructor(
    bytes: Uint8Array,
    readonly isHead = false,
  ) {
    // A plain Uint8Array, because `subarray` of a Buffer costs twice as much, and one page of a range takes a
    // thousand.
    this.bytes = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.view = viewOf(bytes);
    this.checksum = this.view.getUint32(0, true);
    this.count = this.view.getUint32(8, true);
    this.sub = this.view.getUint32(12, true);
    this.main = this.view.getUint32(20, true) * 2 ** 32 + this.view.getUint32(16, true);
    this.recordsPerRevision = this.count / (this.distanceAt(this.count - 1) + 1);
  }

  get sizeBytes(): number {
    return this.bytes.length;
  }

  /**
   * The position of a revision, or -1.
   * Searches from the position that the revision would have if all were evenly spaced, in growing steps. This is
   * exact where each transaction wrote one key. Access to cold memory dominates the cost: this search mostly reads
   * one entry, where bisection reads eight.
   */
  find(main: Revision, sub: number): number {
    const distance = main - this.main;
    if (distance < 0) return -1;
    let low = 0;
    let high = this.count - 1;
    let at = Math.min(Math.floor(distance * this.recordsPerRevision) + sub, high);
    for (let step = 1; low <= high; step *= 2) {
      const order = this.distanceAt(at) - distance || this.subAt(at) - sub;
      if (order === 0) return at;
      if (order < 0) {
        low = at + 1;
        at = Math.min(at + step, (low + high) >>> 1);
      } else {
        high = at - 1;
        at = Math.max(at - step, (low + high) >>> 1);
      }
    }
    return -1;
  }

  /** The position of the first revision whose main is at least `main`, or `count`. */
  firstFrom(main: Revision): number {
    const distance = main - this.main;
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.distanceAt(middle) < distance) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The value at a position; it shares the block's memory. */
  valueAt(position: number): Uint8Array {
    return this.bytes.subarray(this.valueStart(position), this.valueStart(position + 1));
  }

  /** The offset in `bytes` of the value at a position. For the position `count`, the end of the last value. */
  valueStart(position: number): number {
    const values = blockHeaderBytes + this.count * directoryEntryBytes;
    return position === 0 ? values : values + this.endAt(position - 1);
  }

  mainAt(position: number): Revision {
    return this.main + this.distanceAt(position);
  }

  subAt(position: number): number {
    return this.view.getUint32(this.entryAt(position) + 4, true) & subMax;
  }

  isTombstone(position: number): boolean {
    return (this.view.getUint32(this.entryAt(position) + 4, true) & tombstoneBit) !== 0;
  }

  recordAt(position: number): RevisionRecord {
    return {
      main: this.mainAt(position),
      sub: this.subAt(position),
      tombstone: this.isTombstone(position),
      keyValue: this.valueAt(position),
      isHead: this.isHead || undefined,
    };
  }

  /** All records; their values share the block's memory. */
  records(): RevisionRecord[] {
    const records: RevisionRecord[] = [];
    for (let position = 0; position < this.count; position++) records.push(this.recordAt(position));
    return records;
  }

  private entryAt(position: number): number {
    return blockHeaderBytes + position * directoryEntryBytes;
  }

  private distanceAt(position: number): number {
    return this.view.getUint32(this.entryAt(position), true);
  }

  private endAt(position: number): number {
    return this.view.getUint32(this.entryAt(position) + 8, true);
  }
}

/**
 * Encodes the revisions from position `from` (included) to `to` (excluded). With `pool`, a value with space around it stays where it is
 * (`ValueMemory`), and the block becomes an owner of that memory. Give back the memory of a large block.
 */
export function encodeBlock(revisions: RevisionColumns, from: number, to: number, pool?: BufferPool): Block {
  assert(from < to, "a block holds at least one record");
  const firstMain = revisions.mainAt(from);
  const values = blockHeaderBytes + (to - from) * directoryEntryBytes;
  const headroom = pool !== undefined && to - from === 1 ? revisions.blockRoomAt(from) : undefined;
  const bytes = headroom ?? blockMemory(values, revisions, from, to, pool);
  if (headroom === undefined) revisions.copyValues(from, to, bytes, values);
  else pool!.share(headroom);
  const view = viewOf(bytes);
  view.setUint32(4, formatVersion, true);
  view.setUint32(8, to - from, true);
  view.setUint32(12, revisions.subAt(from), true);
  view.setUint32(16, firstMain >>> 0, true);
  view.setUint32(20, Math.floor(firstMain / 2 ** 32), true);
  let entry = blockHeaderBytes;
  let end = 0;
  for (let at = from; at < to; at++) {
    end += revisions.valueBytesAt(at);
    view.setUint32(entry, revisions.mainAt(at) - firstMain, true);
    view.setUint32(entry + 4, revisions.directorySubAt(at), true);
    view.setUint32(entry + 8, end, true);
    entry += directoryEntryBytes;
  }
  view.setUint32(0, crc32c(bytes, 0, 4), true);
  return new Block(bytes);
}

function blockMemory(
  headBytes: number,
  revisions: RevisionColumns,
  from: number,
  to: number,
  pool: BufferPool | undefined,
): Uint8Array {
  let size = headBytes;
  for (let at = from; at < to; at++) size += revisions.valueBytesAt(at);
  return pool === undefined || size < limits.blockInFileBytesMin
    ? allocateBytes(size)
    : pool.take(size).subarray(0, size);
}

/**
 * Returns the block, or the reason why `bytes` is not the block that `key` describes. Throws RefusalError for a later format.
 */
export function decodeBlock(bytes: Uint8Array, key: BlockKey): Block | string {
  if (bytes.length !== key.sizeBytes) return `has ${bytes.length} bytes instead of ${key.sizeBytes}`;
  const block = decodeAt(key, bytes, { isHead: false });
  return typeof block === "string" || block.checksum === key.checksum
    ? block
    : "is not the block that its key describes";
}

/** Returns the block, or the reason why `bytes` is not a block that starts at this revision. */
export function decodeAt(
  { main, sub }: RevisionId,
  bytes: Uint8Array,
  { isHead }: { readonly isHead: boolean },
): Block | string {
  if (bytes.length < blockHeaderBytes) return "is shorter than its header";
  const view = viewOf(bytes);
  if (crc32c(bytes, 0, 4) !== view.getUint32(0, true)) return "fails its checksum";
  const version = view.getUint32(4, true);
  if (version !== formatVersion) throw unknownFormat("a block", version);
  if (!hasValidDirectory(view)) return "has a malformed directory";
  const block = new Block(bytes, isHead);
  return block.main === main && block.sub === sub ? block : "starts at another revision than its key says";
}

/**
 * True if the revisions ascend from that of the header, and the values fill the rest of the block. The checksum does not prove this for a
 * block from another member.
 */
function hasValidDirectory(view: DataView): boolean {
  const count = view.getUint32(8, true);
  const values = blockHeaderBytes + count * directoryEntryBytes;
  if (count === 0 || values > view.byteLength) return false;
  let distance = 0;
  let sub = view.getUint32(12, true);
  let end = 0;
  for (let entry = blockHeaderBytes; entry < values; entry += directoryEntryBytes) {
    const nextDistance = view.getUint32(entry, true);
    const nextSub = view.getUint32(entry + 4, true) & subMax;
    const nextEnd = view.getUint32(entry + 8, true);
    const order = nextDistance - distance || nextSub - sub;
    if ((entry === blockHeaderBytes ? order !== 0 : order <= 0) || nextEnd < end) return false;
    distance = nextDistance;
    sub = nextSub;
    end = nextEnd;
  }
  return values + end === view.byteLength;
}
