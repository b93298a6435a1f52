/**
 * Bounds what one step of catch-up sends to a stream. A socket sends all that its client takes in the same turn, and a write needs three turns.
 * Without the bound, a stream with a thousand watches of the same keys would fill its queue of 4 MiB in each turn, however little is written.
 *
 * The quota grows with the writes, so that the watches of a stream gain on a flood unless very many of them get the same events.
 */
import type { StreamOfWatch } from "./watch.js";

export const stepQuotaLimits = {
  /** TLS takes a few ms for this. */
  bytes: 1024 * 1024,
  /** Copies of each new revision, if that is more. With 32 KiB of writes in a turn, only the stream's queue bounds a step. */
  copies: 128,
};

export class StepQuota {
  /** The streams for which an answer must wait for the next step. */
  readonly exceeded = new Set<StreamOfWatch>();
  private readonly sent = new Map<StreamOfWatch, { bytes: number; revisions: number }>();

  /** `newRevisions` were committed since the last step. */
  constructor(private readonly newRevisions: number) {}

  /** A stream whose client is behind gets nothing: its watches are parked, which needs no quota. */
  allows(stream: StreamOfWatch): boolean {
    const sent = this.sent.get(stream);
    if (sent === undefined || stream.behind) return true;
    if (sent.bytes < stepQuotaLimits.bytes) return true;
    if (sent.revisions < this.newRevisions * stepQuotaLimits.copies) return true;
    this.exceeded.add(stream);
    return false;
  }

  count(stream: StreamOfWatch, bytes: number, revisions: number): void {
    const sent = this.sent.get(stream) ?? { bytes: 0, revisions: 0 };
    sent.bytes += bytes;
    sent.revisions += revisions;
    this.sent.set(stream, sent);
  }
}
