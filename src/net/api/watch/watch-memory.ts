/** The memory of the watches of one call: in the account of its connection, and their gaps in the measurement of the heap. */

import { type WatchKeys, watchGapBytes, watchMemoryBytes } from "../../../core/mvcc/watch/watch.js";
import { type MemoryAccount, MemoryUse } from "../../../memory/budget.js";

export class WatchMemory {
  private bytes = 0;
  private gapBytes = 0;

  constructor(private readonly account: MemoryAccount) {}

  add(keys: WatchKeys): void {
    this.count(watchMemoryBytes(keys), watchGapBytes(keys));
  }

  remove(keys: WatchKeys): void {
    this.count(-watchMemoryBytes(keys), -watchGapBytes(keys));
  }

  clear(): void {
    this.count(-this.bytes, -this.gapBytes);
  }

  private count(bytes: number, gapBytes: number): void {
    this.bytes += bytes;
    this.gapBytes += gapBytes;
    this.account.countGaps(gapBytes);
    this.account.count(MemoryUse.Watches, bytes);
  }
}
