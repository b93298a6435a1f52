/**
 * LevelDB as an OrderedStore. No other file imports the package `level`.
 *
 * LevelDB 1.20, as the package builds it, has these gaps:
 * - It does not verify the checksums of its table files, ends an iteration at a damaged spot without an error, and
 *   skips damaged batches of its log. So our blocks carry their own checksums, and a mark summarizes the whole
 *   content.
 * - A synced batch syncs only LevelDB's current log, and earlier batches may still be in the previous one. So every batch is
 *   synced.
 * - `compactRange` reports no failure. LevelDB remembers it and refuses every later write, so one follows.
 * - A merge in its background that finds the disk full has the same effect. So on a nearly full disk, merges run within a loan.
 * - `compactRange` leaves the deleted records in a table of the last level, unless a newer table overlaps it.
 * - It ignores refusals of the system when it opens (level-files.ts).
 */

import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { Level } from "level";
import { StoreError } from "../../../base/etcd/errors.js";
import { limits } from "../../../base/limits.js";
import { ampleRoom, type DiskHeadroom } from "../../../core/ports/disk-headroom.js";
import type { MemoryShares } from "../../../memory/port.js";
import { isDiskFull, writeWithReserve } from "../../write-with-reserve.js";
import { BlockDirectory } from "../blocks/block-directory.js";
import type { BlockDisk } from "../blocks/block-disk.js";
import { openFailure, useFailure } from "./level-failure.js";
import { readLevelFiles, removeAttempt } from "./level-files.js";
import type { KeyRange, OrderedStore, OrderedView, StoreEntry, StoreOperation } from "./ordered-store.js";

/**
 * The types of `level` have only what every platform offers. On Node.js its class is that of `classic-level`, which also
 * has these two methods.
 */
type Database = Level<Uint8Array, Uint8Array> & {
  compactRange(from: Uint8Array, to: Uint8Array): Promise<void>;
  getProperty(name: string): string;
};
type Snapshot = ReturnType<Database["snapshot"]>;

/** Entries fetched from LevelDB in one call, whatever their size. */
const fetchedEntriesMax = 1_000;
/**
 * LevelDB's own block cache is nearly off: table files are mapped into memory, and blocks are cached in
 * block-cache.ts.
 */
const levelCacheBytes = 1024 * 1024;
const lowestKey = Uint8Array.of(0);

type LevelHeadroom = Pick<DiskHeadroom, "lend" | "giveUp" | "isTight">;

interface LevelOptions {
  readonly shares: Pick<MemoryShares, "storeWriteBufferBytes">;
  readonly create: boolean;
  /** Without it, a full disk makes a write fail. */
  readonly headroom?: LevelHeadroom;
  /** The database is used only after `close`, and deleted if the process dies before: blocks need no sync of their own. */
  readonly isReceived?: true;
  /** The member is starting, so the files may be listed on the event loop, which is faster. */
  readonly mayBlock?: boolean;
}

/**
 * Opens the LevelDB in `directory`. With `create` it is created if missing; without, it must exist. Errors:
 * StoreError FailedPrecondition if it is already open, here or in another process; DamageError; RefusalError.
 */
export async function openLevelStore(directory: string, options: LevelOptions): Promise<OrderedStore> {
  const { headroom = ampleRoom } = options;
  const releaseReserve = headroom.giveUp.bind(headroom);
  const { isTight } = headroom;
  const level = await headroom.lend("merge", async () => {
    const opened = await writeWithReserve(releaseReserve, 0, () => openDatabase(directory, options));
    if (isTight) await finishMerges(opened);
    return opened;
  });
  const blockDisk = new BlockDirectory(
    join(directory, "blocks"),
    releaseReserve,
    options.isReceived !== true,
    options.mayBlock,
  );
  return new LevelStore(directory, level, options.shares.storeWriteBufferBytes, { blockDisk, headroom });
}

/** Opens the database for one piece of work, and closes it afterwards. */
export async function withLevelStore<Result>(
  directory: string,
  options: LevelOptions,
  use: (ordered: OrderedStore) => Promise<Result>,
): Promise<Result> {
  const ordered = await openLevelStore(directory, options);
  return use(ordered).finally(() => ordered.close());
}

/** Turns LevelDB's log into a table, and waits for the merges that follow: a compaction of no keys queues after the one that runs. */
async function finishMerges(level: Database): Promise<void> {
  for (let before: string | undefined; before !== level.getProperty("leveldb.sstables");) {
    before = level.getProperty("leveldb.sstables");
    await level.compactRange(lowestKey, lowestKey);
  }
}

async function openDatabase(directory: string, options: LevelOptions): Promise<Database> {
  // Before there is a database object, which opens the files by itself.
  const before = await readLevelFiles(directory, options);
  try {
    const level = new Level<Uint8Array, Uint8Array>(directory, {
      keyEncoding: "view",
      valueEncoding: "view",
      createIfMissing: options.create,
      compression: false,
      cacheSize: levelCacheBytes,
      writeBufferSize: options.shares.storeWriteBufferBytes,
      maxFileSize: limits.storeFileBytes,
    });
    await level.open();
    return level as Database;
  } catch (error) {
    const failure = openFailure(directory, error);
    const inUse = failure instanceof StoreError;
    if (!inUse) await removeAttempt(directory, before);
    throw failure;
  }
}

class LevelView implements OrderedView {
  private closing: Promise<void> | undefined;
  constructor(readonly snapshot: Snapshot) {}

  close(): Promise<void> {
    this.closing ??= this.snapshot.close();
    return this.closing;
  }
}

