/**
 * Gives back the space of deleted and replaced records. Blocks are rewritten in slices, and reads and writes continue between
 * them. A compaction drops the dead revisions, and leaves the files that this has made sparse to `reclaimSome`, which empties them in the
 * background.
 */
import { assert } from "../../base/assert.js";
import type { Revision } from "../../base/brand.js";
import { StoreError } from "../../base/etcd/errors.js";
import { failpoints, sleepAt } from "../../base/etcd/failpoint.js";
import { limits } from "../../base/limits.js";
import type { LiveRun } from "../../core/mvcc/compaction-hash.js";
import type { RevisionAlive } from "../../core/ports/revision-store.js";
import type { BlockIndex } from "./block-index.js";
import type { BlockSplice } from "./block-table.js";
import { type CompactionCursor, type CompactionSlice, compactSlice, reclaimRanges } from "./compaction.js";
import { CompactionRoom, densePartMin, type MoveLimits } from "./compaction-room.js";
import type { DurableContent } from "./durable-content.js";
import type { StoredBlockKey } from "./keys.js";
import type { RevisionStoreDeps } from "./store-deps.js";
import type { WriteTurns } from "./write-turns.js";

const caller = "storage/leveldb";
/** Files with less than this in use are emptied. When a compaction ends, all files together have at least this. */
const livePartMin = 0.5;
const firstCursor: CompactionCursor = { main: 0, sub: 0 };

interface RewrittenStore {
  readonly content: DurableContent;
  readonly turns: WriteTurns;
}

interface SparseFile {
  readonly file: number;
  /** No block before this is left in it. To search the whole index for each step would take 10 ms at 15 GB. */
  from: CompactionCursor;
}

export class StoreRewriter {
  private compacting = false;
  /** The files that the last compaction has left to be emptied, the next one last. */
  private sparse: SparseFile[] = [];

  constructor(
    private readonly store: RewrittenStore,
    private readonly deps: RevisionStoreDeps,
  ) {}

  /** See the port. */
  async compact(upTo: Revision, alive: RevisionAlive, skipped?: (run: LiveRun) => void): Promise<void> {
    assert(!this.compacting, "one compaction at a time");
    const { clock, observer } = this.deps;
    const startedMs = clock.monotonicMs();
    this.compacting = true;
    try {
      const { files } = this.store.content;
      const room = new CompactionRoom({ ...this.store, moveBlocks: this.moveBlocks.bind(this) }, this.deps);
      let copyBytesMax = await room.make(firstCursor);
      let revisions = 0;
      let before = 0;
      const counted: RevisionAlive = (record) => {
        revisions++;
        return alive(record);
      };
      const countedRun = (run: LiveRun): void => {
        revisions += run.count;
        skipped?.(run);
      };
      const decisions = { alive: counted, skipped: skipped && countedRun };
      let sliceStartedMs = startedMs;
      const sliceFrom = async (from: CompactionCursor): Promise<CompactionSlice> => {
        sliceStartedMs = clock.monotonicMs();
        await sleepAt("compactAfterAcquiredBatchTxLock");
        const { yieldTurn } = this.deps;
        return compactSlice(this.store.content, { from, upTo, ...decisions, copyBytesMax, yieldTurn });
      };
      await this.rewrite(sliceFrom, async (next) => {
        observer.sliceCompacted(clock.monotonicMs() - sliceStartedMs);
        await this.deps.restAfter({ revisions, before }, () => this.store.turns.isStopped);
        before = revisions;
        if (next !== undefined) copyBytesMax = await room.make(next);
      });
      await this.deps.headroom.measure();
      if (this.deps.headroom.isTight) await this.moveBlocks(densePartMin);
      else
        await this.moveBlocks(livePartMin, {
          isEnough: () => files.liveBytes >= files.sizeBytes * livePartMin,
        });
      await this.reclaimGarbage();
      observer.compacted(clock.monotonicMs() - startedMs);
    } finally {
      this.compacting = false;
    }
  }

  /** See the port. */
  async defragment(): Promise<void> {
    const { turns } = this.store;
    const { clock, observer } = this.deps;
    turns.check();
    const startedMs = clock.monotonicMs();
    observer.defragmenting(true);
    try {
      await sleepAt("defragBeforeCopy");
      const failure = failpoints.defragOpenFileError?.() ?? failpoints.defragdbFail?.();
      if (failure !== undefined) throw new StoreError({ code: "Other", status: "Unknown", text: failure });
      await this.moveBlocks(densePartMin);
      await sleepAt("defragBeforeRename");
      await this.reclaim("finished defragmenting directory");
      observer.defragmented(clock.monotonicMs() - startedMs);
    } finally {
      observer.defragmenting(false);
    }
  }

  /** Moves the next shares.reclaimStepBytes out of a sparse file. A start forgets these files, and the next compaction finds them again. */
  async reclaimSome(): Promise<void> {
    const { content, turns } = this.store;
    const sparse = this.sparse.at(-1);
    if (sparse === undefined || this.compacting) return;
    if (!this.deps.headroom.fits(this.deps.memory.shares.reclaimStepBytes, "kept")) return;
    const step = { ...sparse, bytesMax: this.deps.memory.shares.reclaimStepBytes };
    const next = await turns.write(async () => this.writeSlice(await moveSlice(content, step)));
    if (next !== undefined) sparse.from = next;
    else if (this.sparse.at(-1) === sparse) this.sparse.pop();
  }

