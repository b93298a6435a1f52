/**
 * Decides whether a write and its fdatasync run on the event loop or in the thread pool. It is asked only at a lone voter.
 * With several voters, a member must serve while its disk is stalled, so it always uses the pool.
 *
 * The event loop is faster for small batches. Measured on ext4 over a virtual NVMe disk, two cores, 400-byte appends
 * into allocated space: write + fdatasync take 105 to 115 µs on the loop and 170 to 230 µs in the pool, because of
 * two handovers between threads. But a sync on the loop blocks all other work, so it is only right while the disk
 * answers in a fraction of a millisecond. It is also only right for small batches: few clients wait for them, so
 * latency counts. With a large batch many clients wait, and the loop should prepare the next batch during the sync.
 *
 * A write without a sync goes to the page cache (32 KB: 10 to 20 µs) and does not wait for the disk, so it runs on
 * the loop even if the disk is slow. The pool needs ten times as much CPU time for it. It can still block when
 * the system throttles writes or the file system's journal is full.
 *
 * A shared disk stalls now and then: one answer in a hundred takes milliseconds. Leaving the loop for that would make
 * the other ninety-nine slower, so stalls have a budget. The time that the loop waited beyond `fastMs` is added to a
 * debt, and a fifth of the elapsed time is subtracted from it. When the debt exceeds `debtMsMax`, everything goes to
 * the pool until the debt is zero. Example: after an answer of 30 ms the pool is used for the next 150 ms.
 *
 * Durations measured through the pool include the time that the event loop was busy, so only the smallest of a window
 * counts. On the loop they are exact, without the time that the thread waited for a CPU.
 *
 * On a busy machine each handover between threads waits for a CPU, often for several milliseconds. The pool is then
 * the worst choice, and its durations say nothing about the disk. So the loop is tried after each window, and its debt shows
 * whether the disk is slow as well.
 */
export const syncPolicyFigures = {
  /** The loop is used while the disk answers within this time. */
  fastMs: 0.4,
  /** The loop is tried after one of this many syncs in the pool was that fast. */
  windowSyncs: 32,
  /** It is also tried if the event loop had to wait for a CPU for this long at each of them, on average. */
  busyMachineMs: 0.2,
  /** After a slower answer, the wait for a CPU is read around each one for this long. A reading takes 5 µs, too much for a calm machine. */
  watchMs: 10_000,
  /** The average share of time that slower answers may block the loop. */
  debtShare: 0.2,
  /** The debt that sends everything to the pool. */
  debtMsMax: 25,
  /** Larger batches are synced in the pool. This is about fifty puts of 300 bytes, usually from as many clients. */
  loopSyncBytesMax: 16 * 1024,
  /** Larger batches are also written in the pool: copying them into the page cache takes a tenth of a millisecond. */
  loopWriteBytesMax: 256 * 1024,
} as const;

/** All times are in ms of one monotonic clock. */
export class SyncPolicy {
  /** The first answers are awaited on the loop. If the disk is slow, the debt soon shows it. */
  private fast = true;
  private seen = 0;
  private smallestMs = Number.POSITIVE_INFINITY;
  /** The event loop's wait for a CPU, in total, at the start of the window. */
  private waitedMs = 0;
  /** The debt as of `debtAtMs`. */
  private debtMs = 0;
  private debtAtMs = 0;
  private inDebt = false;
  private watchUntilMs = 0;
  /** The wait for a CPU before the operation on the loop, while it is watched. */
  private waitedBeforeMs: number | undefined;

  /** `processorWaitMs` returns how long the event loop has waited for a CPU so far. */
  constructor(private readonly processorWaitMs: () => number) {}

  /** True if a write of this size should run on the event loop. */
  writesOnLoop(sizeBytes: number, nowMs: number): boolean {
    return sizeBytes <= syncPolicyFigures.loopWriteBytesMax && !this.mustRepay(nowMs);
  }

  /** True if its fdatasync should run there too. */
  syncsOnLoop(sizeBytes: number, nowMs: number): boolean {
    return this.fast && sizeBytes <= syncPolicyFigures.loopSyncBytesMax && !this.mustRepay(nowMs);
  }

  /** Call before a write or an fdatasync on the event loop. */
  beginsOnLoop(nowMs: number): void {
    this.waitedBeforeMs = nowMs < this.watchUntilMs ? this.processorWaitMs() : undefined;
  }

  /** Call after it, at `nowMs`. */
  tookOnLoop(tookMs: number, nowMs: number): void {
    const { fastMs, debtMsMax, watchMs } = syncPolicyFigures;
    if (tookMs <= fastMs) return;
    this.watchUntilMs = nowMs + watchMs;
    const { waitedBeforeMs } = this;
    const durationMs = tookMs - (waitedBeforeMs === undefined ? 0 : this.processorWaitMs() - waitedBeforeMs);
    if (durationMs <= fastMs) return;
    this.payOff(nowMs);
    this.debtMs += durationMs - fastMs;
    if (this.debtMs <= debtMsMax) return;
    this.inDebt = true;
    // The disk may have become slower for good, so it must pass the test in the pool again.
    this.fast = false;
    this.seen = 0;
    this.smallestMs = Number.POSITIVE_INFINITY;
  }

  /** Call after an fdatasync in the pool. `durationMs` is the time from the call to its answer. */
  syncedInPool(durationMs: number): void {
    if (this.fast) return;
    const { windowSyncs, busyMachineMs, fastMs } = syncPolicyFigures;
    if (this.seen === 0) this.waitedMs = this.processorWaitMs();
    this.smallestMs = Math.min(this.smallestMs, durationMs);
    this.seen++;
    if (this.seen < windowSyncs) return;
    this.seen = 0;
    this.fast =
      this.smallestMs <= fastMs || this.processorWaitMs() - this.waitedMs > windowSyncs * busyMachineMs;
    this.smallestMs = Number.POSITIVE_INFINITY;
  }

  /**
   * Once the limit is exceeded, the pool is used until the debt is zero, so that the choice does not flip back and
   * forth.
   */
  private mustRepay(nowMs: number): boolean {
    if (!this.inDebt) return false;
    this.payOff(nowMs);
    this.inDebt = this.debtMs > 0;
    return this.inDebt;
  }

  private payOff(nowMs: number): void {
    const paidMs = (nowMs - this.debtAtMs) * syncPolicyFigures.debtShare;
    this.debtMs = Math.max(0, this.debtMs - paidMs);
    this.debtAtMs = nowMs;
  }
}
