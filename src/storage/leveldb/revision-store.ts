/**
 * The revision store on LevelDB. Consecutive revisions are packed into blocks (block-codec.ts). A large block lies in a file
 * (block-files.ts), any other is a LevelDB record. Small state records are stored beside them. Every batch is atomic and also
 * writes a mark, a summary of the whole content (mark.ts).
 *
 *   append, setState ─→ PendingUnits ──flush──→ DurableContent: BlockTable, StateTable, mark ─→ OrderedStore
 *   read ─→ PendingUnits, then BlockTable: index → cache → disk
 *   fetch ─→ ValueFetch: reads in the thread pool, so that `read` need not go to the disk
 *
 * One writer runs at a time (writer-lock.ts): a flush, one slice of a compaction, the opening of a snapshot or of a scan.
 * Reads see a batch all at once, after it is durable. Until then they still find the blocks that it deletes.
 *
 * On disk, the store may lag behind the Raft log but is never ahead of it. The caller guarantees three things: it tells `flush` when
 * the log has an entry; the log is compacted only after a flush; the process ends after a failed flush.
 */

import { assert } from "../../base/assert.js";
import { waitOver } from "../../base/async/next-turn.js";
import type { NextStep, Wait } from "../../base/async/steps.js";
import type { Index, Revision } from "../../base/brand.js";
import { keptLatin1 } from "../../base/bytes.js";
import { sleepAt } from "../../base/etcd/failpoint.js";
import type { LiveRun } from "../../core/mvcc/compaction-hash.js";
import type {
  Fetch,
  FetchPurpose,
  KeyId,
  KeySource,
  RevisionId,
  RevisionRecord,
  RevisionSlice,
} from "../../core/mvcc/contract.js";
import type {
  AppliedPosition,
  BlockTaker,
  ReclaimStep,
  RevisionAlive,
  RevisionStore,
  StoreSnapshot,
  StoreView,
} from "../../core/ports/revision-store.js";
import type { MemoryPort } from "../../memory/port.js";
import { shareBlocks } from "../snapshot/share-blocks.js";
import { LevelSnapshot } from "../snapshot/snapshot-source.js";
import { BlockCheck } from "./blocks/block-check.js";
import { type Block, blockHeaderBytes } from "./blocks/block-codec.js";
import { joinBlocks, packBlocks, trailingBlocksToJoin } from "./blocks/block-packer.js";
import type { BlockSplice } from "./blocks/block-table.js";
import { noteDead } from "./compaction/noted-dead.js";
import { Reclaimer } from "./compaction/reclaimer.js";
import { ContentView } from "./content-view.js";
import { DurableContent } from "./durable-content.js";
import type { StoredBlockKey } from "./keys.js";
import type { OrderedStore } from "./level/ordered-store.js";
import { originsOfBlock } from "./pending/deferred-values.js";
import { type PendingBatch, PendingUnits } from "./pending/pending-units.js";
import { ReplacedPairs } from "./reads/replaced-pairs.js";
import { Fetches, ValueFetch } from "./reads/value-fetch.js";
import type { RevisionStoreDeps } from "./store-deps.js";
import { WriterLock } from "./writer-lock.js";

export interface RevisionStoreOptions {
  /** Bytes of blocks kept in memory for reads: shares.blockCacheBytesMax. */
  readonly blockCacheBytesMax: number;
}

export class LevelRevisionStore implements RevisionStore {
  readonly memory: MemoryPort;
  readonly nextStep: NextStep;
  private readonly pending: PendingUnits;
  private readonly writerLock = new WriterLock();
  /** The newest revision; 0.0 for an empty store. */
  private newestMain: Revision;
  private newestSub: number;
  private flushing = false;
  private readonly reclaimer: Reclaimer;
  private readonly blockCheck: BlockCheck;
  private readonly fetches: Fetches;
  private readonly replaced: ReplacedPairs;

