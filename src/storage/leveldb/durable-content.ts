/** The in-memory view of what the disk holds. All batches of an open store are written here. */

import { assert } from "../../base/assert.js";
import type { NextStep } from "../../base/async/steps.js";
import { emptyBytes, latin1ToBytes } from "../../base/bytes.js";
import { limits } from "../../base/limits.js";
import type { RevisionId } from "../../core/mvcc/contract.js";
import type { AppliedPosition } from "../../core/ports/revision-store.js";
import type { MemoryPort } from "../../memory/port.js";
import type { Block } from "./blocks/block-codec.js";
import { BlockFiles } from "./blocks/block-files.js";
import { headsOf } from "./blocks/block-heads.js";
import { type BlockSplice, BlockTable, type PlacedBlock } from "./blocks/block-table.js";
import { encodeBlockKey, encodeStateKey, encodeStoredKey, markKey, type StoredBlockKey } from "./keys.js";
import type {
  KeyRange,
  OrderedStore,
  OrderedView,
  StoreEntry,
  StoreOperation,
} from "./level/ordered-store.js";
import { loadContent } from "./load-content.js";
import { encodeMark, restoredFormatVersion, type StoreMark } from "./mark.js";
import type { StateChanges } from "./pending/pending-units.js";
import { encodeState, StateTable } from "./state-table.js";
import type { RevisionStoreDeps } from "./store-deps.js";
import { type Pass, storedEntries } from "./stored-entries.js";

/** The content of one atomic batch. */
interface ContentChange {
  readonly applied: AppliedPosition;
  /** The splices in ascending order, without overlap. */
  readonly splices: readonly BlockSplice[];
  /** New blocks from `writeAhead`. */
  readonly written?: readonly StoredBlockKey[];
  readonly state: StateChanges;
}

/** The content at one moment. The files of its blocks stay until it is closed. */
export interface HeldView {
  /** See `storedEntries`. */
  entries(range: KeyRange, pass: Pass): AsyncIterable<readonly StoreEntry[]>;
  /** May be called twice. */
  close(): Promise<void>;
}

/** The operations for LevelDB, and the values that memory takes over once they are durable. */
interface PreparedChange {
  readonly operations: StoreOperation[];
  readonly mark: StoreMark;
  readonly stateChecksums: ReadonlyMap<string, number | undefined>;
  readonly bytes: number;
}

/** Heads take at most this part of the blocks in files: limits.headPairBytesMin. */
const headsPart = 1 / 16;
/** The size on disk is measured again after this many bytes were written. */
const remeasureBytes = ({ shares }: MemoryPort): number => 2 * shares.storeWriteBufferBytes;

export class DurableContent {
  private bytesOnDisk = 0;
  private bytesSinceMeasured = 0;
  /** It stays set after a failed batch, which no other may follow. */
  private isCommitting = false;
  private readonly views = new Set<OrderedView>();

  readonly memory: MemoryPort;
  readonly nextStep: NextStep;

  private constructor(
    readonly ordered: OrderedStore,
    readonly files: BlockFiles,
    readonly blocks: BlockTable,
    readonly state: StateTable,
    private newest: StoreMark,
    deps: Pick<RevisionStoreDeps, "memory" | "nextStep">,
  ) {
    this.memory = deps.memory;
    this.nextStep = deps.nextStep;
  }

  static async open(
    options: { readonly blockCacheBytesMax: number },
    deps: { readonly ordered: OrderedStore } & Pick<RevisionStoreDeps, "memory" | "nextStep">,
  ): Promise<DurableContent> {
    const { ordered } = deps;
    const files = await BlockFiles.open(ordered.blockDisk);
    const blocks = new BlockTable(options, ordered, files);
    const state = new StateTable();
    const mark = await loadContent(ordered, { blocks, files, state });
    files.settle();
    const content = new DurableContent(ordered, files, blocks, state, mark, deps);
    await content.measure();
    return content;
  }

  get mark(): StoreMark {
    return this.newest;
  }

  /** Bytes of all files when last measured, plus the bytes written since. */
  get diskBytes(): number {
    return this.bytesOnDisk + this.bytesSinceMeasured + this.files.sizeBytes;
  }

  get bytesInUse(): number {
    return this.blocks.index.liveBytes + this.state.sizeBytes;
  }

  /** Bytes that LevelDB takes on disk, and at most so many of them in live records. */
  get levelBytes(): { readonly onDisk: number; readonly inUse: number } {
    const { liveBytes } = this.files;
    const inUse = this.blocks.index.sizeBytes + this.state.sizeBytes - liveBytes + liveBytes * headsPart;
    return { onDisk: this.bytesOnDisk + this.bytesSinceMeasured, inUse };
  }

  /** True while a view keeps all files on the disk. */
  get hasViews(): boolean {
    return this.views.size > 0;
  }

  /** No batch may be running at the call. Later batches do not change the view. */
  view(): HeldView {
    assert(!this.isCommitting, "a view is opened between two batches");
    const { ordered, files, views } = this;
    const view: OrderedView = ordered.view();
    const release = files.hold();
    views.add(view);
    return {
      entries: (range, pass) =>
        storedEntries(ordered, files, range, { ...pass, view, pool: this.memory.pool }),
      async close() {
        await view.close();
        await release();
        views.delete(view);
      },
    };
  }

