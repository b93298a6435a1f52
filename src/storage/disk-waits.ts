/**
 * The writes that wait because the disk has no space for them. Each check of the disk (disk-headroom.ts) lets them try again.
 * Free bytes do not show that they wait: a file system also refuses writes without a free inode, or above a quota.
 */
import type { Logger } from "../base/logger.js";

const caller = "storage/disk-headroom";

export class DiskWaits {
  /** Writes wait only between `start` and `stop`, because no check would wake them. */
  private phase: "starting" | "running" | "blocked" | "stopped" = "starting";
  private readonly waiters: (() => void)[] = [];
  /** True if a write has failed since the last check. It may be trying the reserve, and wait again afterwards. */
  private hasFailed = false;

  constructor(private readonly logger: Logger) {}

  get isStarting(): boolean {
    return this.phase === "starting";
  }

  /** See `DiskHeadroom.isBlocked`. */
  get isBlocked(): boolean {
    return this.phase === "blocked";
  }

  start(): void {
    this.phase = "running";
  }

  stop(): void {
    this.phase = "stopped";
    this.retry();
  }

  noteFailure(): void {
    this.hasFailed = true;
  }

  /** Resolves after the next check. False if there will be none. `error`: what the system said, if the write was tried. */
  async wait(error?: unknown): Promise<boolean> {
    if (this.phase === "starting" || this.phase === "stopped") return false;
    if (this.phase === "running")
      this.logger.warn(caller, "the disk is full; writes wait for free space", error ? { error } : {});
    this.phase = "blocked";
    await new Promise<void>((resolve) => this.waiters.push(resolve));
    return true;
  }

  /** Call it after each check. */
  retry(): void {
    if (this.isBlocked && this.waiters.length === 0 && !this.hasFailed) {
      this.phase = "running";
      this.logger.info(caller, "the disk accepts writes again");
    }
    this.hasFailed = false;
    for (const wake of this.waiters.splice(0)) wake();
  }
}
