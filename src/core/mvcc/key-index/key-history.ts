/**
 * The older revisions of a key, oldest first, in rows of one size for a binary search. One key may fill the memory of a member, and a copy
 * of its history would not fit beside it. So the rows lie in chunks, of which only the last grows and only the first shrinks.
 *
 * Example with four rows in a chunk: (a b c d) (e f g h) (i). After `dropFirst(3)` it has (d) (e f g h) (i), and d is row 0.
 */
import { assert } from "../../../base/assert.js";
import type { Revision } from "../../../base/brand.js";
import { type Arena, Extent, slabExtentBytesMax } from "./arena.js";
import type { RevisionReader, SizedRevision } from "./key-revisions.js";

const rowBytes = 32;
/** A full chunk is the largest extent in a slab. */
const chunkShift = Math.floor(Math.log2(slabExtentBytesMax / rowBytes));
const chunkRows = 1 << chunkShift;

/** It is its own last chunk, so that a short history is one object on the heap. */
export class KeyHistory extends Extent {
  count = 0;
  /** The rows before the last chunk. */
  sealedRows = 0;
  private sealed: Extent[] | undefined = undefined;

  /** Adds rows, which the caller sets. */
  extend(rows: number, arena: Arena): void {
    assert(rows <= chunkRows, "a history grows by at most one chunk");
    this.count += rows;
    if ((this.count - this.sealedRows) * rowBytes <= this.capacity) return;
    if (this.count - this.sealedRows > chunkRows) this.seal(arena);
    // An eighth more, so that a row is copied at most nine times on average.
    arena.resize(this, Math.min(this.count - this.sealedRows + (this.count >>> 3), chunkRows) * rowBytes);
  }

  set(row: number, revision: SizedRevision): void {
    const { view, start } = this.chunkOf(row);
    const at = start + this.offsetOf(row);
    view.setFloat64(at, revision.main, true);
    view.setFloat64(at + 8, revision.create, true);
    view.setFloat64(at + 16, revision.version, true);
    view.setUint32(at + 24, revision.sub, true);
    view.setUint32(at + 28, revision.sizeBytes, true);
  }

  read(row: number, into: RevisionReader): void {
    const { view, start } = this.chunkOf(row);
    const at = start + this.offsetOf(row);
    into.main = view.getFloat64(at, true);
    into.create = view.getFloat64(at + 8, true);
    into.version = view.getFloat64(at + 16, true);
    into.sub = view.getUint32(at + 24, true);
    into.sizeBytes = view.getUint32(at + 28, true);
  }

  /** Reads the newest revision before `main`.`sub`, and returns its row; −1 if there is none. */
  find(main: Revision, sub: number, into: RevisionReader): number {
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const { view, start } = this.chunkOf(middle);
      const at = start + this.offsetOf(middle);
      into.main = view.getFloat64(at, true);
      if (into.main === main) into.sub = view.getUint32(at + 24, true);
      if (into.isBefore(main, sub)) low = middle + 1;
      else high = middle;
    }
    if (low > 0) this.read(low - 1, into);
    return low - 1;
  }

  dropFirst(rows: number, arena: Arena): void {
    assert(rows <= this.count, "the dropped rows are in the history");
    let emptied = 0;
    for (let left = rows; left > 0;) {
      const chunk = this.sealed?.[emptied] ?? this;
      const had = chunk === this ? this.count : chunkRows - this.missingRows;
      const gone = Math.min(left, had);
      chunk.bytes.copyWithin(chunk.start, chunk.start + gone * rowBytes, chunk.start + had * rowBytes);
      arena.resize(chunk, (had - gone) * rowBytes);
      if (gone === had) emptied++;
      if (chunk !== this) this.sealedRows -= gone;
      this.count -= gone;
      left -= gone;
    }
    this.sealed?.splice(0, emptied);
  }

  /** The rows that were dropped from the first sealed chunk. */
  private get missingRows(): number {
    return (chunkRows - this.sealedRows) & (chunkRows - 1);
  }

  private chunkOf(row: number): Extent {
    return row >= this.sealedRows ? this : this.sealed![(row + this.missingRows) >>> chunkShift]!;
  }

  private offsetOf(row: number): number {
    // In a first chunk that has shrunk, `row` is the smaller one.
    return Math.min(row, (row - this.sealedRows) & (chunkRows - 1)) * rowBytes;
  }

  /** Moves the rows of the last chunk into a new one before it. */
  private seal(arena: Arena): void {
    const chunk = new Extent();
    arena.resize(chunk, chunkRows * rowBytes);
    chunk.bytes.set(this.bytes.subarray(this.start, this.start + this.capacity), chunk.start);
    this.sealed ??= [];
    this.sealed.push(chunk);
    this.sealedRows += chunkRows;
  }
}
