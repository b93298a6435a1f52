/**
 * Fast reader and writer for protobuf's wire format, for the hot paths. It returns numbers instead of bigints for values
 * that are always safe integers, and slices instead of copies. Other messages use the generated codecs in gen/.
 * Source: protobuf.dev, "Encoding".
 */
import { allocatePooledBytes } from "../bytes.js";

export const wireVarint = 0;
export const wireFixed64 = 1;
export const wireBytes = 2;
/** The wire type of groups in old .proto files. None of ours has such a field. */
const wireGroup = 3;
const wireGroupEnd = 4;
export const wireFixed32 = 5;

/** The input is not valid protobuf. Transports answer with the same error as etcd. */
export class ProtoError extends Error {
  override readonly name = "ProtoError";
}

const twoTo32 = 0x1_0000_0000;
const safeHighMax = 0x1f_ffff;
/** Splits a bigint into two 32-bit halves, or joins them. Shifts and masks would create intermediate bigints. */
const halves = new DataView(new ArrayBuffer(8));

/** Reads fields from `bytes`. The slices that it returns share memory with `bytes`. */
export class ProtoReader {
  private at: number;
  private readonly end: number;

  constructor(
    private readonly bytes: Uint8Array,
    start = 0,
    end = bytes.length,
  ) {
    this.at = start;
    this.end = end;
  }

  get more(): boolean {
    return this.at < this.end;
  }

  /** Offset in `bytes` of what is read next. */
  get position(): number {
    return this.at;
  }

  /** Field number × 8 + wire type. */
  tag(): number {
    const tag = this.uint32();
    if (tag >>> 3 === 0) throw new ProtoError("illegal tag 0");
    return tag;
  }

  /** An unsigned 32-bit varint. A longer one is truncated to its low 32 bits, as protobuf requires. */
  uint32(): number {
    const { bytes } = this;
    let byte = this.byte();
    if (byte < 0x80) return byte;
    let value = byte & 0x7f;
    for (let shift = 7; shift < 35; shift += 7) {
      byte = this.byte();
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value >>> 0;
    }
    for (let extra = 0; extra < 5; extra++) if (this.byte() < 0x80) return value >>> 0;
    throw new ProtoError(`varint longer than 10 bytes at ${this.at} of ${bytes.length}`);
  }

  bool(): boolean {
    const [low, high] = this.varint64();
    return low !== 0 || high !== 0;
  }

  /**
   * A signed 64-bit varint as a number. Values beyond ±2^53 are clamped to the nearest safe integer. That is correct for
   * revisions, limits and times: real values are much smaller, and 2^63−1 means "no limit".
   */
  int64(): number {
    // Fast path: most values have at most four bytes and need no 64-bit arithmetic.
    const { bytes, end } = this;
    let small = 0;
    for (let at = this.at, shift = 0; at < end && shift < 28; shift += 7) {
      const byte = bytes[at++]!;
      small |= (byte & 0x7f) << shift;
      if (byte >= 0x80) continue;
      this.at = at;
      return small;
    }
    const [low, high] = this.varint64();
    const signedHigh = high | 0;
    if (signedHigh >= 0) {
      return signedHigh > safeHighMax ? Number.MAX_SAFE_INTEGER : signedHigh * twoTo32 + low;
    }
    if (signedHigh < -safeHighMax - 1) return Number.MIN_SAFE_INTEGER;
    const value = signedHigh * twoTo32 + low;
    return value < Number.MIN_SAFE_INTEGER ? Number.MIN_SAFE_INTEGER : value;
  }

  /** An unsigned 64-bit varint as a bigint, for ids. */
  uint64Big(): bigint {
    const [low, high] = this.varint64();
    if (high === 0) return BigInt(low);
    halves.setUint32(0, high);
    halves.setUint32(4, low);
    return halves.getBigUint64(0);
  }

  /** A signed 64-bit varint as a bigint, for ids. */
  int64Big(): bigint {
    return BigInt.asIntN(64, this.uint64Big());
  }

  /** A length-delimited field, as a slice of the input. */
  slice(): Uint8Array {
    const length = this.uint32();
    const start = this.at;
    const end = start + length;
    if (end > this.end) throw new ProtoError("unexpected EOF");
    this.at = end;
    return this.bytes.subarray(start, end);
  }

