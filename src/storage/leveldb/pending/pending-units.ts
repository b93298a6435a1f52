/**
 * Revisions and state changes that are not in LevelDB yet, in batches. What a turn of the member applied ends with `seal` and joins the
 * newest batch, so that a flush writes all of it or nothing.
 */

import { assert } from "../../../base/assert.js";
import type { Revision } from "../../../base/brand.js";
import { emptyBytes } from "../../../base/bytes.js";
import { limits } from "../../../base/limits.js";
import type { KeyId, KeySource, RevisionId, RevisionRecord } from "../../../core/mvcc/contract.js";
import { tombstoneBytes } from "../../../core/mvcc/key-value.js";
import type { AppliedPosition } from "../../../core/ports/revision-store.js";
import type { BufferPool, MemoryPort } from "../../../memory/port.js";
import { blockHeaderBytes, directoryEntryBytes } from "../blocks/block-codec.js";
import { DeferredPut, DeferredTombstones } from "./deferred-values.js";
import { RevisionColumns, type ValueMemory } from "./revision-columns.js";

/** Key → new value as a latin1 string; undefined if it was removed. */
export type StateChanges = ReadonlyMap<string, string | undefined>;

export class PendingBatch {
  /** The last log entry whose effects are in the batch. */
  applied: AppliedPosition = { index: 0, term: 0 };
  recordCount = 0;
  /** Bytes of the records in blocks, without the block headers. */
  recordBytes = 0;
  /** Bytes of records and state changes. */
  bytes = 0;
  /** The part of `recordBytes` for the tombstones of deleted keys. */
  deletedBytes = 0;
  hasDeferredPuts = false;
  readonly state = new Map<string, string | undefined>();

  /** Moves everything from `next` to the end of this batch. */
  take(next: PendingBatch): void {
    this.recordCount += next.recordCount;
    this.recordBytes += next.recordBytes;
    this.bytes += next.bytes;
    this.deletedBytes += next.deletedBytes;
    this.hasDeferredPuts ||= next.hasDeferredPuts;
    for (const [key, value] of next.state) this.state.set(key, value);
    next.recordCount = 0;
    next.recordBytes = 0;
    next.bytes = 0;
    next.deletedBytes = 0;
    next.hasDeferredPuts = false;
    next.state.clear();
  }
}

export class PendingUnits {
  readonly revisions = new RevisionColumns();
  /** The memory of the revisions' values. */
  private readonly pages: ValuePages;
  /** What was added since the last `seal`. */
  private open = new PendingBatch();
  /** The sealed batches, oldest first, without the one that is being written. */
  private readonly sealed: PendingBatch[] = [];
  private totalBytes = 0;
  private deletedBytes = 0;

  /** `readAny` reads a revision, pending or durable. */
  constructor(
    private readonly memory: MemoryPort,
    private readonly readAny: (revision: RevisionId) => Uint8Array,
  ) {
    this.pages = new ValuePages(memory.pool);
  }

  get bytes(): number {
    return this.totalBytes;
  }

  /**
   * See `RevisionStore.flushBytes`. LevelDB writes state and heads into its log, and then into a table. Tombstones go to a file once, and
   * have no heads. Less than a block of them may go to LevelDB instead.
   */
  get flushBytes(): number {
    return 2 * this.totalBytes - this.deletedBytes;
  }

  /** Number of batches that wait to be written. */
  get batchCount(): number {
    return this.sealed.length;
  }

  /** See `RevisionLog.allocate`. */
  allocate(sizeBytes: number): Uint8Array {
    return this.pages.allocate(sizeBytes);
  }

  append(main: Revision, sub: number, tombstone: boolean, keyValue: Uint8Array, origin?: RevisionId): void {
    const { pages, revisions } = this;
    if (origin !== undefined && this.totalBytes > this.memory.shares.pendingRevisionBytesMax) {
      pages.interrupt();
      revisions.append(
        main,
        sub,
        tombstone,
        new DeferredPut(keyValue, origin, this.readAny),
        0,
        keyValue.length,
      );
      this.open.hasDeferredPuts = true;
    } else {
      pages.add(keyValue);
      revisions.append(main, sub, tombstone, pages.memory, pages.start, pages.start + keyValue.length);
    }
    this.addRecord(keyValue.length);
  }

  appendTombstone(main: Revision, sub: number, id: KeyId, keys: KeySource): void {
    const { revisions } = this;
    this.pages.interrupt();
    const last = revisions.lastMemory;
    const tombstones =
      last instanceof DeferredTombstones && last.keys === keys ? last : new DeferredTombstones(keys);
    const valueBytes = tombstoneBytes(keys.keyLength(id));
    revisions.append(main, sub, true, tombstones, id, id + valueBytes);
    const bytes = this.addRecord(valueBytes);
    this.open.deletedBytes += bytes;
    this.deletedBytes += bytes;
  }

  /**
   * `value` is a latin1 string, because a small part of a shared buffer would keep the whole buffer in memory until
   * the flush.
   */
  setState(key: string, value: string | undefined): void {
    this.open.state.set(key, value);
    this.addOpenBytes(key.length + (value?.length ?? 0));
  }

