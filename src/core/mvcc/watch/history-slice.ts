/** Reads some revisions of the store, as events for watches. */

import type { Revision } from "../../../base/brand.js";
import { limits } from "../../../base/limits.js";
import type { BufferPool, MemoryShares } from "../../../memory/port.js";
import type { RevisionHistory, RevisionId, RevisionRecord } from "../contract.js";
import { storedKey } from "../key-value.js";
import type { MvccStore } from "../store.js";
import { EventBatch, type WatchedWrite } from "./event-batch.js";
import { LongBatch, writeOf } from "./long-events.js";
import type { WatchGroup } from "./watch.js";
import type { WatchIndex } from "./watch-index.js";

export interface WatchSource {
  readonly store: MvccStore;
  readonly history: RevisionHistory;
  /** False while a snapshot replaces the store. Nothing is read during that time. */
  readonly readable: boolean;
  /** Memory that the events of one revision may take. The largest of them are read again while they are sent (long-events.ts). */
  readonly eventBytesMax: number;
  readonly shares: Pick<MemoryShares, "fetchBytesMax">;
  readonly pool: BufferPool;
  /** The source as it is at a later time. */
  readonly later: () => WatchSource;
}

interface HistorySlice {
  /** The events of each group that watches a key which was written. */
  readonly batches: Iterable<readonly [WatchGroup, EventBatch | LongBatch]>;
  readonly to: Revision;
}

/** Reads a slice of whole revisions from `from` on, for the watches in `index`. It ends at `last` at the latest, and before a gap. */
export function readSlice(
  source: WatchSource,
  index: WatchIndex,
  from: Revision,
  last = Math.min(source.store.revision, source.store.gaps.lastBeforeGap(from)),
): HistorySlice {
  const { store, history, eventBytesMax } = source;
  const events = new SliceEvents(store);
  let to = last;
  let main = from;
  let records = 0;
  let bytes = 0;
  let keptBytesMax = eventBytesMax;
  let keptRecordsMax: number = limits.watchStepWritesMax;
  history.walk(from, (record) => {
    // The history already has a part of the transaction that is running.
    if (record.main > last) return false;
    const isFull =
      records >= limits.sliceKeysMax ||
      bytes + events.previousBytes >= limits.watchSliceBytes ||
      events.memoryBytes >= limits.sliceBytesMax;
    if (record.main !== main && (isFull || events.oversized.size > 0)) {
      to = record.main - 1;
      return false;
    }
    main = record.main;
    records++;
    // If no watch keeps events any more, the writes are only counted.
    if (events.oversizedWatches === index.size) return true;
    bytes += record.keyValue.length;
    events.add(record, index);
    if (events.memoryBytes <= keptBytesMax && records <= keptRecordsMax) return true;
    if (main > from) return false;
    if (records > keptRecordsMax) {
      events.dropBusiest(records);
      keptRecordsMax *= 2;
    }
    if (events.memoryBytes <= keptBytesMax) return true;
    events.dropLargest();
    // Many small groups may be left, and it would take long to look at them after each write.
    keptBytesMax = Math.max(keptBytesMax, 1.5 * events.memoryBytes);
    return true;
  });
  // The large revision begins the next slice.
  const isExceeded = events.memoryBytes > keptBytesMax || records > keptRecordsMax;
  if (isExceeded && main > from) return readSlice(source, index, from, main - 1);
  const long = [...events.oversized].map(
    (group) => [group, new LongBatch(source.later, group, { main: from, writes: records })] as const,
  );
  return { batches: [...events.batches(source.pool), ...long], to: long.length > 0 ? from : to };
}

/** Heap of an event, of the pair before it, and of its place in the list of one group. */
const writeBytes = 270;
const previousPairBytes = 160;
const matchBytes = 12;
const droppedBytesMin = 16 * 1024;

const noGroups: ReadonlySet<WatchGroup> = new Set();

/** The writes of a slice, by the groups that watch them. */
class SliceEvents {
  /** An estimate, for all lists. */
  memoryBytes = 0;
  previousBytes = 0;
  oversized = noGroups;
  /** Number of the watches in these groups. */
  oversizedWatches = 0;
  private readonly writes = new Map<WatchGroup, WatchedWrite[]>();
  /** The pairs before the writes, where a watch wants them. */
  private readonly previous = new Map<WatchedWrite, Uint8Array | undefined>();

