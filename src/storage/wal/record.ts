/**
 * Frames and records of etcd's log files, as bytes in memory. No I/O.
 *
 * A frame starts at a multiple of 8 with its length: an int64, little-endian, whose low 56 bits are the length of the
 * record. If that is not a multiple of 8, zeros follow the record up to the next multiple, and the top byte of the
 * length is 0x80 | the number of zeros. So a length never crosses a disk sector: after a crash it is either complete
 * or all zero. A zero length ends the log in a file.
 *
 * The record is walpb.Record {type = 1, crc = 2, data = 3} in protobuf (proto2), always in this order. `crc` is the
 * CRC32C over the data of all records from the first segment on, including this one. A record of type Crc has no data
 * and repeats the checksum so far. Every segment begins with one. We also write one at the start of every write, if
 * everything before it is durable; tail.ts relies on this, and etcd's readers accept it anywhere.
 *
 * Example, a Crc record for the checksum 0: `08 00 00 00 00 00 00 00 | 08 04 10 80 80 80 80 00`, length 8, no
 * padding, type 4, crc 0 as a varint of fixed width.
 */
import { equalBytes } from "../../base/bytes.js";
import { crc32c } from "../../base/crc32c.js";

export const RecordType = { Metadata: 1, Entry: 2, State: 3, Crc: 4, Snapshot: 5 } as const;
export type RecordType = (typeof RecordType)[keyof typeof RecordType];

/** Bytes of the length before a record. */
export const frameHeaderBytes = 8;
/** Tag and type, tag and crc (at most 5 bytes), tag and length of the data (at most 5 bytes). */
export const recordPrefixBytesMax = 14;
/** The crc is always written as a varint of this width, so that it can be filled in after the data. */
export const crcVarintBytes = 5;

const zeroBlock = new Uint8Array(16 * 1024);

/** The result of reading a frame. The checksum is not verified yet. */
export type FrameRead =
  /** A frame whose parts are consistent. */
  | {
      readonly kind: "frame";
      readonly type: number;
      readonly crc: number;
      readonly dataStart: number;
      readonly dataEnd: number;
      readonly end: number;
    }
  /** A length of zero: the end of the log, or a sector that never reached the disk. */
  | { readonly kind: "zero" }
  /** The file ends inside the frame. */
  | { readonly kind: "short" }
  /** No writer produces such a length. */
  | { readonly kind: "impossible"; readonly reason: string }
  /** The length is possible, but the record does not match it. */
  | { readonly kind: "garbled"; readonly end: number; readonly reason: string };

/** Reads the frame at `at`, a multiple of 8. Does not read beyond it. */
export function readFrame(bytes: Uint8Array, at: number): FrameRead {
  if (at + frameHeaderBytes > bytes.length) return at === bytes.length ? { kind: "zero" } : { kind: "short" };
  const low = readUint32(bytes, at);
  const high = readUint32(bytes, at + 4);
  if (low === 0 && high === 0) return { kind: "zero" };
  const top = high >>> 24;
  const padBytes = (8 - (low % 8)) % 8;
  if ((high & 0xff_ffff) !== 0 || low === 0 || top !== (padBytes === 0 ? 0 : 0x80 | padBytes)) {
    return { kind: "impossible", reason: "the length of the record is invalid" };
  }
  const start = at + frameHeaderBytes;
  return readRecord(bytes, start, start + low, start + low + padBytes);
}

function readRecord(bytes: Uint8Array, start: number, recordEnd: number, end: number): FrameRead {
  const garbled = (reason: string): FrameRead =>
    end > bytes.length ? { kind: "impossible", reason } : { kind: "garbled", end, reason };
  const limit = Math.min(recordEnd, bytes.length);
  const short: FrameRead = { kind: "short" };
  const prefixIsCut = limit < recordEnd && limit - start < recordPrefixBytesMax;
  if (prefixIsCut) return short;
  if (recordEnd - start < 4 || bytes[start] !== 0x08 || bytes[start + 2] !== 0x10) {
    return garbled("the first bytes of the record are invalid");
  }
  const type = bytes[start + 1]!;
  const crcEnd = varintEnd(bytes, start + 3, limit);
  const crc = varint(bytes, start + 3, crcEnd);
  if (crc > 0xffff_ffff) return garbled("the checksum field of the record is invalid");
  let dataStart = crcEnd;
  if (dataStart < recordEnd) {
    if (bytes[dataStart] !== 0x1a) return garbled("the record has an unknown field");
    const lengthEnd = varintEnd(bytes, dataStart + 1, limit);
    if (lengthEnd + varint(bytes, dataStart + 1, lengthEnd) !== recordEnd) {
      return garbled("the lengths of the record and of its data do not match");
    }
    dataStart = lengthEnd;
  }
  if (end > bytes.length) return short;
  for (let pad = recordEnd; pad < end; pad++) if (bytes[pad] !== 0) return garbled("the padding is not zero");
  return { kind: "frame", type, crc, dataStart, dataEnd: recordEnd, end };
}

/** The expected checksum of the frame. `chain` is the checksum of everything before it. */
export function frameChecksum(
  bytes: Uint8Array,
  frame: FrameRead & { kind: "frame" },
  chain: number,
): number {
  return crc32c(bytes, chain, frame.dataStart, frame.dataEnd);
}

function readUint32(bytes: Uint8Array, at: number): number {
  return (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0;
}

/** The end of the varint at `start`, which has at most five bytes; `start` if it does not end before `limit`. */
function varintEnd(bytes: Uint8Array, start: number, limit: number): number {
  for (let at = start; at < limit && at < start + 5; at++) if (bytes[at]! < 0x80) return at + 1;
  return start;
}

/**
 * The value of the varint from `start` to `end`; infinite if it is empty. Leading zero groups are accepted, as in
 * protobuf.
 */
function varint(bytes: Uint8Array, start: number, end: number): number {
  if (end === start) return Number.POSITIVE_INFINITY;
  let value = 0;
  for (let at = end - 1; at >= start; at--) value = value * 128 + (bytes[at]! & 0x7f);
  return value;
}

/** The position after the last nonzero byte from `start` on; `start` if there is none. */
export function usedEnd(bytes: Uint8Array, start = 0): number {
  let end = bytes.length;
  // A new segment is mostly zeros (etcd's have 64 MiB). Comparing whole blocks runs at memory speed.
  while (
    end - zeroBlock.length >= start &&
    equalBytes(bytes.subarray(end - zeroBlock.length, end), zeroBlock)
  ) {
    end -= zeroBlock.length;
  }
  while (end > start && bytes[end - 1] === 0) end--;
  return end;
}

/** True if all bytes from `start` (included) to `end` (excluded) are zero. */
export function isZero(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end; at++) if (bytes[at] !== 0) return false;
  return true;
}
