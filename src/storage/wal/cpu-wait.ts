/**
 * Tells waiting for the disk from waiting for a CPU. On a busy machine a thread that slept for a moment, for instance in an
 * fdatasync, gets a CPU only some milliseconds later. The disk is not to blame for that time.
 */
import { closeSync, openSync, readSync } from "node:fs";
import { syncPolicyFigures } from "./sync-policy.js";

/** After a slow operation, the following ones are watched for this long. A reading takes 5 µs, too much for a calm machine. */
const watchMs = 10_000;

export class CpuWait {
  /** Undefined on systems without Linux' scheduler statistics. */
  private file: number | undefined;
  private readonly text = Buffer.alloc(64);
  private watchUntilMs = 0;
  private beforeMs: number | undefined;

  constructor() {
    try {
      // The descriptor stays bound to the thread that opened it.
      this.file = openSync("/proc/thread-self/schedstat", "r");
    } catch {
      this.file = undefined;
    }
  }

  /** How long this thread has waited for a CPU since it began; 0 if that is unknown. */
  totalMs(): number {
    if (this.file === undefined) return 0;
    // "<time on a CPU> <time waited for one> <number of turns>", in nanoseconds.
    const length = readSync(this.file, this.text, 0, this.text.length, 0);
    return Number(this.text.toString("latin1", 0, length).split(" ")[1]) / 1e6;
  }

  /** Call before a disk operation on this thread. */
  begin(nowMs: number): void {
    this.beforeMs = nowMs < this.watchUntilMs ? this.totalMs() : undefined;
  }

  /** Returns the part of `durationMs`, the time since `begin`, that the disk took. */
  diskMs(durationMs: number, nowMs: number): number {
    if (durationMs <= syncPolicyFigures.fastMs) return durationMs;
    this.watchUntilMs = nowMs + watchMs;
    if (this.beforeMs === undefined) return durationMs;
    return Math.max(0, durationMs - (this.totalMs() - this.beforeMs));
  }

  close(): void {
    if (this.file !== undefined) closeSync(this.file);
    this.file = undefined;
  }
}