  /** See `RevisionStore.seal`. A batch has at most shares.storeBatchBytesMax, or what was sealed at once. */
  seal(applied: AppliedPosition): void {
    const { open, sealed } = this;
    const newest = sealed.at(-1);
    assert(applied.index >= (newest?.applied.index ?? 0), "batches are sealed in the order of the log");
    if (newest !== undefined && newest.bytes + open.bytes <= this.memory.shares.storeBatchBytesMax) {
      newest.take(open);
      newest.applied = applied;
      return;
    }
    open.applied = applied;
    sealed.push(open);
    this.open = new PendingBatch();
  }

  /** A copy of the value of a pending revision. */
  read(main: Revision, sub: number): Uint8Array | undefined {
    const position = this.hasAllFrom(main) ? this.revisions.find(main, sub) : -1;
    return position < 0 ? undefined : this.revisions.valueAt(position);
  }

  has(main: Revision, sub: number): boolean {
    return this.hasAllFrom(main) && this.revisions.find(main, sub) >= 0;
  }

  /** True if no revision from `fromMain` on is durable. */
  hasAllFrom(fromMain: Revision): boolean {
    return this.revisions.length > 0 && this.revisions.mainAt(0) <= fromMain;
  }

  /** Visits the pending revisions from `fromMain` on, until `visit` returns false. */
  walk(fromMain: Revision, visit: (record: RevisionRecord) => boolean, fromSub = 0): void {
    const { revisions } = this;
    for (let at = revisions.firstFrom(fromMain, fromSub); at < revisions.length; at++)
      if (!visit(revisions.recordAt(at))) return;
  }

  /** The oldest batch, with the first `recordCount` revisions. They stay until `release`. */
  nextBatch(): PendingBatch {
    const batch = this.sealed.shift();
    assert(batch !== undefined, "a batch waits to be written");
    return batch;
  }

  /** Removes the revisions of a batch once it is durable. */
  release({ recordCount, bytes, deletedBytes }: PendingBatch): void {
    for (const memory of this.revisions.dropFirst(recordCount)) this.pages.release(memory);
    this.totalBytes -= bytes;
    this.deletedBytes -= deletedBytes;
    assert(this.totalBytes >= 0, "no more bytes become durable than were pending");
  }

  /** Returns what the record takes in a block. */
  private addRecord(valueBytes: number): number {
    const bytes = directoryEntryBytes + valueBytes;
    this.open.recordCount++;
    this.open.recordBytes += bytes;
    this.addOpenBytes(bytes);
    return bytes;
  }

  private addOpenBytes(bytes: number): void {
    this.open.bytes += bytes;
    this.totalBytes += bytes;
  }
}

/**
 * Memory for values that wait for their flush. If each value had its own buffer until then, V8 would mark the whole heap every ten
 * thousand puts.
 *
 * Values lie on pages, one after the other. One that will make a block alone gets its own buffer, with room for the rest of the block.
 */
class ValuePages {
  /** The page that takes the next small values. */
  private page = noMemory;
  private used = 0;
  /** The last result of `allocate`, until its value is added. */
  private allocated: Uint8Array | undefined;
  /** Where the last value lies. */
  memory = noMemory;
  start = 0;

  constructor(private readonly pool: BufferPool) {}

  /** Returns memory for the next value. `add` then leaves it there. */
  allocate(sizeBytes: number): Uint8Array {
    this.place(sizeBytes);
    this.allocated = this.memory.bytes.subarray(this.start, this.start + sizeBytes);
    return this.allocated;
  }

  /** Adds a value, which then lies in `memory` from `start` on. */
  add(value: Uint8Array): void {
    if (value !== this.allocated) {
      this.place(value.length);
      this.memory.bytes.set(value, this.start);
    }
    this.allocated = undefined;
  }

  /** Call when the next value lies elsewhere. */
  interrupt(): void {
    this.memory = noMemory;
  }

  /** Call when no value in `memory` is needed any more. */
  release(memory: ValueMemory): void {
    if (memory === this.page) this.page = noMemory;
    this.pool.giveBack(memory.bytes);
  }

  private place(sizeBytes: number): void {
    const loneBytes = loneValueStart + sizeBytes;
    if (loneBytes >= limits.blockInFileBytesMin) {
      this.memory = { bytes: this.pool.take(loneBytes), hasBlockRoom: true };
      this.start = loneValueStart;
      return;
    }
    if (this.page === noMemory || this.used + sizeBytes > limits.pendingPageBytes) {
      this.page = { bytes: this.pool.take(limits.pendingPageBytes), hasBlockRoom: false };
      this.used = 0;
    } else if (this.memory !== this.page) {
      // The columns refer to the page once before the large value, and once after it.
      this.pool.share(this.page.bytes);
    }
    this.memory = this.page;
    this.start = this.used;
    this.used += sizeBytes;
  }
}

const noMemory: ValueMemory = { bytes: emptyBytes, hasBlockRoom: false };
/** Where the value of a block with a single one begins. */
const loneValueStart = blockHeaderBytes + directoryEntryBytes;
