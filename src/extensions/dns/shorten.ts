/**
 * Makes an answer fit: first by compression, which dns-packet does not have, then by leaving out the last records.
 *
 * Compression (RFC 1035 section 4.1.4) replaces the end of a name by the offset of an earlier copy, in two bytes:
 * "\x03web\x05local\0" at 12, then "\x01a\x05local\0" becomes "\x01a" and a pointer to 16.
 */
import { assert } from "../../base/assert.js";

const headerBytes = 12;
export const truncatedBit = 0x0200;
const pointerBits = 0xc000;
/** Pointers have 14 bits. */
const offsetsMax = 0x4000;
/** The size of an EDNS record without options. */
const ednsBytes = 11;

/** Where the names are in the data of a record, by type. Other types have none that could be compressed. */
const dataNames: Readonly<Record<number, { readonly before: number; readonly count: number }>> = {
  2: { before: 0, count: 1 },
  5: { before: 0, count: 1 },
  6: { before: 0, count: 2 },
  12: { before: 0, count: 1 },
  15: { before: 2, count: 1 },
  33: { before: 6, count: 1 },
};
/** Old clients do not understand a pointer in it (RFC 2782). Later names may point to it. */
const srvType = 33;

interface ShortenOptions {
  readonly bytesMax: number;
  /** The last record is one of EDNS, without options. It is kept. */
  readonly hasEdns: boolean;
}

/** `message` must have one question and no compressed names. */
export function shorten(message: Buffer, { bytesMax, hasEdns }: ShortenOptions): Buffer {
  const writer = new CompressingWriter(message, hasEdns ? bytesMax - ednsBytes : bytesMax);
  writer.question();
  const counts = [6, 8, 10].map((at) => message.readUInt16BE(at));
  if (hasEdns) counts[2]!--;
  const kept = counts.map((count) => writer.records(count));
  // Additional records only save a question. Without them the answer still is whole (RFC 2181 section 9).
  const isComplete = counts[0] === kept[0] && counts[1] === kept[1];
  const flags = message.readUInt16BE(2) | (isComplete ? 0 : truncatedBit);
  if (hasEdns) kept[2]!++;
  const shorter = Buffer.concat([
    writer.written,
    hasEdns ? message.subarray(message.length - ednsBytes) : Buffer.of(),
  ]);
  shorter.writeUInt16BE(flags, 2);
  for (const [section, count] of kept.entries()) shorter.writeUInt16BE(count, 6 + 2 * section);
  return shorter;
}

class CompressingWriter {
  private readonly target: Buffer;
  private length = 0;
  /** Next byte of the source. */
  private at = 0;
  private isFull = false;
  /** Offsets of names and of their ends in the target, by their bytes as latin1. */
  private readonly offsets = new Map<string, number>();

  constructor(
    private readonly source: Buffer,
    private readonly bytesMax: number,
  ) {
    this.target = Buffer.alloc(source.length);
  }

  get written(): Buffer {
    return this.target.subarray(0, this.length);
  }

  question(): void {
    this.copy(headerBytes);
    this.name({ compressed: false });
    this.copy(4);
  }

  /** Writes up to `count` records, as long as they fit. Returns how many it wrote. */
  records(count: number): number {
    for (let done = 0; done < count; done++) {
      if (this.isFull) return done;
      const start = this.length;
      this.record();
      if (this.length <= this.bytesMax) continue;
      this.length = start;
      this.isFull = true;
      return done;
    }
    return count;
  }

  private record(): void {
    this.name({ compressed: true });
    const type = this.source.readUInt16BE(this.at);
    const dataBytes = this.source.readUInt16BE(this.at + 8);
    this.copy(10);
    const [dataStart, dataEnd] = [this.length, this.at + dataBytes];
    const names = dataNames[type];
    if (names !== undefined) {
      this.copy(names.before);
      for (let done = 0; done < names.count; done++) this.name({ compressed: type !== srvType });
    }
    this.copy(dataEnd - this.at);
    this.target.writeUInt16BE(this.length - dataStart, dataStart - 2);
  }

  private name(options: { readonly compressed: boolean }): void {
    const { source, offsets } = this;
    let end = this.at;
    while (source[end] !== 0) end += source[end]! + 1;
    assert(end < source.length, "the encoder ends each name");
    const bytes = source.toString("latin1", this.at, end);
    for (let from = 0; from < bytes.length; from += bytes.charCodeAt(from) + 1) {
      const rest = bytes.slice(from);
      const offset = offsets.get(rest);
      if (offset === undefined) {
        if (this.length + from < offsetsMax) offsets.set(rest, this.length + from);
      } else if (options.compressed) {
        this.copy(from);
        this.length = this.target.writeUInt16BE(pointerBits | offset, this.length);
        this.at = end + 1;
        return;
      }
    }
    this.copy(end + 1 - this.at);
  }

  private copy(bytes: number): void {
    this.source.copy(this.target, this.length, this.at, this.at + bytes);
    this.length += bytes;
    this.at += bytes;
  }
}
