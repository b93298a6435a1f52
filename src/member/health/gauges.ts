/** Measures this member's disk and CPU for the health detector and for admission control. */
import type { PartContext } from "../context.js";

/** Samples that a figure is made of. One outlier changes neither their median nor their minimum. */
const sampleCount = 5;
/** Older samples say nothing about now. */
const sampleAgeMsMax = 5_000;
/** Delays of the timer that measures the wait for a CPU, in turn. A CPU quota has a period of 100 ms, like the heartbeat: they must not. */
const delaysMs = [13, 37, 23, 31, 17];

/** The last few values of a figure. */
export class RecentSamples {
  private readonly values: number[] = [];
  private next = 0;
  private newestMs = Number.NEGATIVE_INFINITY;

  add(value: number, nowMs: number): void {
    if (nowMs - this.newestMs > sampleAgeMsMax) this.values.length = this.next = 0;
    this.values[this.next] = value;
    this.next = (this.next + 1) % sampleCount;
    this.newestMs = nowMs;
  }

  /** Undefined while there are too few recent samples. */
  min(nowMs: number): number | undefined {
    return this.isComplete(nowMs) ? Math.min(...this.values) : undefined;
  }

  /** Undefined while there are too few recent samples. */
  median(nowMs: number): number | undefined {
    return this.isComplete(nowMs) ? this.values.toSorted((a, b) => a - b)[sampleCount >> 1] : undefined;
  }

  /** The newest value, however old; 0 without any. */
  get last(): number {
    return this.values.at(this.next - 1) ?? 0;
  }

  private isComplete(nowMs: number): boolean {
    return this.values.length === sampleCount && nowMs - this.newestMs <= sampleAgeMsMax;
  }
}

/**
 * Measures how long the disk takes for a write to the log, without the turns in which a busy event loop could not see its end.
 *
 * Example: two writes of two calls each take 300 ms at a member that is never idle. One spans 2 turns, so the disk may have taken no time at all. The other
 * spans 30, so it took 280 ms.
 */
export class DiskGauge {
  private readonly samplesMs = new RecentSamples();
  private readonly began = { atMs: 0, idleMs: 0, turnCount: 0 };

  constructor(private readonly deps: PartContext<"loop">) {}

  /**
   * The sync time of a typical recent write, or of the last one if that took twice as long. Clients fail within the three syncs that the
   * median needs to follow.
   */
  diskMs(nowMs: number): number {
    const { last } = this.samplesMs;
    const median = this.samplesMs.median(nowMs) ?? last;
    return last > 2 * median ? last : median;
  }

  begin(nowMs: number): void {
    const { began, deps } = this;
    began.atMs = nowMs;
    began.idleMs = deps.loop.readings.idleMs();
    began.turnCount = deps.loop.readings.turnCount();
  }

  /** `handovers` counts the calls to the thread pool. Each comes back in a later turn. */
  end(nowMs: number, handovers: number): void {
    const { began, deps } = this;
    const tookMs = nowMs - began.atMs;
    const busyMs = tookMs - (deps.loop.readings.idleMs() - began.idleMs);
    const turns = Math.max(handovers, deps.loop.readings.turnCount() - began.turnCount);
    this.samplesMs.add(tookMs - (handovers * busyMs) / turns, nowMs);
  }
}

/**
 * Measures how late a timer fires, less the CPU time that the process used meanwhile. A member that is busy with its own work is
 * not starved: another leader would be as busy.
 */
export class CpuWaitGauge {
  readonly waitsMs = new RecentSamples();
  private cancel: (() => void) | undefined;
  private count = 0;

  constructor(private readonly deps: PartContext<"clock" | "loop">) {}

  /** Takes one sample, unless one is under way. Each ms of CPU time explains `ownFactor` ms of lateness. */
  sample(ownFactor = 1): void {
    if (this.cancel !== undefined) return;
    const { clock, loop } = this.deps;
    const delayMs = delaysMs[this.count++ % delaysMs.length]!;
    const dueMs = clock.monotonicMs() + delayMs;
    const usedMs = loop.readings.cpuMs();
    this.cancel = clock.after(delayMs, () => {
      this.cancel = undefined;
      const nowMs = clock.monotonicMs();
      this.waitsMs.add(Math.max(0, nowMs - dueMs - ownFactor * (loop.readings.cpuMs() - usedMs)), nowMs);
    });
  }

  stop(): void {
    this.cancel?.();
  }
}
