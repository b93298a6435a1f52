/**
 * Gives back the space of dead revisions. A compaction copies nothing: it marks them (compaction.ts), and drops the blocks that are all
 * dead. The rest follows in the background, in steps (reclaim-pace.ts): sparse files are emptied one after the other, the emptiest first,
 * and what does not fit on the disk is skipped. Reads and writes continue between the steps.
 */
import { assert } from "../../../base/assert.js";
import type { Revision } from "../../../base/brand.js";
import { StoreError } from "../../../base/etcd/errors.js";
import { failpoints, sleepAt } from "../../../base/etcd/failpoint.js";
import { limits } from "../../../base/limits.js";
import type { LiveRun } from "../../../core/mvcc/compaction-hash.js";
import type { RevisionId } from "../../../core/mvcc/contract.js";
import type { ReclaimStep, RevisionAlive } from "../../../core/ports/revision-store.js";
import type { DurableContent } from "../durable-content.js";
import type { RevisionStoreDeps } from "../store-deps.js";
import type { WriterLock } from "../writer-lock.js";
import { type BlockChoice, planStep, type RewriteStep, splicesOf } from "./block-rewrite.js";
import { Compaction } from "./compaction.js";
import { ReclaimPace, type StepBytes } from "./reclaim-pace.js";
import {
  emptiestFirst,
  levelBlocks,
  liveParts,
  oldestPin,
  type Rewrite,
  reclaimRanges,
  sparseFiles,
} from "./reclaim-plan.js";

const caller = "storage/leveldb";
const firstRevision: RevisionId = { main: 0, sub: 0 };

/** Yields after each batch. */
type Batches<Result = void> = AsyncGenerator<StepBytes, Result>;

export class Reclaimer {
  private isCompacting = false;
  private defragmentations = 0;
  /** The background's pass over the store. */
  private round: Batches | undefined;
  /** True if revisions were marked since the last round began. */
  private hasNewDead = false;
  /** True if the last round has left work for another one. */
  private isRoundDue = (): boolean => false;
  /** Undefined while the background has no work. */
  private pace: ReclaimPace | undefined;
  private runningStep: Promise<ReclaimStep> | undefined;
  /** True if the running or the next step merges LevelDB's tables. That takes too long for a flush to wait. */
  private isMerging = false;
  /** True if blocks were removed since the last forced merge. LevelDB's tables may still hold them, or their heads. */
  private hasUnmerged = false;

  constructor(
    private readonly store: { readonly content: DurableContent; readonly writerLock: WriterLock },
    private readonly deps: RevisionStoreDeps,
  ) {}

  /** See the port. */
  async compact(upTo: Revision, alive: RevisionAlive, skipped?: (run: LiveRun) => void): Promise<void> {
    assert(!this.isCompacting, "one compaction at a time");
    const { clock, observer } = this.deps;
    const startedMs = clock.monotonicMs();
    const compaction = new Compaction(this.store.content, { upTo, alive, skipped });
    this.isCompacting = true;
    try {
      while (await this.markAndRest(compaction));
      await sleepAt("compactBeforeCommitBatch");
      await this.dropDeadBlocks();
      await sleepAt("compactAfterCommitBatch");
    } finally {
      this.isCompacting = false;
    }
    this.hasNewDead = true;
    this.pace?.compacted();
    observer.compacted(clock.monotonicMs() - startedMs);
  }

  /** See the port. */
  async restoreMarks(upTo: Revision, alive: RevisionAlive): Promise<void> {
    const { content, writerLock } = this.store;
    const compaction = new Compaction(content, { upTo, alive, isOnlyNoted: true });
    while (await writerLock.run(() => compaction.markSlice()));
    this.hasNewDead = true;
  }

  /** See `reclaim` of the port. A step copies about `reclaimStepBytes`. */
  step(): Promise<ReclaimStep> | undefined {
    if (this.runningStep !== undefined) return this.runningStep;
    if (this.defragmentations > 0 || (this.round === undefined && !this.hasNewDead && !this.isRoundDue())) {
      this.pace = undefined;
      return undefined;
    }
    this.runningStep = this.nextStep().finally(() => {
      this.runningStep = undefined;
    });
    return this.runningStep;
  }

