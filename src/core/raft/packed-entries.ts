/**
 * Packed storage for the applied entries of the log. A member keeps thousands of them for followers that lag. As objects with data of their
 * own, they would take three times their size, and V8 would copy each of them twice: puts of 4 KB took a fifth more CPU
 * time.
 *
 * A page has limits.logPageBytes, or more for an entry that needs more. Their data fills it from the start. Four numbers for
 * each entry (see `Field`) fill it from the end, so the first entry's numbers come last. A page is a single buffer, which is reused after
 * the page was dropped. That is why reading an entry copies its data.
 *
 * A large entry stays in the memory in which it came, and the page refers to it: copying it here, and back for each reader, would take
 * longer than all other work on the log. The log is an owner of that memory (memory/buffer-pool.ts) and gives it back with the entry.
 *
 * Example, with pages that have room for two entries: the data "abc", "defg", "hi" make the pages "abcdefg" (data
 * ends 3 and 7) and "hi" (end 2). `dropFirst(1)` keeps the first page and counts from its second entry on.
 */

import { assert } from "../../base/assert.js";
import type { Index, Term } from "../../base/brand.js";
import { copyBytes, emptyBytes, isInLargerBlock } from "../../base/bytes.js";
import { limits } from "../../base/limits.js";
import type { BufferPool } from "../../memory/port.js";
import { staysInPlace } from "./entry-page.js";
import type { Entry, EntryType } from "./types.js";

interface Page {
  /** Position of the page's first entry, counted from the first entry that was ever added. */
  readonly first: number;
  /** Bytes of the data on all pages before this one. */
  readonly firstBytes: number;
  count: number;
  readonly bytes: Uint8Array;
  /** View of the same memory: the numbers of each entry, from the end of the page backwards. */
  readonly numbers: Float64Array;
  /** The data of large entries, by position on the page. */
  readonly large: Map<number, Uint8Array>;
}

/** The numbers of an entry. */
const Field = {
  term: 0,
  type: 1,
  /** Where its data ends on the page. */
  end: 2,
  /** Bytes of the data up to its end, with that of large entries. */
  total: 3,
} as const;
const numbersPerEntry = 4;
const entryNumbersBytes = numbersPerEntry * Float64Array.BYTES_PER_ELEMENT;

export class PackedEntries {
  private pages: Page[] = [];
  /** Positions, counted from the first entry that was ever added. */
  private start = 0;
  private end = 0;

  constructor(private readonly pool: BufferPool) {}

  get length(): number {
    return this.end - this.start;
  }

  /** The term of the entry at a position from 0 to `length` − 1. */
  termAt(position: number): Term {
    const at = this.start + position;
    const page = this.pageOf(at);
    return numberOf(page, at - page.first, Field.term);
  }

  /** Bytes of the data from position `from` (included) to `to` (excluded). */
  dataBytes(from: number, to: number): number {
    return from >= to ? 0 : this.bytesBefore(this.start + to) - this.bytesBefore(this.start + from);
  }

  /** The entry at a position. `index` is its index in the log. The data of a large entry is valid until the entry is dropped. */
  entryAt(position: number, index: Index): Entry {
    const at = this.start + position;
    const page = this.pageOf(at);
    const slot = at - page.first;
    const data = page.large.get(slot) ?? copyOf(page, slot);
    const type = numberOf(page, slot, Field.type) as EntryType;
    return { term: numberOf(page, slot, Field.term), index, type, data };
  }

  push(entry: Entry): void {
    const { term, type, data } = entry;
    const isLarge = staysInPlace(entry) && fillsMemory(data, this.pool);
    const copied = isLarge ? 0 : data.length;
    let page = this.pages.at(-1);
    if (page === undefined || freeBytes(page) < copied + entryNumbersBytes) {
      const firstBytes = page === undefined ? 0 : this.bytesBefore(this.end);
      const bytes = this.pool.take(Math.max(copied + entryNumbersBytes, limits.logPageBytes));
      const numbers = new Float64Array(bytes.buffer);
      page = { first: this.end, firstBytes, count: 0, bytes, numbers, large: new Map() };
      this.pages.push(page);
    }
    const slot = page.count;
    const used = numberOf(page, slot - 1, Field.end);
    if (isLarge) page.large.set(slot, data);
    else page.bytes.set(data, used);
    const { numbers } = page;
    const at = numbersAt(page, slot);
    numbers[at + Field.term] = term;
    numbers[at + Field.type] = type;
    numbers[at + Field.end] = used + copied;
    numbers[at + Field.total] = numberOf(page, slot - 1, Field.total) + data.length;
    page.count++;
    this.end++;
  }

  /** Removes the `count` oldest entries. */
  dropFirst(count: number): void {
    assert(count <= this.length, "no more entries are dropped than exist");
    this.start += count;
    let gone = 0;
    for (const page of this.pages) {
      dropLarge(page, this.start - page.first, this.pool);
      if (page.first + page.count > this.start) break;
      this.pool.giveBack(page.bytes);
      gone++;
    }
    this.pages.splice(0, gone);
  }

  private pageOf(at: number): Page {
    return this.pages.findLast(({ first }) => first <= at)!;
  }

  private bytesBefore(at: number): number {
    const page = this.pageOf(at);
    return page.firstBytes + numberOf(page, at - page.first - 1, Field.total);
  }
}

/** Memory that is not reused is kept only for an entry that fills most of it. */
function fillsMemory(data: Uint8Array, pool: BufferPool): boolean {
  return pool.owns(data) || !isInLargerBlock(data);
}

/** Gives back the memory of the large entries before position `end`. */
function dropLarge({ large }: Page, end: number, pool: BufferPool): void {
  for (const [slot, data] of large) {
    if (slot >= end) return;
    large.delete(slot);
    pool.giveBack(data);
  }
}

function copyOf(page: Page, slot: number): Uint8Array {
  const from = numberOf(page, slot - 1, Field.end);
  const end = numberOf(page, slot, Field.end);
  return from === end ? emptyBytes : copyBytes(page.bytes.subarray(from, end));
}

/** Position in `numbers` of an entry's numbers. */
function numbersAt({ numbers }: Page, slot: number): number {
  return numbers.length - (slot + 1) * numbersPerEntry;
}

/** A number of the entry in `slot`; 0 for slot −1, before the first entry. */
function numberOf(page: Page, slot: number, field: (typeof Field)[keyof typeof Field]): number {
  return slot < 0 ? 0 : page.numbers[numbersAt(page, slot) + field]!;
}

function freeBytes(page: Page): number {
  return page.bytes.length - numberOf(page, page.count - 1, Field.end) - page.count * entryNumbersBytes;
}
