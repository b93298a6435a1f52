/**
 * The log in memory: the entries since its last compaction, the newest snapshot of the store, and the hard state that was found at start.
 *
 * Each entry is handed out once to be written, and counts as durable when that write is confirmed. Example: entries 6 to 9 follow a
 * compacted at 5, `durableIndex` is 6 and `handedOutIndex` is 8. So 7 and 8 are being written, and 9 is handed out next. When a new leader
 * replaces the entries from 7 on, `handedOutIndex` goes back to 6. When it replaces those from 6 on, both go back to 5.
 *
 * The owner fills it at start (snapshot, hard state, entries). Later it calls only `createSnapshot` and `compact`, to shorten the log.
 */
import { assert } from "../../base/assert.js";
import type { Index, Term } from "../../base/brand.js";
import { emptyBytes } from "../../base/bytes.js";
import { limits } from "../../base/limits.js";
import type { BufferPool } from "../../memory/port.js";
import { entrySizeBytes } from "./codec.js";
import { pageEnd, staysInPlace } from "./entry-page.js";
import { PackedEntries } from "./packed-entries.js";
import {
  type ConfState,
  type Entry,
  emptyConfState,
  type HardState,
  type Snapshot,
  type SnapshotMetadata,
} from "./types.js";

const noSnapshot: Snapshot = { data: emptyBytes, metadata: { confState: emptyConfState, index: 0, term: 0 } };

export class MemoryLog {
  private hardState: HardState = { term: 0, vote: 0n, commit: 0 };
  private newestSnapshot: Snapshot = noSnapshot;
  /** A received snapshot, until it is installed. The entries follow it already. */
  installing: Snapshot | undefined;
  private isInstallHandedOut = false;
  /** Entry `index` has position `index - compactedIndex - 1`. Positions count through `packed`, then through `list`. */
  private readonly packed: PackedEntries;
  private list: Entry[] = [];
  /** Index and term of the last entry that was removed from the start of the log. */
  private compactedIndex: Index = 0;
  private compactedTerm: Term = 0;
  /** Only this class writes it. */
  durableIndex: Index = 0;
  private handedOutIndex: Index = 0;
  /** Memory of the entries above `durableIndex`. Only this class writes it. */
  unsyncedBytes = 0;

  constructor(private readonly pool: BufferPool) {
    this.packed = new PackedEntries(pool);
  }

  /** The state from which a member continues after a start. */
  initialState(): { readonly hardState: HardState; readonly confState: ConfState } {
    return { hardState: this.hardState, confState: this.newestSnapshot.metadata.confState };
  }

  setHardState(hardState: HardState): void {
    this.hardState = hardState;
  }

  /** Index of the first entry; lastIndex + 1 when the log is empty. */
  firstIndex(): Index {
    return this.compactedIndex + 1;
  }

  /** Index of the last packed entry, or where the log was compacted. */
  private get packedIndex(): Index {
    return this.compactedIndex + this.packed.length;
  }

  lastIndex(): Index {
    return this.packedIndex + this.list.length;
  }

  /** The term at `index`, from firstIndex − 1 to lastIndex; undefined outside. */
  term(index: Index): Term | undefined {
    if (index === this.compactedIndex) return this.compactedTerm;
    const position = index - this.packedIndex - 1;
    if (position >= 0) return this.list[position]?.term;
    return index < this.compactedIndex ? undefined : this.packed.termAt(index - this.compactedIndex - 1);
  }

  /** The entry at `index`, from firstIndex to lastIndex. */
  entry(index: Index): Entry {
    assert(index > this.compactedIndex && index <= this.lastIndex(), "the requested entry is in the log");
    const position = index - this.packedIndex - 1;
    return position < 0 ? this.packed.entryAt(index - this.compactedIndex - 1, index) : this.list[position]!;
  }

  /** Bytes of the data of the entries above `after`, up to `last`. Entries that were compacted count as 0. */
  dataBytes(after: Index, last: Index): number {
    assert(last <= this.lastIndex(), "the entries to measure are in the log");
    const { packed, list, compactedIndex } = this;
    const from = Math.max(after - compactedIndex, 0);
    let bytes = packed.dataBytes(from, Math.min(last - compactedIndex, packed.length));
    for (let at = Math.max(from - packed.length, 0); at < last - this.packedIndex; at++)
      bytes += list[at]!.data.length;
    return bytes;
  }

  /** A new list of the entries from `low` to `high` − 1, up to `bytesMax` bytes but at least one entry. */
  entries(low: Index, high: Index, bytesMax: number): Entry[] {
    assert(
      low > this.compactedIndex && low <= high && high <= this.lastIndex() + 1,
      "the requested entries are in the log",
    );
    const start = low - this.packedIndex - 1;
    if (start >= 0)
      return this.list.slice(start, pageEnd(this.list, start, high - this.packedIndex - 1, bytesMax));
    const page: Entry[] = [];
    let bytes = 0;
    for (let index = low; index < high; index++) {
      const entry = this.entry(index);
      bytes += entrySizeBytes(entry);
      if (bytes > bytesMax && page.length > 0) break;
      page.push(entry);
    }
    return page;
  }

