/**
 * The key under which etcd stores a revision: `main _ sub`, each number in 8 bytes, big-endian, and 't' after them for a
 * tombstone. Hashes and backups contain it.
 */
import type { Revision } from "../../base/brand.js";
import { uint32At } from "../../base/bytes.js";

export const revisionKeyBytes = 17;
export const tombstoneKeyBytes = 18;
const underscore = 0x5f;
const tombstoneMark = 0x74;
const twoTo32 = 0x1_0000_0000;

/** Memory for `writeRevisionKey`, which writes only the numbers. */
export function revisionKeyMemory(): Uint8Array {
  const bytes = new Uint8Array(tombstoneKeyBytes);
  bytes[8] = underscore;
  bytes[17] = tombstoneMark;
  return bytes;
}

/** Writes a revision into the memory. Its key are the first `revisionKeyBytes`, or `tombstoneKeyBytes`, of it. */
export function writeRevisionKey(memory: Uint8Array, main: Revision, sub: number): void {
  setUint64(memory, 0, main);
  setUint64(memory, 9, sub);
}

export function readRevisionKey(
  key: Uint8Array,
): { readonly main: Revision; readonly sub: number; readonly tombstone: boolean } | undefined {
  const tombstone = key.length === tombstoneKeyBytes && key[17] === tombstoneMark;
  if ((!tombstone && key.length !== revisionKeyBytes) || key[8] !== underscore) return undefined;
  const main = uint64(key, 0);
  const sub = uint64(key, 9);
  return Number.isSafeInteger(main) && Number.isSafeInteger(sub) ? { main, sub, tombstone } : undefined;
}

function uint64(bytes: Uint8Array, at: number): number {
  return uint32At(bytes, at) * twoTo32 + uint32At(bytes, at + 4);
}

function setUint64(bytes: Uint8Array, at: number, value: number): void {
  let high = Math.floor(value / twoTo32);
  let low = value % twoTo32;
  for (let byte = 3; byte >= 0; byte--) {
    bytes[at + byte] = high & 0xff;
    bytes[at + 4 + byte] = low & 0xff;
    high >>>= 8;
    low >>>= 8;
  }
}
