/**
 * Where the pairs of a block lie in its file, and their checksums, taken from its heads (block-heads.ts). With it, one pair is read and
 * verified without the rest of its block.
 *
 * It stays in memory for each block with heads, and takes 16 bytes for each pair: main − first main, sub, end in the block, CRC32C. It is a
 * latin1 string, because that costs 16 bytes more, and a typed array 200.
 */
import type { Revision } from "../../../base/brand.js";
import { bytesToLatin1 } from "../../../base/bytes.js";
import type { RevisionId } from "../../../core/mvcc/contract.js";
import { sumInHead } from "../../../core/mvcc/key-value.js";
import { type Block, blockHeaderBytes, directoryEntryBytes } from "./block-codec.js";

export type PairDirectory = string;

export interface PairExtent extends RevisionId {
  /** The offset from the start of the block. */
  readonly offset: number;
  readonly sizeBytes: number;
  readonly checksum: number;
}

const entryBytes = 16;
let scratch = new DataView(new ArrayBuffer(64 * entryBytes));

/** Undefined if the pairs do not add up to `blockBytes`. The block is then read as a whole. */
export function pairDirectoryOf(heads: Block, blockBytes: number): PairDirectory | undefined {
  const { count } = heads;
  if (scratch.byteLength < count * entryBytes) scratch = new DataView(new ArrayBuffer(count * entryBytes));
  let end = blockHeaderBytes + count * directoryEntryBytes;
  for (let position = 0; position < count; position++) {
    const { sizeBytes, checksum } = sumInHead(
      heads.bytes,
      heads.valueStart(position),
      heads.valueStart(position + 1),
    );
    end += sizeBytes;
    const at = position * entryBytes;
    scratch.setUint32(at, heads.mainAt(position) - heads.main);
    scratch.setUint32(at + 4, heads.subAt(position));
    scratch.setUint32(at + 8, end);
    scratch.setUint32(at + 12, checksum);
  }
  return end === blockBytes
    ? bytesToLatin1(new Uint8Array(scratch.buffer), 0, count * entryBytes)
    : undefined;
}

export function pairCount(directory: PairDirectory): number {
  return directory.length / entryBytes;
}

/** Where the last pair was found. A range mostly asks for the next one, so the search begins there. */
let found = 0;

/** `firstMain` is that of the block. Undefined if the block does not have the revision. */
export function findPair(
  directory: PairDirectory,
  firstMain: Revision,
  main: Revision,
  sub: number,
): PairExtent | undefined {
  const distance = main - firstMain;
  const count = pairCount(directory);
  let low = 0;
  let high = count - 1;
  for (let position = found < high ? found + 1 : 0; low <= high; position = (low + high) >>> 1) {
    const at = position * entryBytes;
    const order = numberAt(directory, at) - distance || numberAt(directory, at + 4) - sub;
    if (order < 0) low = position + 1;
    else if (order > 0) high = position - 1;
    else {
      found = position;
      const offset =
        position === 0 ? blockHeaderBytes + count * directoryEntryBytes : numberAt(directory, at - 8);
      const sizeBytes = numberAt(directory, at + 8) - offset;
      return { main, sub, offset, sizeBytes, checksum: numberAt(directory, at + 12) };
    }
  }
  return undefined;
}

function numberAt(text: string, at: number): number {
  const high = (text.charCodeAt(at) << 24) | (text.charCodeAt(at + 1) << 16);
  return (high | (text.charCodeAt(at + 2) << 8) | text.charCodeAt(at + 3)) >>> 0;
}
