/**
 * Requests that wait to be proposed. All requests of one turn are proposed together. They wait while there is no leader, or
 * while its log has no room. Their callers have a time limit, and bound their bytes (member/requests/writes-in-flight.ts).
 */
import type { RequestId } from "../../base/brand.js";

export class ProposalQueue {
  ids: RequestId[] = [];
  /** The data of the proposals, in the order of `ids`. */
  private waiting: Uint8Array[] = [];

  get empty(): boolean {
    return this.waiting.length === 0;
  }

  add(id: RequestId, data: Uint8Array): void {
    this.ids.push(id);
    this.waiting.push(data);
  }

  /** Withdraws requests. Those that were proposed already stay in the log. */
  abandon(ids: readonly RequestId[]): void {
    if (this.empty || ids.length === 0) return;
    const gone = new Set(ids);
    const { ids: before, waiting } = this;
    this.clear();
    // All at once: to take them out one by one would block a member with many for minutes.
    for (const [at, id] of before.entries()) {
      if (gone.has(id)) continue;
      this.ids.push(id);
      this.waiting.push(waiting[at]!);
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
    return ids;
  }
}