  /** A reader for a length-delimited submessage. */
  message(): ProtoReader {
    const length = this.uint32();
    const start = this.at;
    const end = start + length;
    if (end > this.end) throw new ProtoError("unexpected EOF");
    this.at = end;
    return new ProtoReader(this.bytes, start, end);
  }

  /** Skips the field whose tag was just read. */
  skip(tag: number): void {
    switch (tag & 7) {
      case wireVarint:
        this.varint64();
        return;
      case wireFixed64:
        this.forward(8);
        return;
      case wireBytes:
        this.forward(this.uint32());
        return;
      case wireFixed32:
        this.forward(4);
        return;
      case wireGroup:
        this.skipGroup(tag >>> 3);
        return;
      default:
        throw new ProtoError(`cannot skip wire type ${tag & 7}`);
    }
  }

  /** The fields of a group stand between two tags of its number. They can be groups too. */
  private skipGroup(field: number): void {
    const open = [field];
    while (open.length > 0) {
      const tag = this.uint32();
      if ((tag & 7) === wireGroup) open.push(tag >>> 3);
      else if ((tag & 7) !== wireGroupEnd) this.skip(tag);
      else if (open.pop() !== tag >>> 3) throw new ProtoError("a group ends that has not begun");
    }
  }

  private forward(count: number): void {
    if (this.at + count > this.end) throw new ProtoError("unexpected EOF");
    this.at += count;
  }

  private byte(): number {
    if (this.at >= this.end) throw new ProtoError("unexpected EOF");
    return this.bytes[this.at++]!;
  }

  private varint64(): readonly [low: number, high: number] {
    let low = 0;
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.byte();
      low |= (byte & 0x7f) << shift;
      if (byte < 0x80) return [low >>> 0, 0];
    }
    const middle = this.byte();
    low |= (middle & 0x0f) << 28;
    let high = (middle & 0x7f) >>> 4;
    if (middle < 0x80) return [low >>> 0, high];
    for (let shift = 3; shift < 38; shift += 7) {
      const byte = this.byte();
      if (shift < 32) high |= (byte & 0x7f) << shift;
      if (byte < 0x80) return [low >>> 0, high >>> 0];
    }
    throw new ProtoError("varint longer than 10 bytes");
  }
}

/**
 * A 64-bit field of a generated message as a number, clamped as `ProtoReader.int64` does. `Number(2^63 − 1)` is 2^63, which is
 * negative when it is encoded again.
 */
export function clampedNumber(value: bigint | number): number {
  return Math.max(Number.MIN_SAFE_INTEGER, Math.min(Number(value), Number.MAX_SAFE_INTEGER));
}

/** Size of a number as a varint, in bytes. Negative numbers take ten. */
export function varintSize(value: number): number {
  if (value < 0) return 10;
  let size = 1;
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 128)) size++;
  return size;
}

/** Size of a 64-bit id as a varint, in bytes. */
export function varintBigSize(value: bigint): number {
  halves.setBigUint64(0, value);
  const high = halves.getUint32(0);
  if (high <= safeHighMax) return varintSize(high * twoTo32 + halves.getUint32(4));
  return largeVarintSize(high);
}

/** Size of a varint above 2^53, from its high 32 bits. A byte holds 7 bits: 8 bytes hold 56 bits, 9 hold 63. */
function largeVarintSize(high: number): number {
  return high < 0x100_0000 ? 8 : high < 0x8000_0000 ? 9 : 10;
}

/** Size of a number field with a one-byte tag. A field with value 0 is omitted. */
export function int64FieldSize(value: number): number {
  return value === 0 ? 0 : 1 + varintSize(value);
}

/** Size of a field with a one-byte tag and `length` bytes of content. */
export function bytesFieldSize(length: number): number {
  return 1 + varintSize(length) + length;
}

/**
 * Writes fields into a buffer that grows as needed. `finish` returns a slice of that buffer. `reset` reuses the buffer,
 * so callers must copy or send the slice before that.
 */
export class ProtoWriter {
  private bytes: Uint8Array;
  private view = 0;

  /** `memory` is the initial size in bytes, or the buffer to write into. */
  constructor(memory: number | Uint8Array = 256) {
    this.bytes = typeof memory === "number" ? allocatePooledBytes(memory) : memory;
  }

  get length(): number {
    return this.view;
  }