class LevelStore implements OrderedStore {
  readonly blockDisk: BlockDisk;
  private readonly headroom: LevelHeadroom;

  constructor(
    readonly location: string,
    private readonly level: Database,
    private readonly writeBufferBytes: number,
    { blockDisk, headroom }: { readonly blockDisk: BlockDisk; readonly headroom: LevelHeadroom },
  ) {
    this.blockDisk = blockDisk;
    this.headroom = headroom;
  }

  getSync(key: Uint8Array): Uint8Array | undefined {
    try {
      return this.level.getSync(key);
    } catch (error) {
      throw this.failure(error);
    }
  }

  async get(key: Uint8Array): Promise<Uint8Array | undefined> {
    try {
      if (!this.headroom.isTight) return await this.level.get(key);
      // LevelDB merges a table that a few hundred gets have searched in vain, outside of any loan. An iterator counts once for each MiB.
      return (await this.level.values({ gte: key, lte: key, limit: 1 }).all())[0];
    } catch (error) {
      throw this.failure(error);
    }
  }

  async batch(operations: readonly StoreOperation[]): Promise<void> {
    try {
      await this.writeWithReserve(operations);
    } catch (error) {
      throw this.failure(error);
    }
  }

  view(): OrderedView {
    try {
      return new LevelView(this.level.snapshot());
    } catch (error) {
      throw this.failure(error);
    }
  }

  entries(range: KeyRange, view: OrderedView | undefined): AsyncIterable<readonly StoreEntry[]> {
    const { snapshot } = (view as LevelView | undefined) ?? { snapshot: undefined };
    return this.slices(() =>
      this.level.iterator({
        gte: range.from,
        lt: range.to,
        fillCache: false,
        highWaterMarkBytes: limits.blockReadBytesMax,
        ...(snapshot === undefined ? {} : { snapshot }),
      }),
    );
  }

  keys(range: KeyRange): AsyncIterable<readonly Uint8Array[]> {
    return this.slices(() => this.level.keys({ gte: range.from, lt: range.to, fillCache: false }));
  }

  async reclaim(range: KeyRange): Promise<void> {
    try {
      await this.merge({ from: lowestKey, to: lowestKey });
      // A new table that spans the range takes all others into its merge.
      await this.writeWithReserve([range.from, range.to].map((key) => ({ key, value: undefined })));
      await this.merge(range);
      // Deletes a key that never exists, to learn whether LevelDB refuses writes since the compaction.
      await this.writeWithReserve([{ key: lowestKey, value: undefined }]);
    } catch (error) {
      throw this.failure(error);
    }
  }

  async diskBytes(): Promise<number> {
    let total = 0;
    for (const name of await readdir(this.location)) {
      // LevelDB may delete a file between `readdir` and `stat`.
      const found = await stat(join(this.location, name)).catch(() => undefined);
      total += found?.size ?? 0;
    }
    return total;
  }

  async close(): Promise<void> {
    await this.level.close();
    await this.blockDisk.close();
  }

  /** Requests the next slice while the caller works on this one; LevelDB reads it in another thread. */
  private async *slices<Item>(open: () => SliceSource<Item>): AsyncGenerator<readonly Item[]> {
    let source: SliceSource<Item> | undefined;
    try {
      source = open();
      let next = source.nextv(fetchedEntriesMax);
      for (;;) {
        const slice = await next;
        if (slice.length === 0) return;
        next = source.nextv(fetchedEntriesMax);
        // A caller that stops early never awaits it. Its failure does not matter then.
        next.catch(() => undefined);
        yield slice;
      }
    } catch (error) {
      throw this.failure(error);
    } finally {
      await source?.close();
    }
  }

  /**
   * Fills LevelDB's batch one operation at a time. This takes a third of the time of one call with an array, and
   * makes no garbage.
   */
  private write(operations: readonly StoreOperation[]): Promise<void> {
    const batch = this.level.batch();
    for (const { key, value } of operations) {
      if (value === undefined) batch.del(key);
      else batch.put(key, value);
    }
    return batch.write({ sync: true });
  }

  /**
   * A write that found the disk full may have left a part of itself in LevelDB's log, and a start would not find what follows
   * it. So the next attempt begins another log.
   */
  private async writeWithReserve(operations: readonly StoreOperation[]): Promise<void> {
    const { headroom, level } = this;
    const bytes = operations.reduce((sum, { key, value }) => sum + key.length + (value?.length ?? 0), 0);
    for (let failure: string | undefined; ;) {
      if (failure !== undefined || (headroom.isTight && this.isMemtableFull))
        await headroom.lend("merge", () => finishMerges(level));
      try {
        return await headroom.lend(bytes, () => this.write(operations));
      } catch (error) {
        // The text names the file. If it repeats, LevelDB has remembered the failure.
        if (!isDiskFull(error) || String(error) === failure || !(await headroom.giveUp(bytes, error)))
          throw error;
        failure = String(error);
      }
    }
  }

  /** Also turns the memtable into a table. */
  private merge({ from, to }: KeyRange): Promise<void> {
    return this.headroom.lend("merge", async () => {
      const { isTight } = this.headroom;
      await this.level.compactRange(from, to);
      if (isTight) await finishMerges(this.level);
    });
  }

  /** True if the next write may start a merge. */
  private get isMemtableFull(): boolean {
    return Number(this.level.getProperty("leveldb.approximate-memory-usage")) > this.writeBufferBytes;
  }

  private failure(error: unknown): Error {
    return useFailure(this.location, error, () => this.level.getProperty("leveldb.sstables"));
  }
}

interface SliceSource<Item> {
  nextv(count: number): Promise<Item[]>;
  close(): Promise<void>;
}
