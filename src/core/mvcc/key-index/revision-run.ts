/**
 * Stored revisions in one buffer, to be sorted by key. As strings and objects they would outlive V8's young generation, and each
 * comparison would read the long beginnings that keys have in common.
 *
 * It is a stable radix sort from the first byte on. Example: k1, k2, k12 and k all begin with "k", which is skipped. After it they have
 * 1, 2, 1 and nothing. So k is first, then k1 and k12, then k2. The part of k1 and k12 is then sorted by what follows "k1".
 */

import type { Steps } from "../../../base/async/steps.js";
import type { LeaseId, Revision } from "../../../base/brand.js";
import { allocateBytes, bytesToLatin1 } from "../../../base/bytes.js";
import { limits } from "../../../base/limits.js";
import type { KeyValueHead } from "../key-value.js";
import { copyPart } from "./key-bytes.js";
import type { SizedRevision } from "./key-revisions.js";

/** Offsets in a record. */
const field = {
  main: 0,
  create: 8,
  version: 16,
  lease: 24,
  sub: 32,
  size: 36,
  keyLength: 40,
  key: 44,
} as const;
/** A digit is a byte + 1, or 0 for the end of the key, which sorts first. */
const digitCount = 257;
const digitBits = 9;
/** Each look at a key misses the CPU cache, so it takes several digits along. */
const wordDigits = 3;
/** Fewer keys are sorted by insertion, which is faster than a pass over all digits. */
const radixKeysMin = 16;
/** A small store needs no more. */
const firstBytes = 16 * 1024;

/** The records from `start` to before `end` in the sorted order. Their keys agree in the first `depth` bytes. */
interface Part {
  readonly start: number;
  readonly end: number;
  readonly depth: number;
  /** How many of the next digits their words hold. */
  readonly known: number;
}

/** A record is named by its offset. */
export class RevisionRun {
  private bytes = new Uint8Array(allocateBytes(firstBytes).buffer);
  private view = new DataView(this.bytes.buffer);
  private usedBytes = 0;
  private count = 0;
  private order = new Int32Array(0);
  /** The next digits of each record in `order`; the first is in the lowest bits. */
  private words = new Int32Array(0);
  /** Pairs of record and word, while a part is distributed. */
  private unsorted = new Int32Array(0);
  private readonly positions = new Int32Array(digitCount);

  fits(keyLength: number): boolean {
    return this.usedBytes + field.key + keyLength <= limits.restoreRunBytes;
  }

  /** The key of `head` lies in `source` from `keyStart` on. */
  add(main: Revision, sub: number, head: KeyValueHead, source: Uint8Array, keyStart: number): void {
    const record = this.usedBytes;
    this.usedBytes += field.key + head.keyLength;
    if (this.usedBytes > this.bytes.length) this.grow();
    const { view } = this;
    view.setFloat64(record + field.main, main, true);
    view.setFloat64(record + field.create, head.createRevision, true);
    view.setFloat64(record + field.version, head.version, true);
    if (head.lease === 0n) view.setFloat64(record + field.lease, 0);
    else view.setBigInt64(record + field.lease, head.lease);
    view.setUint32(record + field.sub, sub, true);
    view.setUint32(record + field.size, head.sizeBytes, true);
    view.setInt32(record + field.keyLength, head.keyLength, true);
    copyPart(source, keyStart, keyStart + head.keyLength, this.bytes, record + field.key);
    this.count++;
  }

  keyOf(record: number): string {
    return bytesToLatin1(this.bytes, record + field.key, record + field.key + this.keyLength(record));
  }

  revisionOf(record: number): SizedRevision {
    const { view } = this;
    return {
      main: view.getFloat64(record + field.main, true),
      sub: view.getUint32(record + field.sub, true),
      create: view.getFloat64(record + field.create, true),
      version: view.getFloat64(record + field.version, true),
      sizeBytes: view.getUint32(record + field.size, true),
    };
  }

  /** Most keys have none, and to make a bigint is slow. */
  leaseOf(record: number): LeaseId {
    const at = record + field.lease;
    return (this.view.getInt32(at) | this.view.getInt32(at + 4)) === 0 ? 0n : this.view.getBigInt64(at);
  }

