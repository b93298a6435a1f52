/**
 * The numbers of pending revisions, in chunks. One delete may add ten million rows, and an array that doubles would then take three times
 * their memory.
 */
import type { Revision } from "../../../base/brand.js";

/** Main (8 bytes), sub, start and end (4 each). */
const rowBytes = 20;
/** A chunk has 1.3 MB. The first one grows to that size, and stays. */
const chunkShift = 16;
const chunkRows = 1 << chunkShift;

export class RevisionRows {
  length = 0;
  private readonly chunks: DataView[];

  /** `capacity`: rows that fit before it grows; at least 1. */
  constructor(capacity: number) {
    this.chunks = [newChunk(capacity)];
  }

  push(main: Revision, sub: number, start: number, end: number): void {
    const { chunks } = this;
    const row = this.length++;
    const at = offsetOf(row);
    if (row >>> chunkShift === chunks.length) chunks.push(newChunk(chunkRows));
    else if (at === chunks[0]!.byteLength) {
      const grown = newChunk(2 * row);
      new Uint8Array(grown.buffer).set(new Uint8Array(chunks[0]!.buffer));
      chunks[0] = grown;
    }
    const chunk = chunks[row >>> chunkShift]!;
    chunk.setFloat64(at, main, true);
    chunk.setUint32(at + 8, sub, true);
    chunk.setUint32(at + 12, start, true);
    chunk.setUint32(at + 16, end, true);
  }

  /** Appends the rows of `source` from `from` (included) to `to` (excluded). */
  pushAll(source: RevisionRows, from: number, to: number): void {
    for (let row = from; row < to; row++)
      this.push(source.main(row), source.sub(row), source.start(row), source.end(row));
  }

  main(row: number): Revision {
    return this.chunks[row >>> chunkShift]!.getFloat64(offsetOf(row), true);
  }

  /** sub | tombstone << 31, as in the directory of a block. */
  sub(row: number): number {
    return this.chunks[row >>> chunkShift]!.getUint32(offsetOf(row) + 8, true);
  }

  start(row: number): number {
    return this.chunks[row >>> chunkShift]!.getUint32(offsetOf(row) + 12, true);
  }

  end(row: number): number {
    return this.chunks[row >>> chunkShift]!.getUint32(offsetOf(row) + 16, true);
  }

  dropFirst(count: number): void {
    const { length } = this;
    this.length = 0;
    this.pushAll(this, count, length);
    this.chunks.length = Math.max(1, Math.ceil(this.length / chunkRows));
  }
}

function newChunk(rows: number): DataView {
  return new DataView(new ArrayBuffer(Math.min(rows, chunkRows) * rowBytes));
}

function offsetOf(row: number): number {
  return (row & (chunkRows - 1)) * rowBytes;
}