  private constructor(
    readonly content: DurableContent,
    newest: RevisionId | undefined,
    private readonly deps: RevisionStoreDeps,
  ) {
    this.memory = deps.memory;
    this.nextStep = deps.nextStep;
    this.pending = new PendingUnits(deps.memory, ({ main, sub }) => this.read(main, sub));
    this.fetches = new Fetches(content.blocks, content.files, deps.memory, (main, sub) =>
      this.pending.has(main, sub),
    );
    this.replaced = new ReplacedPairs(content.blocks);
    this.newestMain = newest?.main ?? 0;
    this.newestSub = newest?.sub ?? 0;
    const { writerLock } = this;
    this.reclaimer = new Reclaimer({ content, writerLock }, deps);
    this.blockCheck = new BlockCheck({ content, writerLock }, deps);
  }

  /**
   * Checks the content of `deps.ordered` against its mark; rejects with DamageError if they differ. `close` also
   * closes `deps.ordered`.
   */
  static async open(
    options: RevisionStoreOptions,
    deps: RevisionStoreDeps & { readonly ordered: OrderedStore },
  ): Promise<LevelRevisionStore> {
    const content = await DurableContent.open(options, deps);
    return new LevelRevisionStore(content, await content.newestRevision(), deps);
  }

  get durableApplied(): AppliedPosition {
    return this.content.mark.applied;
  }

  get pendingBytes(): number {
    return this.pending.bytes;
  }

  get flushBytes(): number {
    return this.pending.flushBytes;
  }

  get cachedBytes(): number {
    return this.content.blocks.cache.sizeBytes;
  }

  get sizeBytes(): number {
    return Math.max(this.content.diskBytes, this.sizeInUseBytes);
  }

  get sizeInUseBytes(): number {
    return this.content.bytesInUse;
  }

  read(main: Revision, sub: number): Uint8Array {
    const value = this.pending.read(main, sub) ?? this.content.blocks.read(main, sub);
    assert(value !== undefined, "a requested revision is in the store");
    return value;
  }

  peek(main: Revision, sub: number): Uint8Array | undefined {
    return this.pending.read(main, sub) ?? this.content.blocks.peek(main, sub);
  }

  isInMemory(main: Revision, sub: number): boolean {
    return this.pending.has(main, sub) || this.content.blocks.peek(main, sub) !== undefined;
  }

  sizeOf(main: Revision, sub: number): number | undefined {
    return this.pending.read(main, sub)?.length ?? this.content.blocks.sizeOf(main, sub);
  }

  get cacheBytesMax(): number {
    return this.content.blocks.cache.bytesMax;
  }

  fetch(purpose: FetchPurpose): Fetch {
    return new ValueFetch(this.fetches, purpose);
  }

  fetchHistory(fromMain: Revision, bytes: number, fromSub = 0): Wait | undefined {
    return this.pending.hasAllFrom(fromMain) ? undefined : this.fetches.ofHistory(fromMain, fromSub, bytes);
  }

  evictHistory(beforeMain: Revision): void {
    this.fetches.evictHistory(beforeMain);
  }

  walk(fromMain: Revision, visit: (record: RevisionRecord) => boolean, fromSub = 0): void {
    // After each write, the watches read the newest revisions, which wait for their flush.
    if (this.pending.hasAllFrom(fromMain)) {
      this.pending.walk(fromMain, visit, fromSub);
      return;
    }
    let last: RevisionId = { main: fromMain, sub: fromSub - 1 };
    const visitNew = (record: RevisionRecord): boolean => {
      // After a batch was written and before it is released, both hold the same revisions.
      if (record.main < last.main || (record.main === last.main && record.sub <= last.sub)) return true;
      last = record;
      return visit(record);
    };
    if (this.content.blocks.walk(fromMain, visitNew, fromSub)) this.pending.walk(fromMain, visitNew, fromSub);
  }

