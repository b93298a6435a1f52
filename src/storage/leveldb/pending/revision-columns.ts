/**
 * Consecutive revisions that wait to be packed into blocks, stored in columns of numbers. A flush of small pairs has
 * thousands of them. With one object per record and one per value, V8 would copy each object twice while it waits,
 * and would collect the old generation only because of them.
 *
 * The columns refer to the memory of the values. When a block is built, neighbouring values in the same memory are
 * copied in one step.
 *
 * Example: values "abc" and "de" at 8 to 11 and 11 to 13 of the buffer m, and "f" at 0 to 1 of the buffer n, give the
 * starts 8, 11, 0, the ends 11, 13, 1, and the buffers { first 0, m } and { first 2, n }.
 */

import { assert } from "../../../base/assert.js";
import type { Revision } from "../../../base/brand.js";
import { copyPooledBytes } from "../../../base/bytes.js";
import type { RevisionRecord } from "../../../core/mvcc/contract.js";
import { RevisionRows } from "./revision-rows.js";

/** A sub revision has 31 bits. */
export const subMax = 2 ** 31 - 1;
/** The highest bit, next to the sub revision in a block's directory. */
export const tombstoneBit = 0x8000_0000;
const capacityMin = 1_024;

export interface ValueMemory {
  readonly bytes: Uint8Array;
  /** True for the memory of a single value, with room for the head of a block before it. */
  readonly hasBlockRoom: boolean;
  /** Makes the value that was appended with `start`, if `bytes` does not have it (deferred-values.ts). */
  encode?(start: number): Uint8Array;
}

/** The memory that holds the values from position `first` on, up to the next buffer. */
interface ValueBuffer {
  first: number;
  readonly memory: ValueMemory;
}

export class RevisionColumns {
  private readonly rows: RevisionRows;
  private buffers: ValueBuffer[] = [];

  /** `capacity`: revisions that fit before the columns grow; at least 1. */
  constructor(capacity = capacityMin) {
    this.rows = new RevisionRows(capacity);
  }

  get length(): number {
    return this.rows.length;
  }

  /** The value is in `memory`, from `start` (included) to `end` (excluded). It is not copied. */
  append(
    main: Revision,
    sub: number,
    tombstone: boolean,
    memory: ValueMemory,
    start: number,
    end: number,
  ): void {
    assert(sub >= 0 && sub <= subMax && Number.isSafeInteger(main), "main and sub revision are in range");
    if (this.lastMemory !== memory) this.buffers.push({ first: this.length, memory });
    this.rows.push(main, tombstone ? sub + tombstoneBit : sub, start, end);
  }

  appendAll(records: readonly RevisionRecord[]): void {
    for (const { main, sub, tombstone, keyValue } of records) {
      const memory = { bytes: keyValue, hasBlockRoom: false };
      this.append(main, sub, tombstone, memory, 0, keyValue.length);
    }
  }

  /** Appends the first `count` revisions of `source`. */
  appendFirst(source: RevisionColumns, count: number): void {
    assert(count <= source.length, "the source has the appended revisions");
    const before = this.length;
    this.rows.pushAll(source.rows, 0, count);
    for (const buffer of source.buffers) {
      if (buffer.first < count) this.buffers.push({ ...buffer, first: before + buffer.first });
    }
  }

  mainAt(position: number): Revision {
    return this.rows.main(position);
  }

  subAt(position: number): number {
    return this.rows.sub(position) & subMax;
  }

  /** The sub revision and the tombstone bit, as in the directory of a block. */
  directorySubAt(position: number): number {
    return this.rows.sub(position);
  }

  valueBytesAt(position: number): number {
    return this.rows.end(position) - this.rows.start(position);
  }

  /** A copy, because the original memory may be reused. */
  valueAt(position: number): Uint8Array {
    const memory = this.memoryAt(position);
    const start = this.rows.start(position);
    return memory.encode?.(start) ?? copyPooledBytes(memory.bytes.subarray(start, this.rows.end(position)));
  }

  get lastMemory(): ValueMemory | undefined {
    return this.buffers.at(-1)?.memory;
  }

