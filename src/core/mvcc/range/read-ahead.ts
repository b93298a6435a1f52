/**
 * The values of a range that are not in memory. At the first of them, the next pairs are fetched as one window. While the range reads
 * that, the window after it is fetched. A range that ends within one window goes through the cache, and a longer one may bypass it.
 *
 * Positions count down, as the pairs that the range still has to return. Example: with 500 left, a pair is missing. The first window takes
 * 200 pairs, so it ends at 300. The range waits, reads it, and meanwhile the window that ends at 100 is fetched.
 */
import type { Wait } from "../../../base/async/steps.js";
import type { Fetch, RevisionId, RevisionLog } from "../contract.js";

/** A pair of a range, and how many are left with it. */
export interface RangePosition {
  readonly key: string;
  readonly remaining: number;
}

/** Adds the pairs from a position on until the fetch is full. Returns the position after them. */
type FillWindow = (fetch: Fetch, from: RangePosition) => RangePosition;

interface Window {
  readonly fetch: Fetch;
  readonly end: RangePosition;
}

export class ReadAhead {
  /** What the last `borrow` without a result waits for. */
  private awaited: Fetch | undefined;
  private readonly windows: Window[] = [];
  /** Where a window last lacked a pair that it should have. */
  private lostAt = -1;
  private fetchedBytes = 0;

  constructor(private readonly log: RevisionLog) {}

  get waitsFor(): Wait | undefined {
    return this.awaited?.isOver === false ? this.awaited : undefined;
  }

  /**
   * Returns a pair that `peek` did not find, valid until the next call. Undefined: ask again after `waitsFor`. For a caller that has not
   * waited, it blocks on the disk.
   */
  borrow(
    { main, sub }: RevisionId,
    remaining: number,
    key: () => string,
    fill: FillWindow,
  ): Uint8Array | undefined {
    const { windows, log } = this;
    while (windows.length > 0 && remaining <= windows[0]!.end.remaining) windows.shift()!.fetch.release();
    const current = windows[0];
    if (current?.fetch.isOver === false) {
      if (this.awaited === current.fetch) return log.read(main, sub);
      this.awaited = current.fetch;
      return undefined;
    }
    if (current !== undefined) {
      const pair = current.fetch.borrow(main, sub);
      if (pair !== undefined) {
        if (windows.length === 1 && current.end.remaining > 0)
          this.open(current.end, fill).whenOver(() => {});
        return pair;
      }
      // It was evicted, or its read failed. The second time, `read` finds out which.
      if (this.lostAt === remaining) return log.read(main, sub);
      this.lostAt = remaining;
      this.release();
    }
    this.awaited = this.open({ key: key(), remaining }, fill);
    return undefined;
  }

  release(): void {
    for (const { fetch } of this.windows.splice(0)) fetch.release();
  }

  private open(from: RangePosition, fill: FillWindow): Fetch {
    const fetch = this.log.fetch("client");
    if (this.awaited !== undefined) fetch.bypassCache(this.fetchedBytes);
    const end = fill(fetch, from);
    if (end.remaining > 0) fetch.bypassCache(this.fetchedBytes);
    this.fetchedBytes += fetch.bytes;
    this.windows.push({ fetch, end });
    return fetch;
  }
}
