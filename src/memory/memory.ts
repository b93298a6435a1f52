/**
 * The one owner of a process's memory: it divides the container among the members (shares.ts), admits the work of their clients
 * (budget.ts), and keeps their free buffers (buffer-pool.ts). The composition root builds it, and each part gets what it needs of it.
 */

import { sharedInterval } from "../base/async/shared-interval.js";
import { limits, pressureParts } from "../base/limits.js";
import { collectInSteps, collectNow } from "../base/runtime/garbage-collector.js";
import { MemoryBudget, MemoryUse } from "./budget.js";
import { BufferPool } from "./buffer-pool.js";
import type { DataSizes } from "./data-guard.js";
import type { MemorySource } from "./gauge.js";
import type { MemoryLimits, MemoryPort } from "./port.js";
import type { MemoryReadings } from "./readings.js";
import { divideMemory, type MemoryShares } from "./shares.js";

/** A container can be resized while it runs, and no event tells of that. */
const refreshIntervalMs = 1_000;
/** What the kernel takes from the container for an idle socket, as a part of what its connection counts for. */
const socketKernelPart = 1 / 4;

/** A member's part of the memory. */
interface Tenant {
  /** `emptyCache` is called when the container is full, before any client is refused. */
  onShortage(emptyCache: () => void): void;
  /** Adds its data to `Memory.dataSizes`. Each put calls `sizes`, so it must be cheap. */
  holds(sizes: () => DataSizes): void;
  /** Leaves its part to the others. */
  close(): void;
}

interface TenantHooks {
  emptyCache?: () => void;
  sizes?: () => DataSizes;
}

export class Memory implements MemoryPort, MemorySource {
  readonly shares: MemoryShares;
  readonly pool: BufferPool;
  readonly budget: MemoryBudget;
  /** Stored data that other threads keep a copy of. Their heaps cannot be collected from here, so they count it themselves. */
  copiedBytes = 0;
  private readonly tenants = new Set<TenantHooks>();
  private stopRefreshing: (() => void) | undefined;

  constructor(
    readonly readings: MemoryReadings,
    /** Makes malloc give its free pages to the system. */
    private readonly returnFreePages: () => void,
  ) {
    this.shares = divideMemory(readings.plannedBytes);
    this.pool = new BufferPool(this.shares);
    this.budget = new MemoryBudget(this);
  }

  get limits(): MemoryLimits {
    return this.readings;
  }

  noteGarbage(bytes: number): void {
    this.budget.note(bytes);
  }

  /** A member calls this before it opens its store. The shares of all others shrink. */
  join(): Tenant {
    const tenant: TenantHooks = {};
    if (this.tenants.size === 0)
      this.stopRefreshing = sharedInterval(refreshIntervalMs, () => this.refresh());
    this.tenants.add(tenant);
    this.refresh();
    return {
      onShortage: (emptyCache) => {
        tenant.emptyCache = emptyCache;
      },
      holds: (sizes) => {
        tenant.sizes = sizes;
      },
      close: () => {
        if (this.tenants.delete(tenant) && this.tenants.size === 0) this.stopRefreshing!();
        this.refresh();
      },
    };
  }

  /** The sizes of all members' data together: they share one limit for data, and may all delete their keys at once. */
  dataSizes(): DataSizes {
    const sum = {
      keys: 0,
      keyBytes: this.copiedBytes,
      deletionBytes: 0,
      recordBytes: 0,
      storedBytes: 0,
      cachedBytes: 0,
    };
    for (const tenant of this.tenants) {
      const sizes = tenant.sizes?.();
      if (sizes === undefined) continue;
      sum.keys += sizes.keys;
      sum.keyBytes += sizes.keyBytes;
      sum.deletionBytes += sizes.deletionBytes;
      sum.recordBytes += sizes.recordBytes;
      sum.storedBytes += sizes.storedBytes;
      sum.cachedBytes += sizes.cachedBytes;
    }
    return sum;
  }

  private refresh(): void {
    const { readings } = this;
    const { containerBytes } = readings;
    readings.refresh();
    Object.assign(this.shares, divideMemory(readings.plannedBytes, Math.max(this.tenants.size, 1)));
    // An idle member measures nothing by itself.
    if (readings.containerBytes !== containerBytes) this.budget.look();
  }

  // The rest is for the gauge.

  get heapLimitBytes(): number {
    return this.readings.heapLimitBytes;
  }

  get containerBytes(): number {
    return this.readings.availableBytes;
  }

  heapBytes(): number {
    return this.readings.heapBytes() + this.budget.watchGapBytes;
  }

  residentBytes(): number {
    return this.readings.residentBytes() + socketKernelPart * this.budget.bytesByUse[MemoryUse.Connections]!;
  }

  collect(done: (pauseMs: number) => void): void {
    const startedMs = this.nowMs();
    const [tightPart, fullPart] = pressureParts.container;
    const fills = (part: number): boolean => this.readings.residentBytes() >= part * this.containerBytes;
    // Values can be read again, so they go before any client is refused.
    if (fills(fullPart)) for (const { emptyCache } of this.tenants) emptyCache?.();
    const ended = (): void => {
      if (fills(tightPart)) this.returnFreePages();
      done(this.nowMs() - startedMs);
    };
    if (this.heapBytes() > limits.collectedHeapBytesMax) collectInSteps(ended);
    else {
      collectNow();
      ended();
    }
  }

  nowMs(): number {
    return performance.now();
  }
}
