/**
 * Sorts state records into the order of etcd's file. Users and roles may fill most of the heap, so their bytes wait outside of it, packed
 * into pages. Beyond shares.snapshotRecordBytesMax only the name of a long one waits, and its record is read again.
 */

import { noteAllocation } from "../../base/allocations.js";
import type { Steps } from "../../base/async/steps.js";
import { emptyBytes } from "../../base/bytes.js";
import { StepSort } from "../../base/collections/step-sort.js";
import { limits } from "../../base/limits.js";
import type { BucketName } from "./etcd-schema.js";
import type { BucketPair } from "./save-state.js";

interface SortedPair extends BucketPair {
  /** If it is given, `value` is empty: read this record for it. */
  readonly recordKey: string | undefined;
}

interface Item {
  readonly bucket: BucketName;
  readonly recordKey: string | undefined;
  readonly page: Buffer;
  readonly valueStart: number;
  readonly valueEnd: number;
  readonly keyStart: number;
  readonly keyEnd: number;
}

/** The heap of an item, and its place in a run and in the merged run. */
const itemBytes = 96;
const pageBytes = 64 * 1024;
/** A user or role with no more than this beside its name always waits in memory: reading it again would save nothing. */
const shortBodyBytes = 256;

export class WaitingPairs {
  /** The memory of all pairs. */
  bytes = 0;
  private items: Item[] = [];
  private page = Buffer.alloc(0);
  private usedBytes = 0;

  constructor(private roomBytes: number) {}

  /** `recordKey`: of the state record that has the same bytes as the value. */
  add({ bucket, key, value: whole }: BucketPair, recordKey?: string): void {
    const bodyBytes = recordKey === undefined ? 0 : whole.length - key.length;
    const isKept = bodyBytes <= Math.max(this.roomBytes, shortBodyBytes);
    if (isKept) this.roomBytes -= bodyBytes;
    const value = isKept ? whole : emptyBytes;
    // The record of a user or role contains its name.
    const found = Buffer.from(value.buffer, value.byteOffset, value.length).indexOf(key);
    const keyAt = found < 0 ? value.length : found;
    const sizeBytes = Math.max(value.length, keyAt + key.length);
    const start = this.reserve(sizeBytes);
    const { page } = this;
    page.set(value, start);
    page.set(key, start + keyAt);
    this.bytes += itemBytes + sizeBytes;
    this.items.push({
      bucket,
      recordKey: isKept ? undefined : recordKey,
      page,
      valueStart: start,
      valueEnd: start + value.length,
      keyStart: start + keyAt,
      keyEnd: start + keyAt + key.length,
    });
  }

  /** Call it after the last `add`. */
  *sort(): Steps<void> {
    const sort = new StepSort({ compare: byKey, itemsMax: Number.POSITIVE_INFINITY });
    while (this.items.length > 0) {
      yield* sort.add(this.items.splice(-limits.sliceKeysMax));
      yield;
    }
    this.items = (yield* sort.finish()).toReversed();
  }

  /** Yields the sorted pairs, and forgets each one. */
  *take(): Generator<SortedPair> {
    for (let item = this.items.pop(); item !== undefined; item = this.items.pop()) {
      const { bucket, recordKey, page } = item;
      const key = page.subarray(item.keyStart, item.keyEnd);
      yield { bucket, recordKey, key, value: page.subarray(item.valueStart, item.valueEnd) };
    }
    this.page = Buffer.alloc(0);
  }

  /** Returns where so many bytes begin in `page`. A long pair gets a page of its size. */
  private reserve(sizeBytes: number): number {
    if (this.usedBytes + sizeBytes > this.page.length) {
      const nextBytes = 8 * sizeBytes > pageBytes ? sizeBytes : pageBytes;
      noteAllocation(nextBytes);
      this.page = Buffer.allocUnsafeSlow(nextBytes);
      this.usedBytes = 0;
    }
    this.usedBytes += sizeBytes;
    return this.usedBytes - sizeBytes;
  }
}

function byKey(a: Item, b: Item): number {
  return a.page.compare(b.page, b.keyStart, b.keyEnd, a.keyStart, a.keyEnd);
}
