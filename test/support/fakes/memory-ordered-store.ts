/** An ordered store in memory that replaces LevelDB in tests and in the simulator. A power cut can lose the running batch. */
import { bytesToLatin1, copyBytes, latin1ToBytes } from "../../../src/base/bytes.js";
import { limits } from "../../../src/base/limits.js";
import { decodeStoredKey, recordKinds } from "../../../src/storage/leveldb/keys.js";
import type {
  KeyRange,
  OrderedStore,
  OrderedView,
  StoreEntry,
  StoreOperation,
} from "../../../src/storage/leveldb/level/ordered-store.js";

import { MemoryBlockDisk } from "./memory-block-disk.js";

type Content = ReadonlyMap<string, Uint8Array>;

class MemoryView implements OrderedView {
  constructor(readonly content: Content) {}
  async close(): Promise<void> {}
}

export class MemoryOrderedStore implements OrderedStore {
  readonly location = "memory";
  /** Runs before each batch is written. An error that it throws simulates a disk failure. */
  beforeBatch: () => void | Promise<void> = () => {};
  private content: Content;

  constructor(
    private durable: Content = new Map(),
    readonly blockDisk: MemoryBlockDisk = new MemoryBlockDisk(),
  ) {
    this.content = durable;
  }

  /** The store after a power cut, without the running batch. */
  afterPowerCut(): MemoryOrderedStore {
    return new MemoryOrderedStore(this.durable, this.blockDisk);
  }

  /**
   * Damages the disk. `edit` receives the value of every record whose key starts with the byte `kind`, and returns the
   * new value, or undefined to delete the record. The value of a large block is in its file.
   */
  damage(kind: number, edit: (value: Uint8Array) => Uint8Array | undefined): void {
    const changed = new Map(this.content);
    for (const [key, value] of this.content) {
      if (key.charCodeAt(0) !== kind) continue;
      const stored = kind === recordKinds.block ? decodeStoredKey(latin1ToBytes(key)) : undefined;
      const location = stored?.location;
      const edited = edit(
        location === undefined
          ? copyBytes(value)
          : this.blockDisk.readSync(location.file, location.offset, stored!.sizeBytes),
      );
      if (edited === undefined) changed.delete(key);
      else if (location === undefined) changed.set(key, edited);
      else this.blockDisk.overwrite(location.file, location.offset, edited);
    }
    this.content = changed;
    this.durable = changed;
  }

  /** Number of records whose key starts with the byte `kind`. */
  count(kind: number): number {
    return [...this.content.keys()].filter((key) => key.charCodeAt(0) === kind).length;
  }

  getSync(key: Uint8Array): Uint8Array | undefined {
    const value = this.content.get(bytesToLatin1(key));
    return value === undefined ? undefined : copyBytes(value);
  }

  async get(key: Uint8Array): Promise<Uint8Array | undefined> {
    const value = this.content.get(bytesToLatin1(key));
    return value && copyBytes(value);
  }

  async batch(operations: readonly StoreOperation[]): Promise<void> {
    await this.beforeBatch();
    const copies = operations.map(({ key, value }) => ({
      key: copyBytes(key),
      value: value === undefined ? undefined : copyBytes(value),
    }));
    this.content = applied(this.content, copies);
    // As with LevelDB, readers can see the batch before the writer's promise resolves.
    await Promise.resolve();
    await Promise.resolve();
    this.durable = this.content;
  }

  view(): OrderedView {
    return new MemoryView(this.content);
  }

  async *entries(range: KeyRange, view: OrderedView | undefined): AsyncGenerator<readonly StoreEntry[]> {
    const content = (view as MemoryView | undefined)?.content ?? this.content;
    let slice: StoreEntry[] = [];
    let bytes = 0;
    for (const key of sortedKeys(content, range)) {
      const value = copyBytes(content.get(key)!);
      slice.push([latin1ToBytes(key), value]);
      bytes += value.length;
      if (bytes < limits.blockReadBytesMax) continue;
      await Promise.resolve();
      yield slice;
      slice = [];
      bytes = 0;
    }
    if (slice.length > 0) yield slice;
  }

  async *keys(range: KeyRange): AsyncGenerator<readonly Uint8Array[]> {
    const keys = sortedKeys(this.content, range).map((key) => latin1ToBytes(key));
    if (keys.length > 0) yield keys;
  }

  async reclaim(): Promise<void> {}

  async diskBytes(): Promise<number> {
    let bytes = 0;
    for (const [key, value] of this.content) bytes += key.length + value.length;
    return bytes;
  }

  async close(): Promise<void> {}
}

function applied(content: Content, operations: readonly StoreOperation[]): Content {
  const changed = new Map(content);
  for (const { key, value } of operations) {
    if (value === undefined) changed.delete(bytesToLatin1(key));
    else changed.set(bytesToLatin1(key), value);
  }
  return changed;
}

export function sortedKeys(content: ReadonlyMap<string, unknown>, range: KeyRange): string[] {
  const from = bytesToLatin1(range.from);
  const to = bytesToLatin1(range.to);
  return [...content.keys()].filter((key) => key >= from && key < to).sort();
}
