/**
 * Gives back the space of dead revisions. A compaction copies nothing: it marks them (compaction.ts), and drops the blocks that are all
 * dead. The rest follows in the background, one step with each heartbeat: sparse files are emptied one after the other, the emptiest first,
 * and what does not fit on the disk is skipped. Reads and writes continue between the steps.
 */
import { assert } from "../../base/assert.js";
import type { Revision } from "../../base/brand.js";
import { StoreError } from "../../base/etcd/errors.js";
import { failpoints, sleepAt } from "../../base/etcd/failpoint.js";
import { limits } from "../../base/limits.js";
import type { LiveRun } from "../../core/mvcc/compaction-hash.js";
import type { RevisionId } from "../../core/mvcc/contract.js";
import type { RevisionAlive } from "../../core/ports/revision-store.js";
import { type BlockChoice, planStep, type RewriteStep, splicesOf } from "./block-rewrite.js";
import { Compaction } from "./compaction.js";
import type { DurableContent } from "./durable-content.js";
import {
  emptiestFirst,
  levelBlocks,
  liveParts,
  oldestPin,
  type Rewrite,
  reclaimRanges,
  sparseFiles,
} from "./reclaim-plan.js";
import type { RevisionStoreDeps } from "./store-deps.js";
import type { WriteTurns } from "./write-turns.js";

const caller = "storage/leveldb";
const firstRevision: RevisionId = { main: 0, sub: 0 };

/** Yields after each batch. */
type Batches<Result = void> = AsyncGenerator<void, Result>;

export class Reclaimer {
  private isCompacting = false;
  private defragmentations = 0;
  /** The background's pass over the store. */
  private round: Batches | undefined;
  /** True if revisions were marked since the last round began. */
  private hasNewDead = false;
  /** True if the last round has left work for another one. */
  private isRoundDue = (): boolean => false;
  /** Those that the last compaction has kept; unknown after a start. */
  private liveRevisions = Number.POSITIVE_INFINITY;

  constructor(
    private readonly store: { readonly content: DurableContent; readonly turns: WriteTurns },
    private readonly deps: RevisionStoreDeps,
  ) {}

  /** See the port. */
  async compact(upTo: Revision, alive: RevisionAlive, skipped?: (run: LiveRun) => void): Promise<void> {
    assert(!this.isCompacting, "one compaction at a time");
    const { clock, observer, yieldTurn } = this.deps;
    const startedMs = clock.monotonicMs();
    const compaction = new Compaction(this.store.content, { upTo, alive, skipped, yieldTurn });
    this.isCompacting = true;
    try {
      while (await this.markAndRest(compaction));
      await sleepAt("compactBeforeCommitBatch");
      await this.dropDeadBlocks();
      await sleepAt("compactAfterCommitBatch");
    } finally {
      this.isCompacting = false;
    }
    this.liveRevisions = compaction.counts.live;
    this.hasNewDead = true;
    observer.compacted(clock.monotonicMs() - startedMs);
  }

  /** See the port. */
  async restoreMarks(upTo: Revision, alive: RevisionAlive): Promise<void> {
    const { content, turns } = this.store;
    const { yieldTurn } = this.deps;
    const compaction = new Compaction(content, { upTo, alive, isOnlyNoted: true, yieldTurn });
    while (await turns.run(() => compaction.markSlice()));
    this.hasNewDead = true;
  }

  /** One step in the background, which copies about `reclaimStepBytes`. Returns false if there was nothing to do. */
  async step(): Promise<boolean> {
    if (this.defragmentations > 0) return false;
    if (this.round === undefined && !this.hasNewDead && !this.isRoundDue()) return false;
    this.round ??= this.reclaimRound();
    if ((await this.round.next()).done === true) this.round = undefined;
    return true;
  }

