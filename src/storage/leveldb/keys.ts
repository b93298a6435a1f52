/**
 * The kinds of records in the store, by the first byte of the key. Numbers are never reused: a retired one stays in
 * this list with the version that last wrote it.
 *
 *   0x10 block  main u64, sub u32, size u32, crc32c u32 (big endian)   → block bytes (block-codec.ts)
 *        large  the same, then file u32, offset u32 (block-files.ts)   → (nothing)
 *   0x20 state  the key of a state record, latin1                      → crc32c u32, value (state-table.ts)
 *   0x30 mark   (nothing)                                              → summary of the content (mark.ts)
 *   retired: none
 *
 * Block keys sort first and in ascending order. Each new table file of LevelDB contains the newest mark, so it spans
 * from the newest blocks to the end and overlaps no older block. LevelDB can then move old files to a lower level
 * without rewriting them.
 *
 * A block's key includes the size and the checksum of the block. So reading only the keys is enough to count the
 * bytes in use and to verify the whole content against the mark. It also reveals an old or foreign block in place of
 * the right one.
 *
 * Prefixes of state keys, and the layers that own them (the names are defined where they are used):
 *   raft/  mvcc/  (member/core)   member/ removed/ cluster/  (membership)   alarm/ limit/ (apply)   standby/ (replication)   lease/ (lease)   auth
 * Each record also has a place in backups: storage/etcd/save-state.ts and import-snapshot.ts.
 */
import { assert } from "../../base/assert.js";
import type { Revision } from "../../base/brand.js";
import { allocateBytes, uint32At, viewOf } from "../../base/bytes.js";
import { limits } from "../../base/limits.js";
import type { RevisionId } from "../../core/mvcc/contract.js";

export const recordKinds = { block: 0x10, state: 0x20, mark: 0x30 } as const;
type RecordKind = (typeof recordKinds)[keyof typeof recordKinds];

/** The fields of a block's key. */
export interface BlockKey {
  readonly main: Revision;
  readonly sub: number;
  readonly sizeBytes: number;
  readonly checksum: number;
}

/** Where a large block lies. */
export interface BlockLocation {
  readonly file: number;
  readonly offset: number;
}

/** The key of a block in the store. `location` is undefined if LevelDB holds the block itself. */
export interface StoredBlockKey extends BlockKey {
  readonly location: BlockLocation | undefined;
}

export const blockKeyBytes = 21;
const placedKeyBytes = blockKeyBytes + 8;

/** The key of a block that lies in LevelDB, or without its location. The mark and snapshots know only this one. */
export function encodeBlockKey(key: BlockKey): Uint8Array {
  return encodeFields(key, blockKeyBytes);
}

export function encodeStoredKey(key: BlockKey, location: BlockLocation | undefined): Uint8Array {
  if (location === undefined) return encodeBlockKey(key);
  const bytes = encodeFields(key, placedKeyBytes);
  const view = viewOf(bytes);
  view.setUint32(blockKeyBytes, location.file);
  view.setUint32(blockKeyBytes + 4, location.offset);
  return bytes;
}

/** The key that `encodeBlockKey` returns for the same block. */
export function withoutLocation(storedKey: Uint8Array): Uint8Array {
  return storedKey.subarray(0, blockKeyBytes);
}

function encodeFields(key: BlockKey, length: number): Uint8Array {
  const bytes = allocateBytes(length);
  const view = viewOf(bytes);
  view.setUint8(0, recordKinds.block);
  view.setUint32(1, Math.floor(key.main / 2 ** 32));
  view.setUint32(5, key.main >>> 0);
  view.setUint32(9, key.sub);
  view.setUint32(13, key.sizeBytes);
  view.setUint32(17, key.checksum);
  return bytes;
}

export function decodeBlockKey(bytes: Uint8Array): BlockKey | undefined {
  return bytes.length === blockKeyBytes ? decodeStoredKey(bytes) : undefined;
}

/** A start calls it three times for each block, so it makes no view and spreads no object. */
export function decodeStoredKey(bytes: Uint8Array): StoredBlockKey | undefined {
  const isPlaced = bytes.length === placedKeyBytes;
  if ((!isPlaced && bytes.length !== blockKeyBytes) || bytes[0] !== recordKinds.block) return undefined;
  const main = uint32At(bytes, 1) * 2 ** 32 + uint32At(bytes, 5);
  if (!Number.isSafeInteger(main)) return undefined;
  const location = isPlaced
    ? { file: uint32At(bytes, blockKeyBytes), offset: uint32At(bytes, blockKeyBytes + 4) }
    : undefined;
  return {
    main,
    sub: uint32At(bytes, 9),
    sizeBytes: uint32At(bytes, 13),
    checksum: uint32At(bytes, 17),
    location,
  };
}

/** The lowest possible key of a block that starts at a revision. */
export function lowestBlockKey({ main, sub }: RevisionId): Uint8Array {
  return encodeBlockKey({ main, sub, sizeBytes: 0, checksum: 0 });
}

/** The lowest key above all records of `kind`. */
export function endOfKind(kind: RecordKind): Uint8Array {
  return Uint8Array.of(kind + 1);
}

/** The lowest key of all records of `kind`. */
export function startOfKind(kind: RecordKind): Uint8Array {
  return Uint8Array.of(kind);
}

export const allBlocks = { from: startOfKind(recordKinds.block), to: endOfKind(recordKinds.block) };
export const allState = { from: startOfKind(recordKinds.state), to: endOfKind(recordKinds.state) };

export function encodeStateKey(key: string): Uint8Array {
  assert(
    key.length > 0 && key.length <= limits.stateKeyBytesMax,
    "a state key has 1 to stateKeyBytesMax bytes",
  );
  const bytes = allocateBytes(1 + key.length);
  bytes[0] = recordKinds.state;
  for (let at = 0; at < key.length; at++) {
    const code = key.charCodeAt(at);
    assert(code <= 0xff, "a state key is a byte string");
    bytes[1 + at] = code;
  }
  return bytes;
}

export const markKey: Uint8Array = Uint8Array.of(recordKinds.mark);
