/**
 * Decodes header blocks (RFC 7541, sections 3 and 6). Each connection has its own decoder, which holds the dynamic
 * table.
 */
import { bytesToLatin1 } from "../../base/bytes.js";
import { ConnectionError, defaultHeaderTableBytes, ErrorCode } from "../frames/protocol.js";
import { http2Limits } from "../limits.js";
import { DynamicTable, fieldBytes, type HeaderField } from "./hpack-table.js";
import { decodeHuffman } from "./huffman.js";

interface DecodedHeaders {
  /** The fields in the order of the block. Incomplete if `tooLarge`. */
  readonly fields: readonly HeaderField[];
  /** The list exceeds http2Limits.headerListBytesMax. It was still decoded to its end, so that the dynamic table stays correct. */
  readonly tooLarge: boolean;
}

/** Largest accepted integer. Valid lengths and indexes are far smaller. */
const integerMax = 0x0fff_ffff;
/** RFC 9113, section 8.2.1: lower case, no control characters, no space, and a colon only at the start. */
const goodName = /^:?[!-9;-@[-~]+$/;
const badValue = /[\0\r\n]|^[ \t]|[ \t]$/;

export class HpackDecoder {
  readonly table = new DynamicTable();
  private at = 0;
  private end = 0;
  private bytes: Buffer = Buffer.alloc(0);

  /** Throws ConnectionError COMPRESSION_ERROR. Afterwards the dynamic table is unreliable. */
  decode(bytes: Buffer, start: number, end: number): DecodedHeaders {
    this.bytes = bytes;
    this.at = start;
    this.end = end;
    const fields: HeaderField[] = [];
    let listBytes = 0;
    let sizeUpdateAllowed = true;
    while (this.at < this.end) {
      const first = bytes[this.at]!;
      if ((first & 0xe0) === 0x20) {
        if (!sizeUpdateAllowed) throw compressionError("a table size update after a field");
        this.resizeTable();
        continue;
      }
      sizeUpdateAllowed = false;
      const field = first >= 0x80 ? this.entry(this.integer(7)) : this.literal(first);
      listBytes += fieldBytes(field);
      if (listBytes <= http2Limits.headerListBytesMax) fields.push(field);
    }
    return { fields, tooLarge: listBytes > http2Limits.headerListBytesMax };
  }

  /** Section 6.2: with incremental indexing (01), without indexing (0000), never indexed (0001). */
  private literal(first: number): HeaderField {
    const indexed = first >= 0x40;
    const nameIndex = this.integer(indexed ? 6 : 4);
    let name: string;
    let malformed: boolean;
    if (nameIndex === 0) {
      name = this.text();
      malformed = !goodName.test(name);
    } else {
      const named = this.entry(nameIndex);
      name = named.name;
      // If the entry is malformed only because of its value, this field counts as malformed too. Correct clients
      // never create such an entry.
      malformed = named.malformed;
    }
    const value = this.text();
    const field: HeaderField = { name, value, malformed: malformed || badValue.test(value) };
    if (indexed) this.table.insert(field);
    return field;
  }

  private resizeTable(): void {
    const bound = this.integer(5);
    if (bound > defaultHeaderTableBytes) throw compressionError(`a table of ${bound} bytes`);
    this.table.setBound(bound);
  }

  private entry(index: number): HeaderField {
    const field = this.table.at(index);
    if (field === undefined) throw compressionError(`no entry ${index}`);
    return field;
  }

  /** Section 5.1. */
  private integer(prefixBits: number): number {
    const mask = (1 << prefixBits) - 1;
    let value = this.byte() & mask;
    if (value < mask) return value;
    for (let shift = 0; shift <= 21; shift += 7) {
      const byte = this.byte();
      value += (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
      if (value > integerMax) break;
    }
    throw compressionError("an integer that is too large");
  }

  /** Section 5.2. */
  private text(): string {
    const huffman = this.at < this.end && this.bytes[this.at]! >= 0x80;
    const length = this.integer(7);
    const start = this.at;
    const end = start + length;
    if (end > this.end) throw compressionError("a string past the end of its block");
    this.at = end;
    if (!huffman) return bytesToLatin1(this.bytes, start, end);
    const text = decodeHuffman(this.bytes, start, end);
    if (text === undefined) throw compressionError("a bad Huffman string");
    return text;
  }

  private byte(): number {
    if (this.at >= this.end) throw compressionError("a block that ends too early");
    return this.bytes[this.at++]!;
  }
}

function compressionError(what: string): ConnectionError {
  return new ConnectionError(ErrorCode.CompressionError, `header block with ${what}`);
}
