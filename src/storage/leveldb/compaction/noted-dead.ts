/**
 * The revisions of a block that the key index has dropped, until they are marked. Their positions are unknown without the disk, so this is a
 * Bloom filter with one hash. It saves a search in the key index for most of the others.
 */
import type { Revision } from "../../../base/brand.js";
import type { IndexedBlock } from "../blocks/block-index.js";

/** So many bits fit into a small integer of V8. */
const wordBits = 30;
/** The filter's size in words gives about one bit to each record: a block has at most 64 pairs with heads, or some hundred short ones. */
const words = { longPairs: 2, shortPairs: 32 };

export function noteDead(block: IndexedBlock, main: Revision, sub: number): void {
  block.noted ??= new Array<number>(block.directory === undefined ? words.shortPairs : words.longPairs).fill(
    0,
  );
  const bit = bitOf(block.noted, main, sub);
  block.noted[Math.floor(bit / wordBits)]! |= 1 << (bit % wordBits);
}

export function mayBeNoted({ noted }: IndexedBlock, main: Revision, sub: number): boolean {
  if (noted === undefined) return false;
  const bit = bitOf(noted, main, sub);
  return (noted[Math.floor(bit / wordBits)]! & (1 << (bit % wordBits))) !== 0;
}

function bitOf({ length }: readonly number[], main: Revision, sub: number): number {
  return (main + sub) % (length * wordBits);
}
