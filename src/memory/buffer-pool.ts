/**
 * Large buffers that are used again. V8 counts the bytes of every ArrayBuffer, and marks the whole heap whenever some tens of
 * megabytes were allocated: with puts of 100 KB that took a third of all CPU time. New memory also costs a page fault for every
 * 4 KiB.
 *
 * A buffer is free again when all its owners have given it back. Whoever takes it is the first owner, and `share` adds one. Example: the
 * entry of a put belongs to the request until its answer, and to the log until it drops the entry. The garbage collector frees a buffer that
 * is never given back, so an owner keeps a buffer if in doubt.
 *
 * Sizes are rounded up to a quarter of a power of two, so that requests of about the same size use the same buffers. Example: 100,000
 * bytes get a buffer of 112 KiB, and so does every size above 96 KiB up to 112 KiB.
 */

import { assert } from "../base/assert.js";
import { allocateBytes } from "../base/bytes.js";
import { limits } from "../base/limits.js";
import type { MemoryShares } from "./shares.js";

interface FreeBuffers {
  readonly buffers: Uint8Array[];
  /** The fewest free buffers since the last `dropUnused`: so many were not needed. */
  fewest: number;
}

export class BufferPool {
  /** The free buffers, by size. */
  private readonly free = new Map<number, FreeBuffers>();
  private freeBytes = 0;
  /** The number of owners of each buffer; 0 while it is free. */
  private readonly owners = new WeakMap<ArrayBufferLike, number>();
  private readonly lent = new WeakMap<Uint8Array, Uint8Array>();
  /** Tests set this, so that a buffer that is used after its release has wrong bytes at once. */
  overwritesFree = false;

  constructor(private readonly shares: Pick<MemoryShares, "reusedBytesMax">) {}

  /** Returns a buffer of at least so many bytes. Their content is undefined. */
  take(bytesMin: number): Uint8Array {
    const sizeBytes = pieceBytes(bytesMin);
    const free = this.free.get(sizeBytes);
    let buffer = free?.buffers.pop();
    if (free === undefined || buffer === undefined) buffer = allocateBytes(sizeBytes);
    else {
      free.fewest = Math.min(free.fewest, free.buffers.length);
      this.freeBytes -= sizeBytes;
    }
    this.owners.set(buffer.buffer, 1);
    return buffer;
  }

  /** The first argument for a `ProtoWriter` of so many bytes: a buffer if they are many, otherwise their number. */
  forWriter(sizeBytes: number): Uint8Array | number {
    return sizeBytes < limits.entryBufferBytesMin ? sizeBytes : this.take(sizeBytes);
  }

  /** True if `part` lies in a buffer that has an owner. */
  owns(part: Uint8Array): boolean {
    return (this.owners.get(part.buffer) ?? 0) > 0;
  }

  /** Adds an owner to the buffer that `part` lies in. No effect on other memory. */
  share(part: Uint8Array): void {
    const owners = this.owners.get(part.buffer);
    if (owners === undefined) return;
    assert(owners > 0, "free memory has no owner");
    this.owners.set(part.buffer, owners + 1);
  }

  /** An owner no longer needs the buffer that `part` lies in. No effect on other memory. */
  giveBack(part: Uint8Array): void {
    const owners = this.owners.get(part.buffer);
    if (owners === undefined) return;
    assert(owners > 0, "each owner gives a piece back once");
    this.owners.set(part.buffer, owners - 1);
    if (owners === 1) this.keep(new Uint8Array(part.buffer));
  }

  /** Makes the transport an owner of `buffer`: it gives the buffer back when it has sent `part`, the last one that needs it. */
  lend(buffer: Uint8Array, part: Uint8Array): void {
    this.lent.set(part, buffer);
  }

  /** Returns the buffer to give back when `part` was sent, if there is one. */
  lentWith(part: Uint8Array): Uint8Array | undefined {
    return this.lent.get(part);
  }

  private keep(buffer: Uint8Array): void {
    const sizeBytes = buffer.length;
    if (this.overwritesFree) buffer.fill(0xdb);
    if (this.freeBytes + sizeBytes > this.shares.reusedBytesMax) return;
    let free = this.free.get(sizeBytes);
    if (free === undefined) {
      free = { buffers: [], fewest: 0 };
      this.free.set(sizeBytes, free);
    }
    free.buffers.push(buffer);
    this.freeBytes += sizeBytes;
  }

  /** Drops the free buffers that nobody has needed since the last call. */
  dropUnused(): void {
    for (const [sizeBytes, free] of this.free) {
      free.buffers.splice(0, free.fewest);
      this.freeBytes -= free.fewest * sizeBytes;
      free.fewest = free.buffers.length;
      if (free.buffers.length === 0) this.free.delete(sizeBytes);
    }
  }
}

function pieceBytes(bytesMin: number): number {
  const step = Math.max(2 ** Math.floor(Math.log2(Math.max(bytesMin - 1, 1))) / 4, stepBytesMin);
  return Math.ceil(bytesMin / step) * step;
}

/** A page of memory. Smaller differences are not worth other buffers. */
const stepBytesMin = 4 * 1024;
