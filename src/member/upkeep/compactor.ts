/**
 * Frees the revisions that a compaction made unreadable: first in the index in memory, then in the store, in slices with
 * other work in between. The decision is stored, and each start derives from it what is dead. Afterwards the store gives back
 * the disk space, at the pace that it asks for.
 *
 * A compaction that is decided while an older one is carried out waits for it. Until the new decision is durable its
 * revisions must stay: after a crash they can be read again.
 */

import type { Revision } from "../../base/brand.js";
import { isStoreError } from "../../base/etcd/errors.js";
import { sleepAt } from "../../base/etcd/failpoint.js";
import { limits } from "../../base/limits.js";
import { CompactionHash } from "../../core/mvcc/compaction-hash.js";
import type { HeldRevisions } from "../../core/mvcc/range/held-revisions.js";
import type { PartContext } from "../context.js";
import { News } from "../news.js";
import type { StoreKeeper } from "../store/store-keeper.js";
import { pause } from "../timers/pause.js";

const caller = "member/compactor";
/** How often a compaction looks whether the answers that it waits for are done, or have stalled. */
const heldPollMs = 100;

export class Compactor {
  private running: Promise<void> | undefined;
  private isReclaiming = false;
  private stopped = false;
  /** Calls of `finished` that wait. */
  private waiting = 0;

  constructor(
    private readonly deps: PartContext<
      "core" | "clock" | "logger" | "driver" | "headroom" | "memoryShortage" | "fail"
    > & {
      readonly keeper: StoreKeeper;
    },
  ) {
    deps.driver.on("behind", News.Upkeep, ({ compactionDue }) => {
      if (compactionDue) this.start();
    });
    // A start, a snapshot and a change of the free space bring work too.
    deps.driver.onTick(() => void this.reclaim());
  }

  /** Starts the work where a compaction was decided and is not finished. */
  start(): void {
    if (this.running !== undefined || this.stopped || this.deps.keeper.busy) return;
    const { mvcc } = this.deps.core.state;
    if (mvcc.compactedRevision <= this.deps.keeper.store.compactedRevision) return;
    this.running = this.run(mvcc.compactedRevision)
      .catch((error: unknown) => this.failed(error))
      .finally(() => {
        this.running = undefined;
        void this.reclaim();
        // One that was decided while an older one ran begins after it.
        this.start();
      });
  }

  /** Resolves when all compactions decided before are finished. */
  async finished(): Promise<void> {
    this.start();
    this.waiting++;
    while (this.running !== undefined) await this.running;
    this.waiting--;
  }

  /** Starts no further compaction. One that runs ends when the store is closed, after its current slice. */
  stop(): void {
    this.stopped = true;
  }

  private failed(error: unknown): void {
    // The store was closed, for good or to be replaced: a new one comes with `compactionDue`.
    if (this.stopped || isStoreError(error, "Stopped")) return;
    this.stopped = true;
    this.deps.fail(error);
  }

  /** Runs until the store has no more space to give back. */
  private async reclaim(): Promise<void> {
    if (this.isReclaiming) return;
    const { keeper, clock } = this.deps;
    this.isReclaiming = true;
    try {
      while (!this.stopped && keeper.readable) {
        const step = keeper.store.reclaim();
        if (step === undefined) return;
        const { restMs } = await step;
        await (restMs > 0 ? pause(clock, restMs) : keeper.store.nextStep());
      }
    } catch (error) {
      this.failed(error);
    } finally {
      this.isReclaiming = false;
    }
  }

  /** Resolves when no answer needs the revisions below `revision`, or when it has waited too long for slow clients. */
  private async answersSent(held: HeldRevisions, revision: Revision): Promise<void> {
    const { clock, headroom, memoryShortage } = this.deps;
    const untilMs = clock.monotonicMs() + limits.heldRevisionsMsMax;
    while (held.holdsBelow(revision) && clock.monotonicMs() < untilMs && !this.stopped) {
      await pause(clock, heldPollMs);
      const isUrgent = this.waiting > 0 || (headroom.shortage(0) ?? memoryShortage("keys")) !== undefined;
      // Not the measured time: while this process stands still, no reader can make progress.
      if (isUrgent) held.releaseStalled(revision, heldPollMs);
    }
    held.releaseBelow(revision);
  }

  private async run(revision: Revision): Promise<void> {
    const { keeper, clock, logger, headroom } = this.deps;
    const state = this.deps.core.state;
    const startedMs = clock.monotonicMs();
    const { compactedBefore } = state.mvcc;
    // A compaction that an earlier process began may have freed records already, and its hash would differ.
    const hash =
      compactedBefore === undefined
        ? undefined
        : new CompactionHash({
            revision,
            compactedBefore,
            isBeforeFinished: compactedBefore === keeper.store.compactedRevision,
          });
    await sleepAt("compactBeforeCommitScheduledCompact");
    // The decision must be durable before the first block goes, or a crash would show keys without their past.
    await keeper.flushTo(this.deps.core.applied);
    await sleepAt("compactAfterCommitScheduledCompact");
    await this.answersSent(state.mvcc.held, revision);
    while (!this.stopped && state.mvcc.pruneSlice(revision)) await keeper.store.nextStep();
    const { store } = keeper;
    if (this.stopped || state !== this.deps.core.state) return;
    await store.compact(
      revision,
      (record) => {
        const isAlive = state.mvcc.isAlive(record, revision);
        hash?.take(record, isAlive);
        return isAlive;
      },
      (run) => hash?.takeRun(run),
    );
    // The next part of a large delete counts on the freed space.
    await headroom.measure();
    if (this.stopped || state !== this.deps.core.state) return;
    const hashed = hash?.result();
    if (hashed !== undefined) state.mvcc.compactionHashes.keep(hashed);
    await sleepAt("compactBeforeSetFinishedCompact");
    await sleepAt("compactAfterSetFinishedCompact");
    logger.info(caller, "finished scheduled compaction", {
      "compact-revision": revision,
      took: `${(clock.monotonicMs() - startedMs).toFixed(3)}ms`,
      "current-db-size-bytes": store.sizeBytes,
      "current-db-size-in-use-bytes": store.sizeInUseBytes,
    });
  }
}
