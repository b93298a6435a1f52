/**
 * A slotted page: keys in byte order, each with an ID and the bytes of its recent revisions. The prefix that all keys share is stored
 * once. A page is as large as its content (arena.ts), so the order in which keys arrive wastes nothing.
 *
 *   page:  prefix | entries | slots
 *   entry: length of the suffix (2 bytes), suffix, revisions
 *   slot:  offset of the entry after the prefix (2), key ID (4)
 *
 * Example for pod/a and pod/bc, with five bytes of revisions each: pod/ | 1 a ….. 2 bc ….. | 0 id, 8 id
 *
 * The prefix may have any length, and a key that is alone in its page is all prefix. So a key of a megabyte needs no other format.
 */
import { assert } from "../../../base/assert.js";
import { allocatePooledBytes, bytesToLatin1 } from "../../../base/bytes.js";
import type { KeyId } from "../contract.js";
import { type Arena, Extent, slabExtentBytesMax } from "./arena.js";
import { commonLength, compareKey, copyPart, writeKey } from "./key-bytes.js";

/** Large enough for few objects on the heap, small enough for cheap inserts. */
export const pageKeysMax = 96;
/** Keys are added up to here. The rest of the largest extent in a slab is for the slots and later revisions. */
export const entriesBytesMax = (slabExtentBytesMax * 3) / 4;

const lengthBytes = 2;
const slotBytes = 6;
/** Where the two parts of a usual key are joined. */
const joined = new Uint8Array(1024);

/** The slots from `from` (included) to `to` (excluded). */
interface Slots {
  readonly page: KeyPage;
  readonly from: number;
  readonly to: number;
}

export class KeyPage extends Extent {
  size = 0;
  prefixBytes = 0;
  entriesBytes = 0;

  /** Returns a new page with the keys of `parts`, which are in order and share their first `prefixBytes`. */
  static of(parts: readonly Slots[], prefixBytes: number, arena: Arena): KeyPage {
    const target = new KeyPage();
    target.prefixBytes = prefixBytes;
    for (const { page, from, to } of parts) {
      target.size += to - from;
      target.entriesBytes += page.entriesBytesWith(prefixBytes, from, to);
    }
    target.reserve(0, arena);
    parts[0]!.page.copyKey(parts[0]!.from, prefixBytes, target.bytes, target.start);
    let at = target.start + prefixBytes;
    let next = 0;
    for (const { page, from, to } of parts) {
      const cutBytes = Math.max(0, prefixBytes - page.prefixBytes);
      const prefixEnd = page.start + page.prefixBytes;
      for (let slot = from; slot < to; slot++) {
        target.setSlot(next++, at, page.idAt(slot));
        target.view.setUint16(at, page.keyLength(slot) - prefixBytes, true);
        at = copyPart(
          page.bytes,
          page.start + prefixBytes - cutBytes,
          prefixEnd,
          target.bytes,
          at + lengthBytes,
        );
        at = copyPart(
          page.bytes,
          page.entryStart(slot) + lengthBytes + cutBytes,
          page.entryEnd(slot),
          target.bytes,
          at,
        );
      }
    }
    assert(at === target.slotsStart, "the entries end where the slots begin");
    return target;
  }

  get usedBytes(): number {
    return this.prefixBytes + this.entriesBytes + this.size * slotBytes;
  }

  /** What the entries of these slots would take in a page with another prefix. */
  entriesBytesWith(prefixBytes: number, from = 0, to = this.size): number {
    return this.entryEnd(to - 1) - this.entryStart(from) + (to - from) * (this.prefixBytes - prefixBytes);
  }

  /** Returns the slot of `key`. If it is missing, returns `~slot` for the slot at which it belongs. It looks at `near` first. */
  search(key: string, near = this.size >>> 1): number {
    const { bytes, view, start, prefixBytes, slotsStart } = this;
    const shared = this.sharedPrefix(key);
    if (shared < prefixBytes)
      return shared === key.length || key.charCodeAt(shared) < bytes[start + shared]! ? ~0 : ~this.size;
    let low = 0;
    let high = this.size;
    for (let middle = Math.min(near, high - 1); low < high; middle = (low + high) >>> 1) {
      const at = start + prefixBytes + view.getUint16(slotsStart + middle * slotBytes, true);
      const order = compareKey(key, prefixBytes, bytes, at + lengthBytes, view.getUint16(at, true));
      if (order === 0) return middle;
      if (order > 0) low = middle + 1;
      else high = middle;
    }
    return ~low;
  }

  /** Returns the first slot with a key ≥ `key`; `size` if there is none, or no `key`. */
  lowerBound(key: string | undefined): number {
    const slot = key === undefined ? this.size : this.search(key);
    return slot < 0 ? ~slot : slot;
  }

  /** Returns how many bytes of the prefix `key` begins with. */
  sharedPrefix(key: string): number {
    return commonLength(key, 0, this.bytes, this.start, this.prefixBytes);
  }

  /** The same for the whole key of `slot`. */
  sharedWith(slot: number, key: string): number {
    const shared = this.sharedPrefix(key);
    if (shared < this.prefixBytes) return shared;
    const at = this.entryStart(slot);
    return shared + commonLength(key, shared, this.bytes, at + lengthBytes, this.view.getUint16(at, true));
  }

  idAt(slot: number): KeyId {
    return this.view.getInt32(this.slotsStart + slot * slotBytes + 2, true);
  }

