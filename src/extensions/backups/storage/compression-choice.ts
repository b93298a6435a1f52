/**
 * Decides whether the next object of the log is compressed. gzip handles 25 to 80 MB/s, which an import can exceed. So while the archive is
 * behind, it skips compression if that costs more time than it saves at the disk or the bucket. The object is still a gzip file.
 *
 * Example: 8 MB are compressed to 2 MB in 100 ms. A disk that stores 1 MB in 5 ms gains only 30 ms by that, so compression is skipped. A
 * link that takes 100 ms for each MB gains 600 ms, so it stays.
 */

/** The sizes and times of storing one object. */
export interface ObjectCost {
  readonly isCompressed: boolean;
  readonly contentBytes: number;
  readonly storedBytes: number;
  /** The time that the store has waited for the codec, and the rest. */
  readonly codecMs: number;
  readonly storeMs: number;
}

export class CompressionChoice {
  private last: ObjectCost | undefined;
  private lastCompressed: ObjectCost | undefined;

  /** Records the cost of an object. Pass only full ones, because the time of a small one is mostly latency. */
  note(cost: ObjectCost): void {
    this.last = cost;
    if (cost.isCompressed) this.lastCompressed = cost;
  }

  compresses({ isBehind }: { readonly isBehind: boolean }): boolean {
    const { last, lastCompressed } = this;
    if (!isBehind || last === undefined || lastCompressed === undefined) return true;
    const savedBytes = lastCompressed.contentBytes - lastCompressed.storedBytes;
    return (savedBytes * last.storeMs) / last.storedBytes >= lastCompressed.codecMs;
  }
}
