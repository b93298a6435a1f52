/**
 * Requests that wait to be proposed. All requests of one turn are proposed together. Without a leader they wait for
 * one; their callers have a time limit.
 */
import type { RequestId } from "../../base/brand.js";
import { limits } from "../../base/limits.js";

export class ProposalQueue {
  private ids: RequestId[] = [];
  /** In the same order. */
  private waiting: Uint8Array[] = [];
  private bytes = 0;

  get empty(): boolean {
    return this.waiting.length === 0;
  }

  /** Returns false when the queue is full. */
  add(id: RequestId, data: Uint8Array): boolean {
    if (this.bytes + data.length > limits.proposalBytesMax) return false;
    this.ids.push(id);
    this.waiting.push(data);
    this.bytes += data.length;
    return true;
  }

  /** Withdraws requests. Those that were proposed already stay in the log. */
  abandon(ids: readonly RequestId[]): void {
    if (this.empty) return;
    const gone = new Set(ids);
    const { ids: before, waiting } = this;
    this.clear();
    // All at once: to take them out one by one would block a member with many for minutes.
    for (const [at, id] of before.entries()) {
      if (gone.has(id)) continue;
      this.ids.push(id);
      this.waiting.push(waiting[at]!);
      this.bytes += waiting[at]!.length;
    }
  }

  data(): readonly Uint8Array[] {
    return this.waiting;
  }

  /** Empties the queue and returns its ids. */
  clear(): readonly RequestId[] {
    const { ids } = this;
    this.ids = [];
    this.waiting = [];
    this.bytes = 0;
    return ids;
  }
}