  constructor(private readonly store: MvccStore) {}

  add(record: RevisionRecord, index: WatchIndex): void {
    const { writes, previous } = this;
    const key = storedKey(record.keyValue);
    let write: WatchedWrite | undefined;
    index.visit(key, (group) => {
      if (this.oversized.has(group)) return;
      if (write === undefined) {
        write = writeOf(record, key);
        this.memoryBytes += writeBytes + write.keyValue.length;
      }
      const others = writes.get(group);
      if (others === undefined) writes.set(group, [write]);
      else others.push(write);
      this.memoryBytes += matchBytes;
      if (group.previousWanted === 0 || previous.has(write)) return;
      // A small write may have replaced a large pair.
      const before = revisionBefore(this.store, write.key, write.main);
      const pair = before && this.store.log.read(before.main, before.sub);
      previous.set(write, pair);
      this.previousBytes += pair?.length ?? 0;
      this.memoryBytes += previousPairBytes + (pair?.length ?? 0);
    });
  }

  /** Gives up the groups that take at least half as much as the largest one, but no small one: each reads the whole revision again. */
  dropLargest(): void {
    const sizes = [...this.writes].map(([group, writes]) => ({ group, bytes: this.bytesOf(group, writes) }));
    const largestBytes = sizes.reduce((largest, { bytes }) => Math.max(largest, bytes), 0);
    const bytesMin = Math.max(largestBytes / 2, droppedBytesMin);
    this.drop(sizes.filter(({ bytes }) => bytes >= bytesMin).map(({ group }) => group));
  }

  /**
   * Gives up the groups that watch most of the `records` so far, because their events take too long for one step. Each watch then reads
   * the whole revision on its own, so a group keeps its shared events up to a step's worth for each of its watches.
   */
  dropBusiest(records: number): void {
    const isBusy = ([{ watches }, writes]: [WatchGroup, WatchedWrite[]]): boolean =>
      2 * writes.length > records && records > watches.length * limits.watchStepWritesMax;
    const busiest = [...this.writes].filter(isBusy).map(([group]) => group);
    if (busiest.length > 0) this.drop(busiest);
  }

  batches(pool: BufferPool): HistorySlice["batches"] {
    return [...this.writes].map(([group, writes]) => [
      group,
      new EventBatch(writes, this.previous, group.watches.length === 1 ? pool : undefined),
    ]);
  }

  private drop(dropped: readonly WatchGroup[]): void {
    this.oversized = new Set([...this.oversized, ...dropped]);
    for (const group of dropped) {
      this.writes.delete(group);
      this.oversizedWatches += group.watches.length;
    }
    const [kept, withPrevious] = [new Set<WatchedWrite>(), new Set<WatchedWrite>()];
    this.memoryBytes = 0;
    for (const [group, writes] of this.writes) {
      this.memoryBytes += writes.length * matchBytes;
      for (const write of writes) kept.add(write);
      if (group.previousWanted > 0) for (const write of writes) withPrevious.add(write);
    }
    for (const write of this.previous.keys()) if (!withPrevious.has(write)) this.previous.delete(write);
    for (const write of kept) this.memoryBytes += this.bytesOfWrite(write, withPrevious.has(write));
  }

  private bytesOf({ previousWanted }: WatchGroup, writes: readonly WatchedWrite[]): number {
    return writes.reduce((sum, write) => sum + this.bytesOfWrite(write, previousWanted > 0), 0);
  }

  private bytesOfWrite(write: WatchedWrite, withPrevious: boolean): number {
    const before = withPrevious ? previousPairBytes + (this.previous.get(write)?.length ?? 0) : 0;
    return writeBytes + write.keyValue.length + before;
  }
}

/** What a read at the revision before a write finds; undefined if that revision is compacted. */
export function revisionBefore(store: MvccStore, key: string, main: Revision): RevisionId | undefined {
  return main > store.compactedRevision ? store.index.get(key, main - 1) : undefined;
}
