/** Reads an encoded message that lies in several parts. The memory of a part is free when the next part begins. */
import { assert } from "../../../base/assert.js";
import type { Wait } from "../../../base/async/steps.js";
import {
  allocatePooledBytes,
  base64OfPart,
  base64Text,
  emptyBytes,
  partsBytes,
} from "../../../base/bytes.js";
import { LongMessage } from "../../../base/protobuf/long-message.js";
import { wireBytes, wireFixed64, wireVarint } from "../../../base/protobuf/protowire.js";
import type { BufferPool } from "../../../memory/port.js";

/** A varint of this many bytes has 49 bits, which a number holds. */
const numberBytesMax = 7;

export class PartReader {
  /** Position in the whole message, and its length. */
  at = 0;
  readonly length: number;
  private next = 0;
  private part = emptyBytes;
  private offset = 0;

  private parts: readonly Uint8Array[] = [];
  private readonly message: LongMessage | undefined;
  private isClosed = false;

  constructor(
    encoded: readonly Uint8Array[] | LongMessage,
    private readonly pool: BufferPool,
  ) {
    const isLong = encoded instanceof LongMessage;
    this.message = isLong ? encoded : undefined;
    if (!isLong) this.parts = encoded;
    this.length = isLong ? encoded.bytes : partsBytes(encoded);
  }

  get heldBytes(): number {
    return partsBytes(this.parts);
  }

  /** A tag, a length, or an unsigned 64-bit integer. */
  varint(): number | bigint {
    let value = 0;
    for (let count = 0, factor = 1; count < numberBytesMax; count++, factor *= 128) {
      const byte = this.byte();
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
    let big = BigInt(value);
    for (let shift = 7 * numberBytesMax; ; shift += 7) {
      const byte = this.byte();
      big |= BigInt(byte & 0x7f) << BigInt(shift);
      if (byte < 0x80) return BigInt.asUintN(64, big);
    }
  }

  /** The next bytes, valid until more is read. They are copied only if they lie in more than one part. */
  bytes(count: number): Uint8Array {
    if (count === 0) return emptyBytes;
    const first = this.inPart(count);
    if (first.length === count) return first;
    const found = allocatePooledBytes(count);
    found.set(first);
    for (let done = first.length; done < count;) {
      const next = this.inPart(count - done);
      found.set(next, done);
      done += next.length;
    }
    return found;
  }

  /** The next bytes in base64. A view of a key would cost more than its text. */
  base64(count: number): string {
    const { part, offset } = this;
    if (offset + count > part.length) return base64Text(this.bytes(count));
    this.offset += count;
    this.at += count;
    return base64OfPart(part, offset, offset + count);
  }

  /** Passes over the value of a field. */
  skip(wireType: number): void {
    if (wireType === wireVarint) this.varint();
    else this.bytes(wireType === wireBytes ? Number(this.varint()) : wireType === wireFixed64 ? 8 : 4);
  }

  /** Ask between two fields. Returns what to wait for before the next one, which otherwise blocks on the disk. */
  nextWait(): Wait | undefined {
    const { message } = this;
    if (message === undefined) return undefined;
    while (this.offset === this.part.length && this.next === this.parts.length && this.at < this.length) {
      if (message.waitsFor !== undefined) return message.waitsFor;
      this.free();
      this.parts = message.next();
      this.next = 0;
    }
    return undefined;
  }

  /** Frees what the message holds. Call it after the end, or when no more is read. */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.free();
    this.parts = [];
    this.message?.close();
  }

  /** Frees the memory of the last part. */
  private free(): void {
    const buffer = this.pool.lentWith(this.part);
    if (buffer !== undefined) this.pool.giveBack(buffer);
    this.part = emptyBytes;
    this.offset = 0;
  }

  private inPart(countMax: number): Uint8Array {
    if (this.offset === this.part.length) this.nextPart();
    const from = this.offset;
    this.offset = Math.min(from + countMax, this.part.length);
    this.at += this.offset - from;
    return this.part.subarray(from, this.offset);
  }

  private byte(): number {
    if (this.offset === this.part.length) this.nextPart();
    this.at++;
    return this.part[this.offset++]!;
  }

  private nextPart(): void {
    this.free();
    while (this.part.length === 0) {
      if (this.next === this.parts.length && this.message !== undefined) {
        this.parts = this.message.next();
        this.next = 0;
        continue;
      }
      assert(this.next < this.parts.length, "an encoded answer is complete");
      this.part = this.parts[this.next++]!;
    }
  }
}