  allocate(sizeBytes: number): Uint8Array {
    return this.pending.allocate(sizeBytes);
  }

  append(main: Revision, sub: number, tombstone: boolean, keyValue: Uint8Array, origin?: RevisionId): void {
    this.advanceTo(main, sub);
    this.pending.append(main, sub, tombstone, keyValue, origin);
  }

  appendTombstone(main: Revision, sub: number, id: KeyId, keys: KeySource): void {
    this.advanceTo(main, sub);
    this.pending.appendTombstone(main, sub, id, keys);
  }

  private advanceTo(main: Revision, sub: number): void {
    const ascends = main > this.newestMain || (main === this.newestMain && sub > this.newestSub);
    assert(ascends, "revisions are appended in ascending order");
    this.newestMain = main;
    this.newestSub = sub;
  }

  getState(key: string): Uint8Array | undefined {
    return this.content.state.get(key);
  }

  setState(key: string, value: Uint8Array | undefined): void {
    const kept = value === undefined ? undefined : keptLatin1(value);
    this.content.state.set(key, kept);
    this.pending.setState(key, kept);
  }

  listState(prefix: string): Iterable<readonly [key: string, value: Uint8Array]> {
    return this.content.state.list(prefix);
  }

  allState(): readonly (readonly [key: string, value: string])[] {
    return this.content.state.all();
  }

  seal(applied: AppliedPosition): void {
    this.writerLock.check();
    assert(applied.index >= this.durableApplied.index, "units are sealed in the order of the log");
    this.pending.seal(applied);
    this.replaced.dropAfterTurn();
  }

  /** See the port. It takes several batches if much is pending, so that no single step blocks the event loop for long. */
  async flush(logHas?: (index: Index) => Promise<void> | undefined): Promise<void> {
    assert(!this.flushing, "one flush at a time");
    this.writerLock.check();
    const startedMs = this.deps.clock.monotonicMs();
    this.flushing = true;
    try {
      let flushedBytes = 0;
      for (let left = this.pending.batchCount; left > 0; left--) {
        // Units that are sealed from now on join a later batch, so the wait ends although the log never catches up.
        const batch = this.pending.nextBatch();
        await logHas?.(batch.applied.index);
        await this.writerLock.write(() => this.writeBatch(batch));
        flushedBytes += batch.recordBytes;
      }
      this.deps.observer.flushed(this.deps.clock.monotonicMs() - startedMs);
      await this.reclaimer.keepPace(flushedBytes);
    } finally {
      this.flushing = false;
    }
  }

  async *heads(): AsyncGenerator<RevisionSlice> {
    const view = await this.writerLock.run(async () => new ContentView(this.content, () => {}));
    try {
      yield* view.heads();
    } finally {
      await view.close();
    }
  }

  compact(upTo: Revision, alive: RevisionAlive, skipped?: (run: LiveRun) => void): Promise<void> {
    return this.reclaimer.compact(upTo, alive, skipped);
  }

  restoreMarks(upTo: Revision, alive: RevisionAlive): Promise<void> {
    return this.reclaimer.restoreMarks(upTo, alive);
  }

  get compactedRevision(): Revision {
    return this.content.blocks.index.compactedRevision;
  }

  noteDead(main: Revision, sub: number): void {
    const indexed = this.content.blocks.index.holderOf(main, sub);
    if (indexed !== undefined) noteDead(indexed, main, sub);
  }

  noteReplaced(main: Revision, sub: number): void {
    if (!this.pending.has(main, sub)) this.replaced.note(main, sub);
  }

  openSnapshot(): Promise<StoreSnapshot> {
    const closed = this.timeSnapshot();
    return this.writerLock.run(async () => new LevelSnapshot(this.content, closed));
  }

  openView(): Promise<StoreView> {
    const closed = this.timeSnapshot();
    return this.writerLock.run(async () => new ContentView(this.content, closed));
  }

