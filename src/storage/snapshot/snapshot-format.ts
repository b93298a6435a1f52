/**
 * The format of a snapshot, a stream of bytes. Numbers are big endian:
 *
 *   header    "quorate store image\n", format version u32, length of the mark u32, the mark (leveldb/mark.ts)
 *   records   key length u32, value length u32, key, value: blocks and state records as in LevelDB, in key order
 *             value length 0xffffffff, and no value: a block that the receiver has (held-blocks.ts)
 *   trailer   0xffffffff, count of records u64, SHA-256 of every byte before it
 *
 * A truncated stream has no trailer, and an altered one fails the digest. If the sender's disk damaged data before
 * the digest was made, the record fails its own checksum or the content does not match the mark. Nothing may follow
 * the trailer.
 */
import { allocateBytes, concatBytes, latin1ToBytes } from "../../base/bytes.js";
import { decodeBlock } from "../leveldb/blocks/block-codec.js";
import { decodeBlockKey, recordKinds } from "../leveldb/keys.js";
import type { ContentSummary } from "../leveldb/mark.js";
import { decodeState } from "../leveldb/state-table.js";

export const snapshotMagic: Uint8Array = latin1ToBytes("quorate store image\n");
/** Only a snapshot that leaves out blocks has the second version. */
export const snapshotVersions = { whole: 1, partial: 2 } as const;
/** This marker replaces the length of a value that is left out. */
export const heldValue = 0xffff_ffff;
/** In place of a key length, this starts the trailer. */
export const trailerStart = 0xffff_ffff;
export const digestBytes = 32;
/** Marks of all versions are shorter. */
export const markBytesMax = 4_096;

export function encodeSnapshotHeader(mark: Uint8Array, version: number): Uint8Array {
  return concatBytes([snapshotMagic, uint32(version), uint32(mark.length), mark]);
}

/** The part of the trailer before the digest. */
export function encodeTrailerCount(records: number): Uint8Array {
  return concatBytes([uint32(trailerStart), uint32(Math.floor(records / 2 ** 32)), uint32(records >>> 0)]);
}

/** The part of a record before its key and value. */
export function encodeRecordLengths(keyBytes: number, valueBytes: number): Uint8Array {
  return concatBytes([uint32(keyBytes), uint32(valueBytes)]);
}

/** Verifies a record and adds it to `content`. Returns the error, if any. */
export function checkRecord(key: Uint8Array, value: Uint8Array, content: ContentSummary): string | undefined {
  if (key[0] === recordKinds.block) {
    const blockKey = decodeBlockKey(key);
    if (blockKey === undefined) return "a block has a malformed key";
    const block = decodeBlock(value, blockKey);
    if (typeof block === "string") return `the block at revision ${blockKey.main}.${blockKey.sub} ${block}`;
    content.addBlock(key);
    return undefined;
  }
  if (key[0] !== recordKinds.state) return "there is a record of an unknown kind";
  const state = decodeState(key, value);
  if (state === undefined) return "a state record fails its checksum";
  content.addState(state.checksum);
  return undefined;
}

function uint32(value: number): Uint8Array {
  const bytes = allocateBytes(4);
  new DataView(bytes.buffer, bytes.byteOffset, 4).setUint32(0, value);
  return bytes;
}