  /** Rewrites blocks in slices, one in each turn, until `sliceFrom` returns the last one. Calls `between` after each. */
  private async rewrite(
    sliceFrom: (from: CompactionCursor) => Promise<CompactionSlice>,
    between: (next: CompactionCursor | undefined) => Promise<unknown>,
  ): Promise<void> {
    let cursor: CompactionCursor | undefined = firstCursor;
    while (cursor !== undefined) {
      const from: CompactionCursor = cursor;
      cursor = await this.store.turns.write(async () => this.writeSlice(await sliceFrom(from)));
      await between(cursor);
    }
  }

  /**
   * Removes the files of which less than `livePart` is in use, after it moved their blocks to another. It empties one after
   * the other, so that a nearly full disk needs free space for one only. Large blocks inside LevelDB, where the first release left them,
   * move to files too.
   */
  private async moveBlocks(livePart: number, { isEnough, spared }: MoveLimits = {}): Promise<void> {
    const { content, turns } = this.store;
    const { headroom } = this.deps;
    const sparse = content.files.closeSparse(livePart);
    await turns.run(() => content.files.removeUnused());
    const inLevel = { file: undefined, liveBytes: largeBytesInLevel(content.blocks.index) };
    await headroom.measure();
    const left: SparseFile[] = [];
    for (const { file, liveBytes } of [...sparse, inLevel]) {
      if (liveBytes === 0) continue;
      if (file !== undefined && (file === spared || isEnough?.())) {
        left.push({ file, from: firstCursor });
        continue;
      }
      // A later compaction tries again. A file that a view holds gives nothing back to the reserve.
      if (!headroom.fits(liveBytes, content.files.isHeld ? "kept" : "used")) continue;
      const bytesMax = headroom.isTight ? limits.blockReadBytesMax : this.deps.memory.shares.reclaimStepBytes;
      await this.rewrite(
        (from) => moveSlice(content, { from, file, bytesMax }),
        () => this.deps.yieldTurn(),
      );
      await headroom.measure();
    }
    this.sparse = left.reverse();
  }

  private async writeSlice(slice: CompactionSlice): Promise<CompactionCursor | undefined> {
    if (slice.splices.length === 0) return slice.next;
    const { content } = this.store;
    const change = { applied: content.mark.applied, splices: slice.splices, state: new Map() };
    await content.commit(change, () => sleepAt("compactBeforeCommitBatch"));
    await sleepAt("compactAfterCommitBatch");
    this.deps.observer.dropped(slice.dropped);
    return slice.next;
  }

  /** LevelDB removes replaced records from disk only when it compacts. This forces it, if they take too much space. */
  private async reclaimGarbage(): Promise<void> {
    const { content } = this.store;
    await content.measure();
    const { onDisk, inUse } = content.levelBytes;
    if (onDisk - 2 * inUse < limits.storeGarbageBytesMax) return;
    await this.reclaim("dropped compacted revisions from disk");
  }

  /** Rewrites LevelDB's files without removed records, one range after the other. Logs `done` at the end. */
  private async reclaim(done: string): Promise<void> {
    const { content, turns } = this.store;
    const bytesBefore = content.diskBytes;
    for (const range of reclaimRanges(content.blocks.index)) {
      turns.check();
      await content.ordered.reclaim(range);
    }
    await content.measure();
    const fields = {
      "bytes-before": bytesBefore,
      "bytes-after": content.diskBytes,
      "bytes-in-use": content.bytesInUse,
    };
    this.deps.logger.info(caller, done, fields);
  }
}

/** Bytes of the blocks that LevelDB holds itself, although they belong into files. */
function largeBytesInLevel(index: BlockIndex): number {
  let bytes = 0;
  for (let at = 0; at < index.length; at++)
    if (isLargeIn(undefined, index.at(at))) bytes += index.at(at).sizeBytes;
  return bytes;
}

/** `file` undefined: LevelDB itself. */
function isLargeIn(file: number | undefined, { sizeBytes, location }: StoredBlockKey): boolean {
  return sizeBytes >= limits.blockInFileBytesMin && location?.file === file;
}

/**
 * Moves blocks out of a file that is mostly garbage, so that the file can be removed. One step replaces the next blocks in `file` by
 * themselves, about `bytesMax` of them. A replaced block is written to the newest file. No other batch may run between
 * this call and the write of the splices.
 */
async function moveSlice(
  content: DurableContent,
  step: { readonly from: CompactionCursor; readonly file: number | undefined; readonly bytesMax: number },
): Promise<CompactionSlice> {
  const { blocks } = content;
  const { index } = blocks;
  const positions: number[] = [];
  let at = Math.max(index.floor(step.from.main, step.from.sub), 0);
  for (let bytes = 0; at < index.length; at++) {
    if (!isLargeIn(step.file, index.at(at))) continue;
    if (bytes >= step.bytesMax) break;
    positions.push(at);
    bytes += index.at(at).sizeBytes;
  }
  const { buffer, blockAt } = await blocks.loadAll(positions, content.memory.pool);
  const splices: BlockSplice[] = [];
  for (const position of positions) {
    const block = await blockAt(position);
    if (step.file === undefined) blocks.pin(position, block);
    // The batch gives back the memory of each block that it has written.
    else content.memory.pool.share(block.bytes);
    splices.push({ from: position, to: position + 1, blocks: [block] });
  }
  content.memory.pool.giveBack(buffer);
  return { splices, dropped: 0, next: at < index.length ? index.at(at) : undefined };
}
