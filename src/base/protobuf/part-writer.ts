/**
 * Writes a protobuf message in parts, whose concatenation is the message. Large pieces are parts themselves and are not copied. Small
 * ones are copied together, so a small message is a single part.
 */
import { limits } from "../limits.js";
import { ProtoWriter, wireBytes } from "./protowire.js";

/** `Inserted`: parts whose bytes are written later. */
export class PartWriter<Inserted extends { readonly bytes: number } = never> {
  readonly small: ProtoWriter;
  private readonly parts: (Uint8Array | Inserted)[] = [];
  /** The position in `small` of each part in `parts`. */
  private readonly offsets: number[] = [];
  private partsBytes = 0;

  /** `memory`: as in ProtoWriter. */
  constructor(memory: number | Uint8Array = 256) {
    this.small = new ProtoWriter(memory);
  }

  get length(): number {
    return this.small.length + this.partsBytes;
  }

  bytesField(field: number, bytes: Uint8Array): void {
    this.small.varint(field * 8 + wireBytes).varint(bytes.length);
    this.raw(bytes);
  }

  /** Writes bytes without tag or length. */
  raw(bytes: Uint8Array): void {
    if (bytes.length < limits.separatePartBytesMin) this.small.raw(bytes);
    else this.insert(bytes);
  }

  insert(part: Uint8Array | Inserted): void {
    this.offsets.push(this.small.length);
    this.parts.push(part);
    this.partsBytes += part instanceof Uint8Array ? part.length : part.bytes;
  }

  /** Submessage field. `write` writes its content; the length is inserted before it. */
  messageField(field: number, write: () => void): void {
    const { small, offsets } = this;
    const start = small.varint(field * 8 + wireBytes).length;
    const from = this.length;
    const firstPart = offsets.length;
    write();
    const lengthBytes = small.insertVarint(start, this.length - from);
    for (let at = firstPart; at < offsets.length; at++) offsets[at]! += lengthBytes;
  }

  /** Returns the parts in order; at least one. */
  finish(): readonly (Uint8Array | Inserted)[] {
    const all = this.small.finish();
    if (this.offsets.length === 0) return [all];
    const result: (Uint8Array | Inserted)[] = [];
    let from = 0;
    for (const [at, offset] of this.offsets.entries()) {
      result.push(all.subarray(from, offset), this.parts[at]!);
      from = offset;
    }
    if (from < all.length) result.push(all.subarray(from));
    return result;
  }
}