  /** Everything written so far. It shares memory with the writer. */
  finish(): Uint8Array {
    return this.view === this.bytes.length ? this.bytes : this.bytes.subarray(0, this.view);
  }

  /**
   * The whole buffer, in which callers may read and modify the written bytes. Valid only until the next write, which may
   * replace the buffer.
   */
  get memory(): Uint8Array {
    return this.bytes;
  }

  /** The next write begins at the start of the buffer. */
  reset(): void {
    this.view = 0;
  }

  /** A non-negative safe integer as a varint. */
  varint(value: number): this {
    if (value < 0) return this.varintBig(BigInt(value));
    // Near the end, compute the exact size: a buffer of exactly the right size must not grow.
    if (this.view + 10 > this.bytes.length) this.reserve(varintSize(value));
    const { bytes } = this;
    let at = this.view;
    let rest = value;
    while (rest >= 0x1000_0000) {
      bytes[at++] = (rest % 128) | 0x80;
      rest = Math.floor(rest / 128);
    }
    while (rest >= 0x80) {
      bytes[at++] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    bytes[at++] = rest;
    this.view = at;
    return this;
  }

  /** A 64-bit id as a varint; negative ones as two's complement. */
  varintBig(value: bigint): this {
    halves.setBigUint64(0, value);
    return this.varint64(halves.getUint32(4), halves.getUint32(0));
  }

  /** The varint of `high` × 2^32 + `low`, both of 32 bits. */
  private varint64(low: number, high: number): this {
    if (high <= safeHighMax) return this.varint(high * twoTo32 + low);
    // As in `varint`: do not grow a buffer of exactly the right size.
    if (this.view + 10 > this.bytes.length) this.reserve(largeVarintSize(high));
    const { bytes } = this;
    let at = this.view;
    // The first four groups of 7 bits come from the low half, the fifth from both halves, the rest from the high half.
    for (let shift = 0; shift < 28; shift += 7) bytes[at++] = ((low >>> shift) & 0x7f) | 0x80;
    bytes[at++] = (low >>> 28) | ((high & 0x07) << 4) | 0x80;
    let rest = high >>> 3;
    for (; rest >= 0x80; rest >>>= 7) bytes[at++] = (rest & 0x7f) | 0x80;
    bytes[at++] = rest;
    this.view = at;
    return this;
  }

  /** Number field; omitted when 0 (proto3). */
  int64Field(field: number, value: number): this {
    return value === 0 ? this : this.varint(field << 3).varint(value);
  }

  /** Id field; omitted when 0 (proto3). */
  bigField(field: number, value: bigint): this {
    return value === 0n ? this : this.varint(field << 3).varintBig(value);
  }

  /** Boolean field; omitted when false (proto3). */
  boolField(field: number, value: boolean): this {
    return value ? this.varint(field << 3).varint(1) : this;
  }

  /** Bytes field; omitted when empty (proto3). */
  bytesField(field: number, value: Uint8Array): this {
    return value.length === 0 ? this : this.bytesFieldAlways(field, value);
  }

  /** Bytes field that is written even when empty, for submessages and members of a oneof. */
  bytesFieldAlways(field: number, value: Uint8Array): this {
    this.varint(field * 8 + wireBytes).varint(value.length);
    return this.raw(value);
  }

  /** Submessage field. `write` writes its content; the length is inserted before it. */
  messageField(field: number, write: (writer: this) => void): this {
    this.varint(field * 8 + wireBytes);
    const start = this.view;
    write(this);
    this.insertVarint(start, this.view - start);
    return this;
  }

  /** Writes a varint before what was written from `at` on. Returns its size. */
  insertVarint(at: number, value: number): number {
    const size = varintSize(value);
    const end = this.view + size;
    this.reserve(size);
    this.bytes.copyWithin(at + size, at, this.view);
    this.view = at;
    this.varint(value);
    this.view = end;
    return size;
  }

  /** Writes bytes without tag or length. */
  raw(value: Uint8Array): this {
    this.reserve(value.length);
    this.bytes.set(value, this.view);
    this.view += value.length;
    return this;
  }

  private reserve(count: number): void {
    const need = this.view + count;
    if (need <= this.bytes.length) return;
    const grown = allocatePooledBytes(Math.max(need, this.bytes.length * 2));
    grown.set(this.bytes.subarray(0, this.view));
    this.bytes = grown;
  }
}
