/**
 * Decides when another snapshot may begin. Unlike other long answers, a snapshot keeps its memory until its end, so a reservation that expires
 * (memory/reservations.ts) does not bound it.
 */
import { limits } from "../../../base/limits.js";
import { pause } from "../../../base/timers.js";
import { Pressure } from "../../../memory/gauge.js";
import type { LongCall } from "../long-work.js";

export class SnapshotRoom {
  private heldBytes = 0;
  private freed = new AbortController();

  constructor(private readonly bytesMax: () => number) {}

  /** Only one caller may wait at a time. Clients that do not read must not stop all backups, so while memory is free the wait has a limit. */
  async wait(call: LongCall): Promise<void> {
    while (this.heldBytes > this.bytesMax() && !call.cancelled) {
      this.freed = new AbortController();
      await pause(limits.snapshotWaitMs, this.freed.signal, false);
      if (!this.freed.signal.aborted && call.account.pressure === Pressure.None) return;
    }
  }

  /** Returns the function that gives the bytes back. */
  take(bytes: number): () => void {
    this.heldBytes += bytes;
    return () => {
      this.heldBytes -= bytes;
      this.freed.abort();
    };
  }
}
