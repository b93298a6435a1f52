/** The memory of members that tests, the simulator and benchmarks put together. It has the largest shares, whatever the host has. */
import { BufferPool } from "../../../src/memory/buffer-pool.js";
import type { MemoryPort } from "../../../src/memory/port.js";
import { divideMemory } from "../../../src/memory/shares.js";

const containerBytes = Number.POSITIVE_INFINITY;
const shares = divideMemory(containerBytes);

/** changed-limits.ts changes its shares. */
export const testMemory: MemoryPort = {
  shares,
  pool: new BufferPool(shares),
  limits: { heapLimitBytes: 2 ** 32, containerBytes },
  noteGarbage: () => {},
};
