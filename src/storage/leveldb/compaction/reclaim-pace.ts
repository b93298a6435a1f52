/**
 * Decides how fast the space of dead revisions comes back (reclaimer.ts). From the moment that the background finds work until it has none,
 * it must free a byte for each one that is flushed:
 *
 * - While it is ahead, it rests between its steps.
 * - While it is behind, it does not rest.
 * - If it is behind and the next compaction has already ended, each flush also waits until its own bytes are made up for. Clients notice
 *   that only if they write faster than the member can flush and reclaim together.
 */
import type { RewriteStep } from "./block-rewrite.js";
import { liveParts } from "./reclaim-plan.js";

export type StepBytes = Pick<RewriteStep, "readBytes" | "copyBytes">;

const mib = 1024 * 1024;
/** The rates while the background rests: a small part of what a disk can do. */
const [copyBytesPerSecond, readBytesPerSecond] = [20 * mib, 80 * mib];
/** What a copied byte frees at least in a sparse file. Denser files count the same, so that a flush waits for a bounded amount of work. */
const freedPerCopied = (1 - liveParts.usual) / liveParts.usual;

export class ReclaimPace {
  /** Flushed less freed. */
  private behindBytes = 0;
  /** The part of them that the last flush waits for. */
  private dueBytes = 0;
  private isOvertaken = false;

  get holdsFlush(): boolean {
    return this.dueBytes > 0;
  }

  compacted(): void {
    this.isOvertaken = true;
  }

  flushed(bytes: number): void {
    this.behindBytes += bytes;
    if (this.isOvertaken) this.dueBytes = Math.min(bytes, this.behindBytes);
  }

  /** Returns the time that the step and the rest after it should take, in milliseconds. */
  stepped({ readBytes, copyBytes }: StepBytes): number {
    const freedBytes = Math.max(readBytes - copyBytes, copyBytes * freedPerCopied);
    this.behindBytes -= freedBytes;
    this.dueBytes -= freedBytes;
    if (this.behindBytes > 0) return 0;
    return 1_000 * Math.max(readBytes / readBytesPerSecond, copyBytes / copyBytesPerSecond);
  }
}
