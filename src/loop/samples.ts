/** One sample of the event loop twice a second, for all who watch the process. It shares the timer that an idle process has anyway. */
import { freezeMs, sharedInterval, sharedIntervalMs } from "../base/async/shared-interval.js";
import type { LoopSource } from "./port.js";

export interface Sample {
  /** The CPU time as a part of one core, over `sharedIntervalMs`. */
  readonly cpuPart: number;
}

export class Samples {
  private readonly readers = new Set<{ readonly read: ((sample: Sample) => void) | undefined }>();
  private stopTimer: (() => void) | undefined;
  private sampledMs = 0;
  private caughtUpMs = 0;
  /** The CPU time at the last sample, while anybody reads it. */
  private cpuMs: number | undefined;

  constructor(private readonly source: LoopSource) {}

  /** True after a freeze of this process in which a sample was missed, for as long as that lasted: input has piled up. */
  get wasFrozen(): boolean {
    const nowMs = this.source.nowMs();
    return this.stopTimer !== undefined && (nowMs - this.sampledMs > freezeMs || nowMs < this.caughtUpMs);
  }

  /** Samples until the result is called. Without `read`, only for `wasFrozen`. */
  watch(read?: (sample: Sample) => void): () => void {
    const reader = { read };
    this.readers.add(reader);
    if (read !== undefined) this.cpuMs = this.source.cpuMs();
    if (this.stopTimer === undefined) this.sampledMs = this.source.nowMs();
    this.stopTimer ??= sharedInterval(sharedIntervalMs, () => this.take());
    return () => {
      this.readers.delete(reader);
      if (this.readers.size > 0) return;
      this.stopTimer?.();
      this.stopTimer = this.cpuMs = undefined;
    };
  }

  private take(): void {
    const { cpuMs: beforeMs } = this;
    const nowMs = this.source.nowMs();
    const gapMs = nowMs - this.sampledMs;
    if (gapMs > freezeMs) this.caughtUpMs = Math.max(this.caughtUpMs, nowMs + gapMs);
    this.sampledMs = nowMs;
    if (beforeMs === undefined) return;
    this.cpuMs = this.source.cpuMs();
    const sample = { cpuPart: (this.cpuMs - beforeMs) / sharedIntervalMs };
    for (const { read } of this.readers) read?.(sample);
  }
}