  /** The search begins at the slot `near`. */
  slotOf(id: KeyId, near: number): number {
    const { view, size } = this;
    const ids = this.slotsStart + 2;
    for (let slot = near; slot < size; slot++)
      if (view.getInt32(ids + slot * slotBytes, true) === id) return slot;
    assert(near > 0, "a key is in the page that its ID names");
    return this.slotOf(id, 0);
  }

  keyLength(slot: number): number {
    return this.prefixBytes + this.view.getUint16(this.entryStart(slot), true);
  }

  /** Returns the key (latin1). */
  keyAt(slot: number): string {
    const length = this.keyLength(slot);
    if (length <= this.prefixBytes) return bytesToLatin1(this.bytes, this.start, this.start + length);
    const target = length <= joined.length ? joined : allocatePooledBytes(length);
    this.copyKey(slot, length, target, 0);
    return bytesToLatin1(target, 0, length);
  }

  /** Copies the first `length` bytes of a key. */
  copyKey(slot: number, length: number, target: Uint8Array, at: number): void {
    const { bytes, start } = this;
    const ofPrefix = Math.min(length, this.prefixBytes);
    const suffix = this.entryStart(slot) + lengthBytes;
    copyPart(bytes, start, start + ofPrefix, target, at);
    copyPart(bytes, suffix, suffix + length - ofPrefix, target, at + ofPrefix);
  }

  /** The revisions of a key lie in `bytes` from here to `entryEnd`. */
  revisionsStart(slot: number): number {
    const at = this.entryStart(slot);
    return at + lengthBytes + this.view.getUint16(at, true);
  }

  entryEnd(slot: number): number {
    return slot + 1 < this.size ? this.entryStart(slot + 1) : this.slotsStart;
  }

  /** Adds a key that begins with the prefix, or any key to an empty page. The caller writes `revisionBytes` at `revisionsStart`. */
  insert(slot: number, key: string, id: KeyId, revisionBytes: number, arena: Arena): void {
    assert(slot <= this.size && this.size < pageKeysMax, "a key is inserted into a page with a free slot");
    if (this.size === 0) this.prefixBytes = key.length;
    const suffixBytes = key.length - this.prefixBytes;
    const entryBytes = lengthBytes + suffixBytes + revisionBytes;
    this.reserve(entryBytes + slotBytes, arena);
    if (this.size === 0) writeKey(key, 0, this.bytes, this.start);
    const at = this.entryEnd(slot - 1);
    this.shift(at, slot, entryBytes);
    const slotAt = this.slotsStart + slot * slotBytes;
    if (slot < this.size) this.bytes.copyWithin(slotAt + slotBytes, slotAt, this.start + this.usedBytes);
    this.size++;
    this.setSlot(slot, at, id);
    this.view.setUint16(at, suffixBytes, true);
    writeKey(key, this.prefixBytes, this.bytes, at + lengthBytes);
  }

  /** Replaces the first `removedBytes` of a key's revisions by `addedBytes`, which the caller writes. */
  splice(slot: number, removedBytes: number, addedBytes: number, arena: Arena): void {
    this.reserve(addedBytes - removedBytes, arena);
    this.shift(this.revisionsStart(slot) + removedBytes, slot + 1, addedBytes - removedBytes);
  }

  /** Keeps the first `keptBytes[slot]` of each key's revisions, and removes the keys that keep none. */
  truncate(keptBytes: readonly number[], arena: Arena): void {
    const { bytes, slotsStart } = this;
    const entriesStart = this.start + this.prefixBytes;
    let at = entriesStart;
    let size = 0;
    for (let slot = 0; slot < this.size; slot++) {
      if (keptBytes[slot] === 0) continue;
      const start = this.entryStart(slot);
      const end = this.revisionsStart(slot) + keptBytes[slot]!;
      this.setSlot(size++, at, this.idAt(slot));
      at = at === start ? end : copyPart(bytes, start, end, bytes, at);
    }
    bytes.copyWithin(at, slotsStart, slotsStart + size * slotBytes);
    this.size = size;
    this.entriesBytes = at - entriesStart;
    if (size === 0) this.prefixBytes = 0;
    arena.resize(this, this.usedBytes);
  }

  private get slotsStart(): number {
    return this.start + this.prefixBytes + this.entriesBytes;
  }

  private entryStart(slot: number): number {
    return this.start + this.prefixBytes + this.view.getUint16(this.slotsStart + slot * slotBytes, true);
  }

  private setSlot(slot: number, entryStart: number, id: KeyId): void {
    const at = this.slotsStart + slot * slotBytes;
    this.view.setUint16(at, entryStart - this.start - this.prefixBytes, true);
    this.view.setInt32(at + 2, id, true);
  }

  private reserve(moreBytes: number, arena: Arena): void {
    assert(this.entriesBytes + moreBytes <= 0xffff, "the offset of an entry has 16 bits");
    if (this.usedBytes + moreBytes > this.capacity) arena.resize(this, this.usedBytes + moreBytes);
  }

  /** Moves everything from `from` on. `firstSlot` has the first entry that begins there or later. */
  private shift(from: number, firstSlot: number, distance: number): void {
    const { view } = this;
    const end = this.start + this.usedBytes;
    this.bytes.copyWithin(from + distance, from, end);
    this.entriesBytes += distance;
    for (let at = this.slotsStart + firstSlot * slotBytes; at < end + distance; at += slotBytes)
      view.setUint16(at, view.getUint16(at, true) + distance, true);
  }
}