  /** Call after each flush, outside the writer lock. */
  async keepPace(flushedBytes: number): Promise<void> {
    this.pace?.flushed(flushedBytes);
    while (this.pace?.holdsFlush === true && !this.isMerging) await this.step();
  }

  /** See the port. */
  async defragment(): Promise<void> {
    const { clock, observer, logger } = this.deps;
    this.store.writerLock.check();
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
    const { writerLock } = this.store;
    const { clock, observer, restAfter } = this.deps;
    const before = { ...compaction.counts };
    const hasMore = await writerLock.write(async () => {
      const startedMs = clock.monotonicMs();
      await sleepAt("compactAfterAcquiredBatchTxLock");
      const isUnfinished = await compaction.markSlice();
      observer.sliceCompacted(clock.monotonicMs() - startedMs);
      return isUnfinished;
    });
    const { live, dead } = compaction.counts;
    if (dead > before.dead) observer.dropped(dead - before.dead);
    await restAfter(
      { revisions: live + dead, before: before.live + before.dead },
      () => writerLock.isStopped,
    );
    return hasMore;
  }

  /** Only deletes keys of LevelDB, and then the files without a block. So it does not ask for free space. */
  private async dropDeadBlocks(): Promise<void> {
    const { content, writerLock } = this.store;
    for (let from: RevisionId | undefined = firstRevision; from !== undefined;)
      from = (await this.writeStep(from, (_position, keptBytes) => keptBytes === 0)).next;
    await writerLock.run(() => content.files.removeEmpty());
  }

  private async nextStep(): Promise<ReclaimStep> {
    const { clock, headroom } = this.deps;
    const startedMs = clock.monotonicMs();
    this.pace ??= new ReclaimPace();
    this.round ??= this.reclaimRound();
    const batch = await this.round.next();
    if (batch.done === true) this.round = undefined;
    const untilMs = startedMs + (batch.done === true ? 0 : this.pace.stepped(batch.value));
    return { restMs: headroom.isTight ? 0 : Math.max(0, untilMs - clock.monotonicMs()) };
  }

  private async *reclaimRound(): Batches {
    const { content, writerLock } = this.store;
    const { index } = content.blocks;
    const { livePart } = this;
    this.hasNewDead = false;
    await this.dropDeadBlocks();
    yield* this.rewriteLevel(livePart);
    if (await this.hasLevelGarbage()) yield* this.mergeInOwnStep();
    let hasFreed = false;
    let skippedBytes = Number.POSITIVE_INFINITY;
    for (const rewrite of await this.chooseFiles(livePart)) {
      if (yield* this.rewrite(rewrite)) hasFreed = true;
      else skippedBytes = Math.min(skippedBytes, rewrite.copyBytes);
      // Other files may be emptier now.
      if (hasFreed && this.hasNewDead) break;
    }
    const pin = await writerLock.run(async () => oldestPin(index));
    if (pin !== undefined) {
      if (yield* this.rewrite(pin)) hasFreed = true;
      else skippedBytes = Math.min(skippedBytes, pin.copyBytes);
    }
    // The last resort, because it is unknown what a merge frees.
    if (!hasFreed && this.hasUnmerged && this.livePart === liveParts.all) yield* this.mergeInOwnStep();
    // The puts that went may have pinned tombstones.
    this.isRoundDue = () =>
      hasFreed || this.livePart > livePart || (Number.isFinite(skippedBytes) && this.fits(skippedBytes));
  }

  /** LevelDB gives nothing back at once, so this may not borrow from the reserve. If the copy does not fit, only emptier blocks are taken. */
  private async *rewriteLevel(livePart: number): Batches<boolean> {
    for (const part of Object.values(liveParts).sort((a, b) => b - a)) {
      if (part > livePart) continue;
      const rewrite = levelBlocks(this.store.content.blocks.index, part);
      if (this.deps.headroom.fits(rewrite.copyBytes, "kept")) return yield* this.rewrite(rewrite);
    }
    return false;
  }