  async shareBlocks(target: BlockTaker): Promise<void> {
    const view = await this.writerLock.run(async () => this.content.view());
    try {
      await shareBlocks(view, this.content.ordered.location, target);
    } finally {
      await view.close();
    }
  }

  /** Call the result when the snapshot or view is closed. */
  private timeSnapshot(): () => void {
    const startedMs = this.deps.clock.monotonicMs();
    return () => this.deps.observer.snapshotClosed(this.deps.clock.monotonicMs() - startedMs);
  }

  defragment(): Promise<void> {
    return this.reclaimer.defragment();
  }

  check(): Promise<void> | undefined {
    return this.blockCheck.step();
  }

  reclaim(): Promise<ReclaimStep> | undefined {
    return this.reclaimer.step();
  }

  emptyCache(): void {
    this.content.blocks.cache.empty();
  }

  dropUnread(): void {
    this.content.blocks.cache.dropUnread();
    this.fetches.dropUnused();
  }

  async close(): Promise<void> {
    await this.writerLock.stop();
    await this.content.ordered.close();
  }

  freeState(): void {
    assert(this.writerLock.isStopped, "only a closed store loses its state records");
    this.content.state.free();
  }

  private async writeBatch(batch: PendingBatch): Promise<void> {
    await sleepAt("beforeStartDBTxn");
    const written: StoredBlockKey[] = [];
    const splices = await this.spliceOf(batch, written);
    await sleepAt("afterStartDBTxn");
    await sleepAt("commitBeforePreCommitHook");
    await this.content.commit({ applied: batch.applied, splices, written, state: batch.state }, async () => {
      await sleepAt("commitAfterPreCommitHook");
      await sleepAt("beforeCommit");
    });
    await sleepAt("afterCommit");
    this.pending.release(batch);
  }

  /**
   * Packs the batch's records into blocks, together with the small blocks before them. Yields between blocks. If the batch is too large for
   * memory, most blocks go to their files at once, and into `written`.
   */
  private async spliceOf(
    { recordCount, recordBytes, hasDeferredPuts }: PendingBatch,
    written: StoredBlockKey[],
  ): Promise<BlockSplice[]> {
    if (recordCount === 0) return [];
    const { blocks: durable } = this.content;
    const { index } = durable;
    await sleepAt("beforeWritebackBuf");
    const isTooLarge = recordBytes > this.memory.shares.pendingRevisionBytesMax;
    const joined = trailingBlocksToJoin(blockHeaderBytes + recordBytes, index.length, (fromEnd) => {
      const { sizeBytes, dead } = index.at(index.length - 1 - fromEnd);
      // A block with dead records would lose its marks.
      return dead === undefined ? sizeBytes : Number.POSITIVE_INFINITY;
    });
    const from = index.length - (isTooLarge ? 0 : joined);
    const { revisions, count } = await joinBlocks(durable, from, this.pending.revisions, recordCount);
    const blocks: Block[] = [];
    let bytes = 0;
    let packed = 0;
    if (hasDeferredPuts) await this.fetchAll(originsOfBlock(revisions, packed));
    for (const block of packBlocks(revisions, this.memory.pool, count)) {
      packed += block.count;
      blocks.push(block);
      bytes += block.sizeBytes;
      if (isTooLarge && bytes >= this.memory.shares.storeBatchBytesMax) {
        for (const key of await this.content.writeAhead(blocks)) written.push(key);
        bytes = 0;
      }
      await this.nextStep();
      if (hasDeferredPuts) await this.fetchAll(originsOfBlock(revisions, packed));
    }
    await sleepAt("afterWritebackBuf");
    return [{ from, to: index.length, blocks }];
  }

  private fetchAll(revisions: readonly RevisionId[]): Promise<void> {
    const fetch = this.fetch("member");
    for (const { main, sub } of revisions) fetch.add(main, sub);
    return waitOver(fetch);
  }
}
