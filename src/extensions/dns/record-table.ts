/** The records in memory, sorted by key. */
import type { LeaseId } from "../../base/brand.js";
import type { ServiceRecord } from "./service-record.js";

export interface StoredRecord {
  /** Can be written as a name (`nameOfKey`). */
  readonly key: string;
  readonly lease: LeaseId;
  readonly record: ServiceRecord;
}

/** A key whose value is no record. */
interface BadRecord {
  readonly key: string;
  readonly problem: string;
}

export type Entry = StoredRecord | BadRecord;

/** Entries in a block after it was split; it has at most twice as many. Moving that many takes about a microsecond. */
const blockEntries = 512;

/**
 * The fixed memory of an entry in V8's heap: 48 bytes for itself, 104 for its record, 24 for its lease, and about 20 for its slot in a partly used
 * block.
 */
const entryBytes = 196;

/** Estimates the memory of an entry. A member refuses keys by this count, so one that is too low lets the container overflow. */
function bytesOf(entry: Entry | undefined): number {
  if (entry === undefined) return 0;
  const { host = "", text = "", group = "" } = "record" in entry ? entry.record : { text: entry.problem };
  return entryBytes + stringBytes(entry.key) + stringBytes(host) + stringBytes(text) + stringBytes(group);
}

/** A string has a header of 16 bytes, and is padded to words of 8. One character beyond Latin-1 makes each take two bytes. */
function stringBytes(text: string): number {
  if (text === "") return 0;
  const characterBytes = /[\u0100-\uffff]/.test(text) ? 2 : 1;
  return 16 + 8 * Math.ceil((characterBytes * text.length) / 8);
}

/** Sorted blocks of sorted entries, so that a change moves the entries of one block only. No block is empty. */
export class RecordTable {
  private readonly blocks: Entry[][] = [];
  /** The estimated memory of all entries. */
  bytes = 0;

  get(key: string): Entry | undefined {
    const block = this.blocks[this.blockOf(key)];
    const entry = block?.[positionIn(block, key)];
    return entry?.key === key ? entry : undefined;
  }

  set(entry: Entry): void {
    const index = this.blockOf(entry.key);
    const block = this.blocks[index];
    this.bytes += bytesOf(entry);
    if (block === undefined) {
      this.blocks.push([entry]);
      return;
    }
    const at = positionIn(block, entry.key);
    const [replaced] = block.splice(at, block[at]?.key === entry.key ? 1 : 0, entry);
    this.bytes -= bytesOf(replaced);
    if (block.length > 2 * blockEntries) this.blocks.splice(index + 1, 0, block.splice(blockEntries));
  }

  delete(key: string): void {
    const index = this.blockOf(key);
    const block = this.blocks[index] ?? [];
    const at = positionIn(block, key);
    if (block[at]?.key !== key) return;
    this.bytes -= bytesOf(block.splice(at, 1)[0]);
    if (block.length === 0) this.blocks.splice(index, 1);
  }

  /** The entries whose keys begin with `prefix`, in key order. The table must not change meanwhile. */
  *below(prefix: string): Generator<Entry> {
    for (let index = this.blockOf(prefix); index < this.blocks.length; index++) {
      const block = this.blocks[index]!;
      for (let at = positionIn(block, prefix); at < block.length; at++) {
        if (!block[at]!.key.startsWith(prefix)) return;
        yield block[at]!;
      }
    }
  }

  /** The first block whose last key is not smaller than `key`, or else the last block. */
  private blockOf(key: string): number {
    const { blocks } = this;
    return firstNotBelow(key, blocks.length - 1, (index) => blocks[index]!.at(-1)!.key);
  }
}

function positionIn(block: readonly Entry[], key: string): number {
  return firstNotBelow(key, block.length, (at) => block[at]!.key);
}

/** Binary search among `count` ascending keys. Returns `count` if all are smaller than `key`. */
function firstNotBelow(key: string, count: number, keyAt: (at: number) => string): number {
  let [low, high] = [0, count];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (keyAt(middle) < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