  /** Runs under the writer lock, because the blocks of a running batch would look like garbage. */
  private chooseFiles(livePart: number): Promise<readonly Rewrite[]> {
    const { content, writerLock } = this.store;
    return writerLock.run(async () => {
      const rewrites = emptiestFirst(content, livePart);
      // The newest file would take the copies of the others, and outgrow its `copyBytes`.
      for (const { file } of rewrites) content.files.seal(file);
      return rewrites;
    });
  }

  /** Removes all dead records from the blocks and their files. Returns false if a rewrite did not fit. */
  private async eraseDead(): Promise<boolean> {
    for (let failed = Number.POSITIVE_INFINITY; ;) {
      const failedBefore = failed;
      failed = await this.rewriteAllSparse();
      // All dead puts are gone, so another pass takes the tombstones that they have pinned.
      if (failed === 0) return (await this.rewriteAllSparse()) === 0;
      if (failed >= failedBefore) return false;
    }
  }

  /** Rewrites the oldest first, so that few tombstones are copied. Returns the number of rewrites that did not fit. */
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
      for (; batch.done !== true; batch = await batches.next()) await this.deps.nextStep();
      if (!batch.value) failed++;
    }
    return failed;
  }

  /** Returns false as soon as the rest does not fit on the disk. */
  private async *rewrite({ file, isChosen, copyBytes }: Rewrite): Batches<boolean> {
    const { content, writerLock } = this.store;
    let leftBytes = copyBytes;
    for (let from: RevisionId | undefined = firstRevision; from !== undefined;) {
      if (leftBytes > 0 && !(await this.fitsNow(leftBytes))) return false;
      if (file !== undefined && from === firstRevision)
        await writerLock.run(async () => content.files.seal(file));
      const step: RewriteStep = await this.writeStep(from, isChosen);
      leftBytes -= step.copyBytes;
      from = step.next;
      if (step.runs.length > 0) yield step;
    }
    return true;
  }

  private writeStep(from: RevisionId, isChosen: BlockChoice): Promise<RewriteStep> {
    const { content, writerLock } = this.store;
    return writerLock.write(async () => {
      const step = planStep(content, from, isChosen);
      if (step.runs.length === 0) return step;
      const splices = await splicesOf(content, step);
      const change = { applied: content.mark.applied, splices, state: new Map() };
      await content.commit(change, () => undefined);
      this.hasUnmerged = true;
      return step;
    });
  }

  private get livePart(): number {
    const { headroom } = this.deps;
    if (!headroom.isTight) return liveParts.usual;
    if (headroom.clientRoomBytes === 0) return liveParts.all;
    // Clients still write, and the copy of a dense file takes their space for a while. So it must gain them as much.
    const { blocks, files } = this.store.content;
    const deadBytes = blocks.index.sizeBytes - blocks.index.liveBytes + files.sizeBytes - files.liveBytes;
    return deadBytes >= files.wholeBytes ? liveParts.all : liveParts.tight;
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

  /** LevelDB removes replaced records from disk only when it compacts. True if they take too much space. */
  private async hasLevelGarbage(): Promise<boolean> {
    const { content } = this.store;
    await content.measure();
    const { onDisk, inUse } = content.levelBytes;
    const bytesMax = this.deps.headroom.isTight ? limits.diskMarginBytesMin : limits.storeGarbageBytesMax;
    return onDisk - 2 * inUse >= bytesMax;
  }

  private async *mergeInOwnStep(): Batches {
    this.isMerging = true;
    yield { readBytes: 0, copyBytes: 0 };
    await this.mergeTables("dropped compacted revisions from disk");
    this.isMerging = false;
  }

  /** Rewrites LevelDB's files without removed records, one range after the other. Logs `done`, or returns false if a merge does not fit. */
  private async mergeTables(done: string): Promise<boolean> {
    const { content, writerLock } = this.store;
    const bytesBefore = content.diskBytes;
    for (const range of reclaimRanges(content.blocks.index)) {
      writerLock.check();
      const { onDisk, inUse } = content.levelBytes;
      if (!(await this.fitsNow(Math.min(onDisk, inUse, limits.diskMergeBytesMax)))) return false;
      await content.ordered.reclaim(range);
    }
    this.hasUnmerged = false;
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