  /** Empties the run. Returns its records in order of keys and, for one key, of revisions. They are valid until the next `add`. */
  *takeSorted(): Steps<Int32Array> {
    const { count } = this;
    if (count > this.order.length) {
      // Capacity for a full run, so that this leaves no garbage.
      const countMax = Math.floor(this.bytes.length / field.key);
      this.order = new Int32Array(countMax);
      this.words = new Int32Array(countMax);
      this.unsorted = new Int32Array(2 * countMax);
    }
    for (let at = 0, record = 0; at < count; record += field.key + this.keyLength(record))
      this.order[at++] = record;
    // A list instead of recursion, because keys may agree in a million bytes.
    const parts: Part[] = [{ start: 0, end: count, depth: 0, known: 0 }];
    for (let part = parts.pop(); part !== undefined && count > 0; part = parts.pop()) {
      const { start, end } = part;
      if (end - start < radixKeysMin) this.sortByInsertion(start, end, this.commonDepth(part));
      else this.distribute(part.known > 0 ? part : this.readWords(part), parts);
      if (end - start > limits.sliceKeysMax) yield;
    }
    this.usedBytes = 0;
    this.count = 0;
    return this.order.subarray(0, count);
  }

  /** Grows in one step, which leaves no garbage: the system gives a page only when it is written. */
  private grow(): void {
    const before = this.bytes;
    this.bytes = new Uint8Array(allocateBytes(Math.max(this.usedBytes, limits.restoreRunBytes)).buffer);
    this.bytes.set(before);
    this.view = new DataView(this.bytes.buffer);
  }

  private keyLength(record: number): number {
    return this.view.getInt32(record + field.keyLength, true);
  }

  private digit(record: number, depth: number): number {
    return depth < this.keyLength(record) ? this.bytes[record + field.key + depth]! + 1 : 0;
  }

  /** Returns the first depth from `from` on at which two keys differ or one ends; at most `depthMax`. */
  private mismatch(a: number, b: number, from: number, depthMax: number): number {
    const { bytes } = this;
    const limit = Math.min(depthMax, this.keyLength(b));
    let depth = from;
    while (depth < limit && bytes[a + field.key + depth] === bytes[b + field.key + depth]) depth++;
    return depth;
  }

  private commonDepth({ start, end, depth }: Part): number {
    const first = this.order[start]!;
    let common = this.keyLength(first);
    for (let at = end - 1; at > start && common > depth; at--)
      common = this.mismatch(first, this.order[at]!, depth, common);
    return common;
  }

  private sortByInsertion(start: number, end: number, from: number): void {
    const { order } = this;
    for (let next = start + 1; next < end; next++) {
      const record = order[next]!;
      let at = next;
      for (; at > start; at--) {
        const before = order[at - 1]!;
        const depth = this.mismatch(record, before, from, this.keyLength(record));
        if (this.digit(before, depth) <= this.digit(record, depth)) break;
        order[at] = before;
      }
      order[at] = record;
    }
  }

  private readWords(part: Part): Part {
    const { order, words } = this;
    const { start, end } = part;
    const depth = this.commonDepth(part);
    for (let at = start; at < end; at++) {
      let word = 0;
      for (let next = wordDigits - 1; next >= 0; next--)
        word = (word << digitBits) | this.digit(order[at]!, depth + next);
      words[at] = word;
    }
    return { start, end, depth, known: wordDigits };
  }

  /** Sorts by the next digit, and adds the parts that agree in it. */
  private distribute({ start, end, depth, known }: Part, parts: Part[]): void {
    const { order, words, unsorted, positions } = this;
    const mask = (1 << digitBits) - 1;
    positions.fill(0);
    for (let at = start; at < end; at++) {
      unsorted[2 * at] = order[at]!;
      unsorted[2 * at + 1] = words[at]!;
      positions[words[at]! & mask]!++;
    }
    for (let digit = 0, from = start; from < end; digit++) {
      const count = positions[digit]!;
      if (count > 1 && digit > 0)
        parts.push({ start: from, end: from + count, depth: depth + 1, known: known - 1 });
      positions[digit] = from;
      from += count;
    }
    for (let at = start; at < end; at++) {
      const word = unsorted[2 * at + 1]!;
      const to = positions[word & mask]!++;
      order[to] = unsorted[2 * at]!;
      words[to] = word >>> digitBits;
    }
  }
}