  memoryAt(position: number): ValueMemory {
    return this.buffers[bufferAt(this.buffers, position)]!.memory;
  }

  recordAt(position: number): RevisionRecord {
    const memory = this.memoryAt(position);
    const start = this.rows.start(position);
    return {
      main: this.mainAt(position),
      sub: this.subAt(position),
      tombstone: this.rows.sub(position) >= tombstoneBit,
      keyValue: memory.encode?.(start) ?? memory.bytes.subarray(start, this.rows.end(position)),
      isBorrowed: memory.encode === undefined,
    };
  }

  find(main: Revision, sub: number): number {
    const at = floorOf(this.rows, main, sub);
    return at >= 0 && this.rows.main(at) === main && this.subAt(at) === sub ? at : -1;
  }

  /** The position of the first revision whose main is at least `main`, or `length`. */
  firstFrom(main: Revision, sub = 0): number {
    return floorOf(this.rows, main, sub - 1) + 1;
  }

  /**
   * Copies the values from position `from` (included) to `to` (excluded) into `target`, one after the other, starting
   * at `offset`.
   */
  copyValues(from: number, to: number, target: Uint8Array, offset: number): void {
    const { rows, buffers } = this;
    let buffer = bufferAt(buffers, from);
    let written = offset;
    for (let at = from; at < to;) {
      const start = rows.start(at);
      const bufferEnd = Math.min(buffers[buffer + 1]?.first ?? this.length, to);
      const { memory } = buffers[buffer]!;
      const runEnd = memory.encode === undefined ? bufferEnd : at + 1;
      let last = at;
      while (last + 1 < runEnd && rows.start(last + 1) === rows.end(last)) last++;
      const end = rows.end(last);
      target.set(memory.encode?.(start) ?? memory.bytes.subarray(start, end), written);
      written += end - start;
      at = last + 1;
      if (at === bufferEnd) buffer++;
    }
  }

  /** The memory of a value up to its end, in which a block can be built around it; undefined if there is no room for that. */
  blockRoomAt(position: number): Uint8Array | undefined {
    const buffer = this.buffers[bufferAt(this.buffers, position)]!;
    if (!buffer.memory.hasBlockRoom || buffer.first !== position) return undefined;
    return buffer.memory.bytes.subarray(0, this.rows.end(position));
  }

  /** Removes the `count` oldest revisions. Returns the memory that no longer holds a value. */
  dropFirst(count: number): readonly ValueMemory[] {
    assert(count <= this.length, "the dropped revisions are in the columns");
    this.rows.dropFirst(count);
    let gone = 0;
    while (gone < this.buffers.length && (this.buffers[gone + 1]?.first ?? count + this.length) <= count)
      gone++;
    const dropped = this.buffers.splice(0, gone);
    for (const buffer of this.buffers) buffer.first = Math.max(buffer.first - count, 0);
    return dropped.map(({ memory }) => memory);
  }
}

/** The position of the last of these revisions, in ascending order, that is at or below another one; -1 if there is none. */
function floorOf(rows: RevisionRows, main: Revision, sub: number): number {
  let low = 0;
  let high = rows.length - 1;
  while (low <= high) {
    const middle = (low + high) >>> 1;
    const order = rows.main(middle) - main || (rows.sub(middle) & subMax) - sub;
    if (order === 0) return middle;
    if (order < 0) low = middle + 1;
    else high = middle - 1;
  }
  return high;
}

export function columnsOf(records: readonly RevisionRecord[]): RevisionColumns {
  const columns = new RevisionColumns(Math.max(records.length, 1));
  columns.appendAll(records);
  return columns;
}

/** Index of the buffer that contains `position`: the last one that begins at or before it. The list must not be empty. */
function bufferAt(buffers: readonly { readonly first: number }[], position: number): number {
  let low = 0;
  let high = buffers.length - 1;
  while (low < high) {
    const middle = (low + high + 1) >>> 1;
    if (buffers[middle]!.first <= position) low = middle;
    else high = middle - 1;
  }
  return low;
}
