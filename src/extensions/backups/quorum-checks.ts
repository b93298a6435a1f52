/**
 * Bounds the times of writes from below. A member knows only when it has applied an entry, and after a restart, a pause or a partition
 * that is long after the client got its answer. But what it applies after a linearizable read was committed after that read began.
 */
import type { EpochMs } from "../../base/brand.js";
import type { Clock } from "../../core/ports/clock.js";
import { archiveLimits } from "./limits.js";

/** The other half is for the read itself. */
const intervalMs = archiveLimits.timeErrorMsMax / 2;

export class QuorumChecks {
  /** Everything that was committed before this time is applied; 0 before the first read. */
  confirmedMs: EpochMs = 0;
  private askedMs = Number.NEGATIVE_INFINITY;
  private underWay = 0;

  constructor(
    private readonly catchUp: () => Promise<void>,
    private readonly clock: Pick<Clock, "nowMs" | "monotonicMs">,
  ) {}

  get isBusy(): boolean {
    return this.underWay > 0;
  }

  get isDue(): boolean {
    return this.clock.monotonicMs() - this.askedMs >= intervalMs;
  }

  /** Makes a linearizable read. False without a quorum. */
  async confirm(): Promise<boolean> {
    const startedMs = this.clock.nowMs();
    this.askedMs = this.clock.monotonicMs();
    this.underWay++;
    try {
      await this.catchUp();
      this.confirmedMs = startedMs;
      return true;
    } catch {
      return false;
    } finally {
      this.underWay--;
    }
  }
}
