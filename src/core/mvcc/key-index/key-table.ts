/** Rows of 32-bit numbers by key ID, in chunks. A chunk without rows takes no memory. The first number of a row is never 0. */
import { assert } from "../../../base/assert.js";
import type { KeyId } from "../contract.js";
import { type Arena, Extent } from "./arena.js";

const chunkShift = 10;
const chunkRows = 1 << chunkShift;

class Chunk extends Extent {
  rows = 0;
}

export class KeyTable {
  private readonly chunks: (Chunk | undefined)[] = [];
  /** All IDs below it have a row. */
  private freeFrom: KeyId = 1;

  constructor(
    private readonly columns: number,
    private readonly arena: Arena,
  ) {}

  /** 0 if there is no such row. */
  get(id: KeyId, column: number): number {
    const chunk = this.chunks[id >>> chunkShift];
    const offset = this.offsetOf(id, column);
    if (chunk === undefined || offset >= chunk.capacity) return 0;
    return chunk.view.getInt32(chunk.start + offset, true);
  }

  set(id: KeyId, column: number, value: number): void {
    const chunk = this.chunks[id >>> chunkShift]!;
    chunk.view.setInt32(chunk.start + this.offsetOf(id, column), value, true);
  }

  /** The lowest ID without a row, so that the table stays dense. */
  freeId(): KeyId {
    let id = this.freeFrom;
    while (this.get(id, 0) !== 0)
      id += this.chunks[id >>> chunkShift]!.rows === chunkRows ? chunkRows - (id % chunkRows) : 1;
    this.freeFrom = id;
    return id;
  }

  add(id: KeyId, first: number): void {
    assert(id > 0 && id < 2 ** 31, "a key ID has 31 bits");
    assert(first !== 0 && this.get(id, 0) === 0, "a row is added once");
    this.chunks[id >>> chunkShift] ??= new Chunk();
    const chunk = this.chunks[id >>> chunkShift]!;
    const { capacity } = chunk;
    // The first chunk grows with its rows, so that a small index is small.
    const neededBytes = this.offsetOf(Math.min(id, chunkRows - 1), this.columns);
    if (neededBytes > capacity) {
      this.arena.resize(chunk, neededBytes);
      chunk.bytes.fill(0, chunk.start + capacity, chunk.start + chunk.capacity);
    }
    chunk.rows++;
    this.set(id, 0, first);
  }

  remove(id: KeyId): void {
    assert(this.get(id, 0) !== 0, "a row is removed once");
    for (let column = 0; column < this.columns; column++) this.set(id, column, 0);
    this.freeFrom = Math.min(this.freeFrom, id);
    const chunk = this.chunks[id >>> chunkShift]!;
    if (--chunk.rows > 0) return;
    this.arena.free(chunk);
    this.chunks[id >>> chunkShift] = undefined;
  }

  private offsetOf(id: KeyId, column: number): number {
    return ((id & (chunkRows - 1)) * this.columns + column) * 4;
  }
}