  /** See the port. */
  async defragment(): Promise<void> {
    const { clock, observer, logger } = this.deps;
    this.store.turns.check();
    const startedMs = clock.monotonicMs();
    observer.defragmenting(true);
    this.defragmentations++;
    try {
      await sleepAt("defragBeforeCopy");
      const failure = failpoints.defragOpenFileError?.() ?? failpoints.defragdbFail?.();
      if (failure !== undefined) throw new StoreError({ code: "Other", status: "Unknown", text: failure });
      const isErased = await this.eraseDead();
      await sleepAt("defragBeforeRename");
      const { hasViews } = this.store.content;
      const isMerged = await this.mergeTables("finished defragmenting directory");
      if (hasViews || !isErased || !isMerged) {
        const reason = hasViews ? "a snapshot or a hash is being read" : "the disk is too full";
        logger.warn(caller, "compacted revisions may remain on disk; defragment again later", { reason });
      }
      observer.defragmented(clock.monotonicMs() - startedMs);
    } finally {
      this.defragmentations--;
      observer.defragmenting(false);
    }
  }

  /** Returns false after the last slice. */
  private async markAndRest(compaction: Compaction): Promise<boolean> {
    const { turns } = this.store;
    const { clock, observer, restAfter } = this.deps;
    const before = { ...compaction.counts };
    const hasMore = await turns.write(async () => {
      const startedMs = clock.monotonicMs();
      await sleepAt("compactAfterAcquiredBatchTxLock");
      const isUnfinished = await compaction.markSlice();
      observer.sliceCompacted(clock.monotonicMs() - startedMs);
      return isUnfinished;
    });
    const { live, dead } = compaction.counts;
    if (dead > before.dead) observer.dropped(dead - before.dead);
    await restAfter({ revisions: live + dead, before: before.live + before.dead }, () => turns.isStopped);
    return hasMore;
  }

  /** Only deletes keys of LevelDB, and then the files without a block. So it does not ask for free space. */
  private async dropDeadBlocks(): Promise<void> {
    const { content, turns } = this.store;
    for (let from: RevisionId | undefined = firstRevision; from !== undefined; )
      from = (await this.writeStep(from, (_position, keptBytes) => keptBytes === 0)).next;
    await turns.run(() => content.files.removeEmpty());
  }

  private async *reclaimRound(): Batches {
    const { content, turns } = this.store;
    const { livePart, liveRevisions } = this;
    this.hasNewDead = false;
    await this.dropDeadBlocks();
    const inLevel = levelBlocks(content.blocks.index, livePart);
    // LevelDB gives nothing back at once, so this may not borrow from the reserve.
    if (this.deps.headroom.fits(inLevel.copyBytes, "kept")) yield* this.rewrite(inLevel);
    await this.reclaimGarbage();
    let hasFreed = false;
    let skippedBytes = Number.POSITIVE_INFINITY;
    // In a turn, because the blocks of a running batch would look like garbage.
    for (const rewrite of await turns.run(async () => emptiestFirst(content, livePart))) {
      if (yield* this.rewrite(rewrite)) hasFreed = true;
      else skippedBytes = Math.min(skippedBytes, rewrite.copyBytes);
      // Other files may be emptier now.
      if (hasFreed && this.hasNewDead) break;
    }
    const pin = await turns.run(async () => oldestPin(content, { livePart, liveRevisions }));
    if (pin !== undefined) {
      if (yield* this.rewrite(pin)) hasFreed = true;
      else skippedBytes = Math.min(skippedBytes, pin.copyBytes);
    }
    // The puts that went may have pinned tombstones.
    this.isRoundDue = () =>
      hasFreed || this.livePart > livePart || (Number.isFinite(skippedBytes) && this.fits(skippedBytes));
  }

  /** Removes all dead records from the blocks and their files. Returns false if a rewrite did not fit. */
  private async eraseDead(): Promise<boolean> {
    for (let failed = Number.POSITIVE_INFINITY; ; ) {
      const failedBefore = failed;
      failed = await this.rewriteAllSparse();
      // All dead puts are gone, so another pass takes the tombstones that they have pinned.
      if (failed === 0) return (await this.rewriteAllSparse()) === 0;
      if (failed >= failedBefore) return false;
    }
  }

