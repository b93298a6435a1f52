/**
 * Builds the bytes of one write to the log: frames in a row, whose checksums form a chain. They are copied into memory that
 * is reused for the next write, except the data of large entries, which is written from where it lies.
 */
import { emptyBytes } from "../../base/bytes.js";
import { crc32c } from "../../base/crc32c.js";
import { limits } from "../../base/limits.js";
import { PartWriter } from "../../base/protobuf/part-writer.js";
import { varintSize } from "../../base/protobuf/protowire.js";
import type { SnapshotRecord } from "../../core/ports/durable-log.js";
import { encodeHardState, entrySizeBytes, writeEntryStart } from "../../core/raft/codec.js";
import type { Entry, HardState } from "../../core/raft/types.js";
import { crcVarintBytes, frameHeaderBytes, RecordType } from "./record.js";
import { encodeSnapshotRecord } from "./snapshot-record.js";

/** The fixed start of every frame: length, tag and type, tag and crc. */
const headBytes = frameHeaderBytes + 3 + crcVarintBytes;
/** The most bytes that a frame adds to its data: head, tag and length of the data, padding. */
export const frameOverheadBytesMax = headBytes + 6 + 7;

/** From this size on, another buffer for `writev` costs less than a copy. */
const referredBytesMin = 16 * 1024;
const initialBytes = 64 * 1024;
const zeros = new Uint8Array(limits.walFillBytes);

/** The bytes of an entry that are not copied. */
export function referredBytes({ data }: Entry): number {
  return data.length < referredBytesMin ? 0 : data.length;
}

export class BatchEncoder {
  private written = new PartWriter(initialBytes);
  private readonly head = new Uint8Array(headBytes);

  /** `chain` is the checksum over all data in the log so far. */
  constructor(private chain: number) {}

  /** The checksum over all data, including the last record. */
  get crc(): number {
    return this.chain;
  }

  get lengthBytes(): number {
    return this.written.length;
  }

  /** Starts a new batch that copies up to `expectedBytes`. The bytes of the last one must no longer be used. */
  start(expectedBytes: number): void {
    const { memory } = this.written.small;
    // A buffer that is too small would be copied several times while it grows.
    const fits = expectedBytes <= memory.length && memory.length <= limits.walBufferKeptBytesMax;
    this.written = new PartWriter(
      fits ? memory : 2 ** Math.ceil(Math.log2(expectedBytes + limits.walFillBytes)),
    );
  }

  /** The bytes since `start`, in buffers; valid until the next `start`. */
  parts(): readonly Uint8Array[] {
    return this.written.finish();
  }

  entry(entry: Entry): void {
    const { written } = this;
    const start = this.open(RecordType.Entry, entrySizeBytes(entry));
    const dataStart = written.small.length;
    writeEntryStart(written.small, entry);
    const isCopied = referredBytes(entry) === 0;
    if (isCopied) written.small.raw(entry.data);
    else written.insert(entry.data);
    this.seal(start, dataStart, isCopied ? emptyBytes : entry.data);
  }

  hardState(state: HardState): void {
    this.record(RecordType.State, encodeHardState(state));
  }

  snapshotRecord(snapshotRecord: SnapshotRecord): void {
    this.record(RecordType.Snapshot, encodeSnapshotRecord(snapshotRecord));
  }

  metadata(metadata: Uint8Array): void {
    this.record(RecordType.Metadata, metadata);
  }

  /**
   * Writes a Crc record, which repeats the checksum so far. It begins a segment, or shows that everything before it
   * is durable.
   */
  chainRecord(): void {
    const start = this.open(RecordType.Crc, undefined);
    this.seal(start, this.written.small.length);
  }

  /** Writes zeros after the records, so that the file system allocates the space before the next writes need it. */
  fill(countBytes: number): void {
    for (let rest = countBytes; rest > 0; rest -= zeros.length) {
      this.written.small.raw(rest >= zeros.length ? zeros : zeros.subarray(0, rest));
    }
  }

  private record(type: RecordType, data: Uint8Array): void {
    const start = this.open(type, data.length);
    const dataStart = this.written.small.length;
    this.written.small.raw(data);
    this.seal(start, dataStart);
  }

  /** Writes the part of a frame before its data, with an empty checksum. Returns the frame's start. */
  private open(type: RecordType, dataBytes: number | undefined): number {
    const { head } = this;
    const writer = this.written.small;
    const start = writer.length;
    const tailBytes = dataBytes === undefined ? 0 : 1 + varintSize(dataBytes) + dataBytes;
    const recordBytes = 3 + crcVarintBytes + tailBytes;
    const padBytes = (8 - (recordBytes % 8)) % 8;
    head[0] = recordBytes & 0xff;
    head[1] = (recordBytes >>> 8) & 0xff;
    head[2] = (recordBytes >>> 16) & 0xff;
    head[3] = recordBytes >>> 24;
    head[7] = padBytes === 0 ? 0 : 0x80 | padBytes;
    head[8] = 0x08;
    head[9] = type;
    head[10] = 0x10;
    writer.raw(head);
    if (dataBytes !== undefined) writer.varint(0x1a).varint(dataBytes);
    return start;
  }

  /** Ends a frame. `rest` is the part of its data that was not copied. */
  private seal(start: number, dataStart: number, rest = emptyBytes): void {
    const writer = this.written.small;
    const dataEnd = writer.length;
    const padBytes = (8 - ((dataEnd - start + rest.length) % 8)) % 8;
    for (let pad = 0; pad < padBytes; pad++) writer.varint(0);
    const bytes = writer.memory;
    const crc = crc32c(rest, crc32c(bytes, this.chain, dataStart, dataEnd));
    this.chain = crc;
    // A varint of fixed width: it has continuation bits even where a shorter form would do. Every protobuf reader
    // accepts that.
    const at = start + headBytes - crcVarintBytes;
    bytes[at] = (crc & 0x7f) | 0x80;
    bytes[at + 1] = ((crc >>> 7) & 0x7f) | 0x80;
    bytes[at + 2] = ((crc >>> 14) & 0x7f) | 0x80;
    bytes[at + 3] = ((crc >>> 21) & 0x7f) | 0x80;
    bytes[at + 4] = crc >>> 28;
  }
}
