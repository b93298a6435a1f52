/**
 * Encodes a range answer while its pairs are read. Each pair is copied once, from where it is stored into the
 * memory that is sent. Large pairs in the cache are not copied: they are separate parts of the answer.
 */

import { allocatePooledBytes, emptyBytes } from "../../../base/bytes.js";
import { limits } from "../../../base/limits.js";
import { wireBytes } from "../../../base/protobuf/protowire.js";
import type { BufferPool } from "../../../memory/port.js";
import { encodeRangeEnd, headerBytes, headerBytesMax, type ResponseHeader } from "../encode.js";
import type { PairSink } from "./range-cursor.js";
import type { RangeResult } from "./range-result.js";

/** Size of a pair's tag and length. */
const pairHeadBytesMax = 6;
/** Enough for a small answer. */
const firstBufferBytes = 2 * 1024;
/** Size of `more` and `count`, which end the answer. */
const endBytesMax = 13;

export class RangeEncoder implements PairSink {
  private parts: Uint8Array[] = [];
  private buffer = emptyBytes;
  /** Where in `buffer` the part begins that is not in `parts` yet, and where the next byte goes. */
  private partStart = 0;
  private used = 0;
  private isLent = false;
  private isFirst = true;
  bytes = 0;

  /** The header comes first in the answer. Undefined: an answer without a header. `field` is one of `pairFields`. */
  constructor(
    private header: ResponseHeader | undefined,
    private readonly field: number,
    private readonly pool: BufferPool,
  ) {}

  take(pair: Uint8Array): void {
    const { length } = pair;
    const isCopied = length < limits.separatePartBytesMin;
    this.reserve(isCopied ? pairHeadBytesMax + length : pairHeadBytesMax);
    this.pairHead(length);
    this.bytes += length;
    if (isCopied) {
      this.buffer.set(pair, this.used);
      this.used += length;
    } else {
      this.endPart();
      this.parts.push(pair);
    }
  }

  takeBorrowed(pair: Uint8Array): void {
    const { length } = pair;
    this.reserve(pairHeadBytesMax);
    this.pairHead(length);
    this.bytes += length;
    for (let done = 0; done < length;) {
      this.reserve(1);
      const count = Math.min(length - done, this.buffer.length - this.used);
      this.buffer.set(count === length ? pair : pair.subarray(done, done + count), this.used);
      this.used += count;
      done += count;
    }
  }

  /** Ends the answer, and returns all parts that were not taken yet. */
  finish(result: Pick<RangeResult, "more" | "count">): readonly Uint8Array[] {
    this.reserve(endBytesMax);
    const end = encodeRangeEnd(result);
    this.buffer.set(end, this.used);
    this.used += end.length;
    return this.takeParts();
  }

  /** Returns the parts encoded since the last call. For answers that are sent in chunks. */
  takeParts(): readonly Uint8Array[] {
    this.endBuffer();
    const { parts } = this;
    this.parts = [];
    return parts;
  }

  /** Makes room for `needed` bytes. A longer answer may become much longer, so it borrows buffers. */
  private reserve(needed: number): void {
    if (this.used + needed <= this.buffer.length) return;
    this.endBuffer();
    this.isLent = !this.isFirst;
    this.isFirst = false;
    this.buffer = this.isLent
      ? this.pool.take(limits.answerBufferBytes)
      : allocatePooledBytes(Math.max(firstBufferBytes, needed + headerBytesMax));
    if (this.header === undefined) return;
    const header = headerBytes(this.header);
    this.buffer.set(header);
    this.used = header.length;
    this.header = undefined;
  }

  private pairHead(length: number): void {
    const { buffer } = this;
    let at = this.used;
    buffer[at++] = this.field * 8 + wireBytes;
    let rest = length;
    for (; rest >= 0x80; rest >>>= 7) buffer[at++] = (rest & 0x7f) | 0x80;
    buffer[at++] = rest;
    this.used = at;
  }

  private endPart(): void {
    if (this.used > this.partStart) this.parts.push(this.buffer.subarray(this.partStart, this.used));
    this.partStart = this.used;
  }

  private endBuffer(): void {
    this.endPart();
    const last = this.parts.at(-1);
    if (this.isLent && last !== undefined) this.pool.lend(this.buffer, last);
    this.isLent = false;
    this.buffer = emptyBytes;
    this.partStart = 0;
    this.used = 0;
  }
}