  /** Adds consecutive entries, from position `start` of `added` on. Existing entries from the first new index on are removed. */
  add(added: readonly Entry[], start = 0): void {
    const kept = added[start]!.index - 1;
    assert(kept >= this.packedIndex && kept <= this.lastIndex(), "new entries follow one that is in the log");
    this.unsyncedBytes -= this.memoryBytes(Math.max(kept, this.durableIndex), this.lastIndex());
    this.list.length = kept - this.packedIndex;
    this.durableIndex = Math.min(this.durableIndex, kept);
    this.handedOutIndex = Math.min(this.handedOutIndex, kept);
    for (let at = start; at < added.length; at++) {
      const entry = added[at]!;
      this.list.push(entry);
      this.unsyncedBytes += entry.data.length + limits.unsyncedEntryOverheadBytes;
      // `compact` gives the memory back.
      if (staysInPlace(entry)) this.pool.share(entry.data);
    }
  }

  /** Adds entries that are already on disk. */
  append(entries: readonly Entry[]): void {
    const last = entries.at(-1);
    if (last === undefined) return;
    this.add(entries);
    this.noteDurable(last.index, last.term);
  }

  get hasNextEntries(): boolean {
    return this.lastIndex() > this.handedOutIndex;
  }

  /** Entries that were not handed out for writing yet. */
  nextEntries(): Entry[] {
    return this.list.slice(this.handedOutIndex - this.packedIndex);
  }

  /** The snapshot that is to be installed, if it was not handed out yet. */
  nextSnapshot(): Snapshot | undefined {
    return this.isInstallHandedOut ? undefined : this.installing;
  }

  /** Marks all entries and the snapshot as handed out. */
  noteHandedOut(): void {
    assert(this.packedIndex <= this.durableIndex, "only durable entries are packed");
    assert(this.durableIndex <= this.handedOutIndex, "an entry is handed out before it is durable");
    this.handedOutIndex = this.lastIndex();
    this.isInstallHandedOut = this.installing !== undefined;
  }

  /** The entries up to `index` are durable. No effect if the entry there was replaced meanwhile, and has another term. */
  noteDurable(index: Index, term: Term): void {
    if (index <= this.durableIndex || this.term(index) !== term) return;
    this.unsyncedBytes -= this.memoryBytes(this.durableIndex, index);
    assert(this.unsyncedBytes >= 0, "no more entries become durable than were added");
    this.durableIndex = index;
    this.handedOutIndex = Math.max(this.handedOutIndex, index);
  }

  /** The `dataBytes`, plus the objects of entries that are not packed. */
  memoryBytes(after: Index, last: Index): number {
    return this.dataBytes(after, last) + (last - after) * limits.unsyncedEntryOverheadBytes;
  }

  /** The entries up to `index` are applied. Once they are durable too, only followers that lag need them. */
  noteApplied(index: Index): void {
    // `restore` frees the memory of packed entries, so no pending write may refer to it.
    const count = Math.min(index, this.durableIndex) - this.packedIndex;
    if (count <= limits.logEntriesUnpacked) return;
    for (let at = 0; at < count; at++) this.packed.push(this.list[at]!);
    this.list = this.list.slice(count);
  }

  /** The newest snapshot that can be sent to a follower; undefined when there was none yet. */
  snapshot(): Snapshot | undefined {
    return this.newestSnapshot.metadata.index === 0 ? undefined : this.newestSnapshot;
  }

  /** Replaces the whole log by a snapshot, which is then to be installed. */
  restore(snapshot: Snapshot): void {
    const { index, term } = snapshot.metadata;
    this.installing = snapshot;
    this.isInstallHandedOut = false;
    this.packed.dropFirst(this.packed.length);
    this.list = [];
    this.unsyncedBytes = 0;
    this.compactedIndex = index;
    this.compactedTerm = term;
    this.durableIndex = index;
    this.handedOutIndex = index;
  }

  /** The snapshot at `index` is installed. No effect if another one has come meanwhile. */
  noteInstalled(index: Index): void {
    if (this.installing?.metadata.index !== index) return;
    this.newestSnapshot = this.installing;
    this.installing = undefined;
  }

  /** Replaces the whole log by a snapshot that is installed. */
  applySnapshot(snapshot: Snapshot): void {
    this.restore(snapshot);
    this.noteInstalled(snapshot.metadata.index);
  }

  /** Notes that the store is durable up to `metadata`, so that it can be sent to followers. The entries stay until `compact`. */
  createSnapshot(metadata: SnapshotMetadata): void {
    if (metadata.index <= this.newestSnapshot.metadata.index) return;
    assert(metadata.index <= this.lastIndex(), "a snapshot ends within the log");
    this.newestSnapshot = { data: emptyBytes, metadata };
  }

  /** Removes the entries up to `index`, which must be applied. Returns false if they were removed before. */
  compact(index: Index): boolean {
    if (index <= this.compactedIndex) return false;
    assert(index <= this.durableIndex, "only durable entries can be removed");
    this.compactedTerm = this.term(index)!;
    const count = index - this.compactedIndex;
    const packed = Math.min(count, this.packed.length);
    this.packed.dropFirst(packed);
    for (const entry of this.list.splice(0, count - packed))
      if (staysInPlace(entry)) this.pool.giveBack(entry.data);
    this.compactedIndex = index;
    return true;
  }
}
