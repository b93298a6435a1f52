/** Measures where the archiver's time has gone since it last kept up, so that a gap or a delay is blamed on the right thing. */

import type { Clock } from "../../core/ports/clock.js";
import type { BackupProblem } from "./problem.js";
import type { WriteCost } from "./storage/archive-writer.js";

export class LagCause {
  /** The time spent encoding, on the event loop and in the codec. */
  private encodingMs = 0;
  private storeMs = 0;
  /** Set while a write runs. */
  private writingSinceMs: number | undefined;

  constructor(private readonly clock: Pick<Clock, "monotonicMs">) {}

  /** Adds the cause to `symptom`, unless the archive has kept up. A write that hangs counts for the store. */
  explain(symptom: string): BackupProblem {
    const storeMs = this.storeMs + this.writingMs;
    if (this.encodingMs + storeMs === 0) return { text: symptom };
    const percent = (ms: number): string =>
      `${Math.round((100 * ms) / (this.encodingMs + storeMs))} % of the time`;
    if (this.encodingMs <= storeMs)
      return { text: `${symptom}: waiting for the backup disk or bucket took ${percent(storeMs)}` };
    return {
      text: `${symptom}: writes arrive faster than this member's CPU encodes, compresses and encrypts them, which took ${percent(this.encodingMs)}`,
      advice: "Slow the writes down, or give the member more CPU time",
    };
  }

  /** Counts the pause between two steps of encoding. It is long if requests keep the event loop busy. */
  async encoding(pause: Promise<unknown>): Promise<void> {
    const startedMs = this.clock.monotonicMs();
    await pause;
    this.encodingMs += this.clock.monotonicMs() - startedMs;
  }

  async writing(write: () => Promise<WriteCost>): Promise<void> {
    this.writingSinceMs = this.clock.monotonicMs();
    try {
      const { codecMs } = await write();
      this.encodingMs += codecMs;
      this.storeMs -= codecMs;
    } finally {
      this.storeMs += this.writingMs;
      this.writingSinceMs = undefined;
    }
  }

  keptUp(): void {
    this.encodingMs = 0;
    this.storeMs = 0;
  }

  private get writingMs(): number {
    return this.writingSinceMs === undefined ? 0 : this.clock.monotonicMs() - this.writingSinceMs;
  }
}