  /** Oldest first, so that few tombstones are copied. Returns the number of rewrites that did not fit. */
  private async rewriteAllSparse(): Promise<number> {
    const { content } = this.store;
    await this.dropDeadBlocks();
    let failed = 0;
    for (const rewrite of [
      levelBlocks(content.blocks.index, liveParts.all),
      ...sparseFiles(content, liveParts.all),
    ]) {
      const batches = this.rewrite(rewrite);
      let batch = await batches.next();
      for (; batch.done !== true; batch = await batches.next()) await this.deps.yieldTurn();
      if (!batch.value) failed++;
    }
    return failed;
  }

  /** Returns false as soon as the rest does not fit on the disk. */
  private async *rewrite({ file, isChosen, copyBytes }: Rewrite): Batches<boolean> {
    const { content, turns } = this.store;
    let leftBytes = copyBytes;
    for (let from: RevisionId | undefined = firstRevision; from !== undefined; ) {
      if (leftBytes > 0 && !(await this.fitsNow(leftBytes))) return false;
      if (file !== undefined && from === firstRevision) await turns.run(async () => content.files.seal(file));
      const step: RewriteStep = await this.writeStep(from, isChosen);
      leftBytes -= step.copyBytes;
      from = step.next;
      if (step.runs.length > 0) yield;
    }
    return true;
  }

  private writeStep(from: RevisionId, isChosen: BlockChoice): Promise<RewriteStep> {
    const { content, turns } = this.store;
    return turns.write(async () => {
      const step = planStep(content, from, isChosen);
      if (step.runs.length === 0) return step;
      const splices = await splicesOf(content, step, this.deps.yieldTurn);
      const change = { applied: content.mark.applied, splices, state: new Map() };
      await content.commit(change, () => undefined);
      return step;
    });
  }

  private get livePart(): number {
    return this.deps.headroom.isTight ? liveParts.tight : liveParts.usual;
  }

  /** An emptied file returns more than its copy borrows from the reserve, unless a view holds it: then clients come first. */
  private fits(copyBytes: number): boolean {
    const { headroom } = this.deps;
    if (!this.store.content.hasViews) return headroom.fits(copyBytes, "used");
    return !headroom.isTight && headroom.fits(copyBytes, "kept");
  }

  private async fitsNow(copyBytes: number): Promise<boolean> {
    await this.deps.headroom.measure();
    return this.fits(copyBytes);
  }

  /** LevelDB removes replaced records from disk only when it compacts. This forces it, if they take too much space. */
  private async reclaimGarbage(): Promise<void> {
    const { content } = this.store;
    await content.measure();
    const { onDisk, inUse } = content.levelBytes;
    const bytesMax = this.deps.headroom.isTight ? limits.diskMarginBytesMin : limits.storeGarbageBytesMax;
    if (onDisk - 2 * inUse < bytesMax) return;
    await this.mergeTables("dropped compacted revisions from disk");
  }

  /** Rewrites LevelDB's files without removed records, one range after the other. Logs `done`, or returns false if a merge does not fit. */
  private async mergeTables(done: string): Promise<boolean> {
    const { content, turns } = this.store;
    const bytesBefore = content.diskBytes;
    for (const range of reclaimRanges(content.blocks.index)) {
      turns.check();
      const { onDisk, inUse } = content.levelBytes;
      if (!(await this.fitsNow(Math.min(onDisk, inUse, limits.diskMergeBytesMax)))) return false;
      await content.ordered.reclaim(range);
    }
    await content.measure();
    const fields = {
      "bytes-before": bytesBefore,
      "bytes-after": content.diskBytes,
      "bytes-in-use": content.bytesInUse,
    };
    this.deps.logger.info(caller, done, fields);
    return true;
  }
}
