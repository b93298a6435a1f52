/**
 * The blocks that the receiver of a snapshot has already: from a snapshot that broke off, or in the store that the snapshot will replace. The
 * sender leaves them out. A block never changes, so one with the same key is the same block.
 */
import { concatBytes } from "../../base/bytes.js";
import type { RevisionId } from "../../core/mvcc/contract.js";
import { type BlockKey, blockKeyBytes, decodeStoredKey, type StoredBlockKey } from "../leveldb/keys.js";

export class HeldBlocks {
  /** The blocks' keys, by the revision with which each begins. Two blocks with the same one would make a store damaged. */
  private readonly keys = new Map<string, StoredBlockKey>();

  add(key: StoredBlockKey): void {
    this.keys.set(nameOf(key), key);
  }

  get isEmpty(): boolean {
    return this.keys.size === 0;
  }

  has(key: BlockKey): boolean {
    return isSameBlock(key, this.keys.get(nameOf(key)));
  }

  /** Removes and returns the block that begins with the same revision as `key`, if there is one. */
  take(key: BlockKey): StoredBlockKey | undefined {
    const name = nameOf(key);
    const found = this.keys.get(name);
    this.keys.delete(name);
    return found;
  }

  /** The blocks that were not taken. */
  rest(): Iterable<StoredBlockKey> {
    return this.keys.values();
  }
}

export function isSameBlock(a: BlockKey, b: BlockKey | undefined): boolean {
  return b !== undefined && a.sizeBytes === b.sizeBytes && a.checksum === b.checksum;
}

function nameOf({ main, sub }: RevisionId): string {
  return `${main}.${sub}`;
}

/** The list that a receiver sends: the keys without their locations, one after the other. */
export function encodeHeld(keys: readonly Uint8Array[]): Uint8Array {
  return concatBytes(keys.map((key) => key.subarray(0, blockKeyBytes)));
}

/** Empty if the list is malformed. */
export function decodeHeld(bytes: Uint8Array): HeldBlocks {
  const held = new HeldBlocks();
  for (let at = 0; at < bytes.length; at += blockKeyBytes) {
    const key = decodeStoredKey(bytes.subarray(at, at + blockKeyBytes));
    if (key === undefined) return new HeldBlocks();
    held.add(key);
  }
  return held;
}
