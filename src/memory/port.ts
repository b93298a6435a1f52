/** What the parts of a member see of its memory (memory.ts). The simulator gives them one that does not depend on the host. */

import type { BufferPool } from "./buffer-pool.js";
import type { DataKind } from "./data-limit.js";
import type { MemoryShares } from "./shares.js";

export type { BufferPool, DataKind, MemoryShares };

export interface MemoryLimits {
  /** The limit of V8's old generation. */
  readonly heapLimitBytes: number;
  readonly containerBytes: number;
}

export interface MemoryPort {
  /** They change with the container's limit and the number of members. Keep this object, and read a share where it is used. */
  readonly shares: MemoryShares;
  readonly pool: BufferPool;
  /** The limits of the whole process. They can change too. */
  readonly limits: MemoryLimits;
  /**
   * Reports work that no connection counts: `bytes` were handled, which may have left many times as much garbage. That brings the next
   * measurement nearer, which may collect garbage and empty the caches before this returns.
   */
  noteGarbage(bytes: number): void;
}