  /** The newest durable revision; undefined if there is no block. */
  async newestRevision(): Promise<RevisionId | undefined> {
    const { index } = this.blocks;
    if (index.length === 0) return undefined;
    const block = await this.blocks.load(index.length - 1);
    return block.recordAt(block.count - 1);
  }

  async measure(): Promise<void> {
    this.bytesOnDisk = await this.ordered.diskBytes();
    this.bytesSinceMeasured = 0;
  }

  /**
   * Moves the large ones of `blocks` into files, for the next batch to name them. They get their heads later (block-check.ts): those of
   * long keys are up to half as large as the blocks.
   */
  async writeAhead(blocks: Block[]): Promise<readonly StoredBlockKey[]> {
    const large: Block[] = [];
    for (const block of blocks.splice(0))
      (block.sizeBytes >= limits.blockInFileBytesMin ? large : blocks).push(block);
    const locations = await this.files.write(large.map(({ bytes }) => bytes));
    for (const { bytes } of large) this.memory.pool.giveBack(bytes);
    return large.map(({ main, sub, sizeBytes, checksum }, at) => ({
      main,
      sub,
      sizeBytes,
      checksum,
      location: locations[at],
    }));
  }

  /**
   * Writes one batch, after the large blocks that it names. Only one may run at a time (writer-lock.ts). Calls `beforeWrite`
   * when the batch is built.
   */
  async commit(change: ContentChange, beforeWrite: () => Promise<void> | undefined): Promise<void> {
    assert(!this.isCommitting, "one batch is written at a time");
    this.isCommitting = true;
    const placed = await this.writeLargeBlocks(change.splices);
    await beforeWrite();
    const prepared = this.prepare(change, placed);
    await this.ordered.batch(prepared.operations);
    const replaced = this.blocks.apply(change.splices, placed);
    for (const { bytes } of placed.keys()) this.memory.pool.giveBack(bytes);
    for (const key of change.written ?? []) this.blocks.insert(key);
    await this.files.release(replaced);
    for (const [key, checksum] of prepared.stateChecksums) this.state.makeDurable(key, checksum);
    this.newest = prepared.mark;
    this.isCommitting = false;
    this.bytesSinceMeasured += prepared.bytes;
    if (this.bytesSinceMeasured > remeasureBytes(this.memory)) await this.measure();
  }

  /** Makes earlier releases refuse this store until its next batch. Call it after the last flush. */
  async markRestored(): Promise<void> {
    await this.ordered.batch([{ key: markKey, value: encodeMark(this.newest, restoredFormatVersion) }]);
  }

  private async writeLargeBlocks(splices: readonly BlockSplice[]): Promise<ReadonlyMap<Block, PlacedBlock>> {
    const large = splices.flatMap(({ blocks }) =>
      blocks.filter(({ sizeBytes }) => sizeBytes >= limits.blockInFileBytesMin),
    );
    const locations = await this.files.write(large.map(({ bytes }) => bytes));
    return new Map(large.map((block, at) => [block, { location: locations[at]!, heads: headsOf(block) }]));
  }

  private prepare(change: ContentChange, placed: ReadonlyMap<Block, PlacedBlock>): PreparedChange {
    assert(change.applied.index >= this.newest.applied.index, "the applied index never decreases");
    const operations: StoreOperation[] = [];
    const content = this.newest.content.copy();
    let bytes = 0;
    for (const splice of change.splices) {
      for (let position = splice.from; position < splice.to; position++) {
        const key = this.blocks.index.at(position);
        operations.push({ key: encodeStoredKey(key, key.location), value: undefined });
        content.removeBlock(encodeBlockKey(key));
      }
      for (const block of splice.blocks) {
        const { location, heads: value = block.bytes } = placed.get(block) ?? {};
        operations.push({ key: encodeStoredKey(block, location), value });
        content.addBlock(encodeBlockKey(block));
        bytes += value.length;
      }
    }
    for (const key of change.written ?? []) {
      operations.push({ key: encodeStoredKey(key, key.location), value: emptyBytes });
      content.addBlock(encodeBlockKey(key));
    }
    const stateChecksums = new Map<string, number | undefined>();
    for (const [key, value] of change.state) {
      const before = this.state.durableChecksum(key);
      const after = value === undefined ? undefined : encodeState(key, latin1ToBytes(value));
      stateChecksums.set(key, after?.checksum);
      if (before !== undefined) content.removeState(before);
      if (after !== undefined) content.addState(after.checksum);
      if (before !== undefined || after !== undefined)
        operations.push({ key: encodeStateKey(key), value: after?.bytes });
      bytes += after?.bytes.length ?? 0;
    }
    const mark = { applied: change.applied, batches: this.newest.batches + 1, content };
    operations.push({ key: markKey, value: encodeMark(mark) });
    return { operations, mark, stateChecksums, bytes };
  }
}
